//! A trace for Perfetto (ui.perfetto.dev) or chrome://tracing.
//!
//! Every node and every client is a thread of a single process. A node's thread has spans for its roles, for
//! pauses within them, and for the time that it is down. Messages are arrows between threads. Operations of
//! clients and faults are asynchronous spans.

use crate::{Format, KindName};
use serde_json::{Value, json};
use squall_core::collections::{IdMap, SortedMap, SortedSet};
use squall_core::ids::{Address, NodeId, OperationId, RecordId, Term};
use squall_core::replica::Role;
use squall_core::time::Time;
use squall_core::trace::{Body, Record};
use std::collections::BTreeMap;
use std::io::{self, Write};

/// A trace as a JSON object in the Trace Event Format.
pub struct ChromeTrace {
    kind_name: KindName,
    threads: SortedMap<Address, Thread>,
    /// The arrows of each message in flight: one for it, and one for each duplicate.
    arrows: IdMap<RecordId, Vec<u64>>,
    operations: BTreeMap<OperationId, (Address, String)>,
    faults: SortedSet<(u32, String)>,
    last: Time,
    is_empty: bool,
}

/// A thread of the trace.
#[derive(Default)]
struct Thread {
    spans: Vec<String>,
    /// The role and term of a node that is up.
    role: Option<(Role, Term)>,
}

/// The number of the only process.
const PROCESS: u32 = 1;

/// The spans of which a node is always in one.
const SPANS: [&str; 4] = ["down", "follower", "candidate", "leader"];

impl ChromeTrace {
    /// A trace with these names for kinds of message.
    pub fn new(kind_name: KindName) -> Self {
        Self {
            kind_name,
            threads: SortedMap::default(),
            arrows: IdMap::default(),
            operations: BTreeMap::new(),
            faults: SortedSet::default(),
            last: Time::ZERO,
            is_empty: true,
        }
    }

    /// Writes an event. `more` is an object with additional fields.
    fn event(
        &mut self,
        out: &mut dyn Write,
        phase: &str,
        thread: Address,
        name: &str,
        more: &Value,
    ) -> io::Result<()> {
        let comma = if std::mem::take(&mut self.is_empty) { "" } else { "," };
        // Microseconds as exact decimals: floats would round in long runs.
        let (micros, nanos) = (self.last.nanos() / 1_000, self.last.nanos() % 1_000);
        write!(
            out,
            "{comma}\n{{\"ph\":\"{phase}\",\"pid\":{PROCESS},\"tid\":{},\"ts\":{micros}.{nanos:03},\"name\":{}",
            thread.to_wire(),
            Value::from(name)
        )?;
        for (key, value) in more.as_object().into_iter().flatten() {
            write!(out, ",\"{key}\":{value}")?;
        }
        out.write_all(b"}")
    }

    fn describe(&self, record: &Record) -> String {
        record.body.line(&|kind| (self.kind_name)(kind).to_owned())
    }

    /// Names a thread when its first record comes.
    fn introduce(&mut self, out: &mut dyn Write, address: Address) -> io::Result<()> {
        if self.threads.contains_key(&address) {
            return Ok(());
        }
        self.threads.insert(address, Thread::default());
        let name = match address {
            Address::WORLD => "faults".to_owned(),
            address => address.to_string(),
        };
        self.event(out, "M", address, "thread_name", &json!({"args": {"name": name}}))?;
        let place = json!({"args": {"sort_index": address.to_wire()}});
        self.event(out, "M", address, "thread_sort_index", &place)
    }

    fn open(&mut self, out: &mut dyn Write, thread: Address, name: &str, args: Value) -> io::Result<()> {
        self.threads.get_or_default(thread).spans.push(name.to_owned());
        self.event(out, "B", thread, name, &json!({"args": args}))
    }

    /// Ends the spans of a thread, from the outermost with one of these names on.
    fn close(&mut self, out: &mut dyn Write, thread: Address, names: &[&str]) -> io::Result<()> {
        let spans = &mut self.threads.get_or_default(thread).spans;
        let at = spans.iter().position(|span| names.contains(&&**span)).unwrap_or(spans.len());
        for name in spans.split_off(at).into_iter().rev() {
            self.event(out, "E", thread, &name, &Value::Null)?;
        }
        Ok(())
    }

    /// A node has this role from here on. A new leader of the same term is only a point.
    fn role(
        &mut self,
        out: &mut dyn Write,
        node: Address,
        now: (Role, Term),
        leader: Option<NodeId>,
    ) -> io::Result<()> {
        let (role, term) = now;
        let before = self.threads.get_or_default(node).role.replace(now);
        if before != Some(now) {
            self.close(out, node, &SPANS)?;
            self.open(out, node, &role.to_string(), json!({"term": term.0}))?;
        }
        match leader {
            _ if role == Role::Leader => self.instant(out, node, &format!("{node} leads term {term}"), "p"),
            Some(leader) => self.instant(out, node, &format!("follows {leader}"), "t"),
            None => Ok(()),
        }
    }

    /// Writes a point on a thread. The scope is `t` for the thread or `p` for the process.
    fn instant(&mut self, out: &mut dyn Write, thread: Address, name: &str, scope: &str) -> io::Result<()> {
        self.event(out, "i", thread, name, &json!({"s": scope}))
    }

    /// Writes one end of an arrow. It needs a slice without length, since arrows join slices.
    fn arrow(
        &mut self,
        out: &mut dyn Write,
        record: &Record,
        kind: u8,
        end: Option<(&str, u64)>,
    ) -> io::Result<()> {
        let name = (self.kind_name)(kind);
        let what = self.describe(record);
        let slice = json!({"dur": 0, "cat": "frame", "args": {"record": record.id.0, "what": what}});
        self.event(out, "X", record.node, name, &slice)?;
        let Some((phase, id)) = end else { return Ok(()) };
        let mut arrow = json!({"cat": "frame", "id": id});
        if phase == "f" {
            // The arrow ends at this slice, not at the next one.
            arrow["bp"] = "e".into();
        }
        self.event(out, phase, record.node, name, &arrow)
    }

    fn frame(&mut self, record: &Record, out: &mut dyn Write) -> io::Result<()> {
        let id = record.id.0.get();
        match record.body {
            Body::Sent { kind, .. } => {
                self.arrows.insert(record.id, vec![id]);
                self.arrow(out, record, kind, Some(("s", id)))
            }
            Body::Duplicated { kind, .. } | Body::Replayed { kind, .. } => {
                let arrows = record.cause.and_then(|sent| self.arrows.get_mut(&sent));
                let is_in_flight = arrows.map(|arrows| arrows.push(id)).is_some();
                self.arrow(out, record, kind, is_in_flight.then_some(("s", id)))
            }
            Body::Delivered { kind, .. } => {
                let id = self.arrived(record.cause);
                self.arrow(out, record, kind, id.map(|id| ("f", id)))
            }
            Body::Lost { why, .. } => {
                self.arrived(record.cause);
                self.instant(out, record.node, &format!("lost: {why}"), "t")
            }
            _ => Ok(()),
        }
    }

    /// The arrow of a message that is no longer in flight.
    fn arrived(&mut self, sent: Option<RecordId>) -> Option<u64> {
        let sent = sent?;
        let arrows = self.arrows.get_mut(&sent)?;
        let id = arrows.remove(0);
        if arrows.is_empty() {
            self.arrows.remove(&sent);
        }
        Some(id)
    }

    fn fault(&mut self, record: &Record, out: &mut dyn Write) -> io::Result<()> {
        let world = record.node;
        match record.body {
            Body::FaultStarted { fault, source, action, nodes } => {
                let name = action.to_string();
                let args = json!({"source": source.to_string(), "nodes": nodes.to_string()});
                let more = json!({"cat": "fault", "id": fault, "args": args});
                self.event(out, "b", world, &name, &more)?;
                self.faults.insert((fault, name));
            }
            Body::FaultEnded { fault, action, .. } => {
                let name = action.to_string();
                if self.faults.remove(&(fault, name.clone())) {
                    self.event(out, "e", world, &name, &json!({"cat": "fault", "id": fault}))?;
                }
            }
            Body::FaultSkipped { source, .. } => {
                self.instant(out, world, &format!("{source} is skipped"), "t")?;
            }
            Body::Settled => self.instant(out, world, "settles", "p")?,
            Body::SettledFor { nodes } => self.instant(out, world, &format!("settles for {nodes}"), "p")?,
            _ => {}
        }
        Ok(())
    }

    fn operation(&mut self, record: &Record, out: &mut dyn Write) -> io::Result<()> {
        match record.body {
            Body::Invoked { operation, request } => {
                let name = request.to_string();
                let more = json!({"cat": "operation", "id": operation.0});
                self.event(out, "b", record.node, &name, &more)?;
                self.operations.insert(operation, (record.node, name));
            }
            Body::Returned { operation, outcome } => {
                if let Some((client, name)) = self.operations.remove(&operation) {
                    let more = json!({"cat": "operation", "id": operation.0, "args": {"outcome": outcome.to_string()}});
                    self.event(out, "e", client, &name, &more)?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn machine(&mut self, record: &Record, out: &mut dyn Write) -> io::Result<()> {
        let node = record.node;
        match record.body {
            Body::Booted { term, .. } => self.role(out, node, (Role::Follower, term), None),
            Body::RoleChanged { role, term, leader } => self.role(out, node, (role, term), leader),
            Body::Paused => self.open(out, node, "paused", Value::Null),
            Body::Resumed => self.close(out, node, &["paused"]),
            Body::Crashed => {
                self.threads.get_or_default(node).role = None;
                self.close(out, node, &SPANS)?;
                self.open(out, node, "down", Value::Null)
            }
            Body::ReadRound { .. }
            | Body::Served { .. }
            | Body::Transfer { .. }
            | Body::Membership { .. }
            | Body::Change { .. }
            | Body::Wiped
            | Body::DiskReplaced { .. }
            | Body::Rotted { .. }
            | Body::TailCut { .. }
            | Body::ClockRate { .. }
            | Body::ClockStepped { .. }
            | Body::Stopped { .. }
            | Body::CallFailed { .. }
            | Body::Rejected { .. }
            | Body::Denied { .. }
            | Body::Shed { .. }
            | Body::Breaker { .. }
            | Body::Corrupted { .. }
            | Body::Misdirected { .. }
            | Body::Forged { .. }
            | Body::Believed { .. }
            | Body::TurnedAway { .. }
            | Body::Truncated { .. }
            | Body::SnapshotTaken { .. }
            | Body::Restored { .. } => self.instant(out, node, &self.describe(record), "t"),
            // Records of log entries would hide the rest.
            _ => Ok(()),
        }
    }
}

impl Format for ChromeTrace {
    fn begin(&mut self, out: &mut dyn Write) -> io::Result<()> {
        out.write_all(b"{\"displayTimeUnit\":\"ms\",\"traceEvents\":[")?;
        self.event(out, "M", Address::WORLD, "process_name", &json!({"args": {"name": "squall"}}))
    }

    fn record(&mut self, record: &Record, out: &mut dyn Write) -> io::Result<()> {
        self.last = record.time;
        self.introduce(out, record.node)?;
        self.frame(record, out)?;
        self.fault(record, out)?;
        self.operation(record, out)?;
        self.machine(record, out)
    }

    /// Ends everything that is still open at the end of the run.
    fn end(&mut self, out: &mut dyn Write) -> io::Result<()> {
        let threads: Vec<Address> = self.threads.keys().copied().collect();
        for thread in threads {
            self.close(out, thread, &SPANS)?;
            self.close(out, thread, &["paused"])?;
        }
        for (operation, (client, name)) in std::mem::take(&mut self.operations) {
            let more = json!({"cat": "operation", "id": operation.0, "args": {"outcome": "open at the end"}});
            self.event(out, "e", client, &name, &more)?;
        }
        for (fault, name) in std::mem::take(&mut self.faults) {
            self.event(out, "e", Address::WORLD, &name, &json!({"cat": "fault", "id": fault}))?;
        }
        out.write_all(b"\n]}\n")
    }
}
