//! A log for ShiViz, which draws space-time diagrams from vector clocks.
//!
//! ShiViz does not know messages: an event comes after another if its vector clock says so. Here the clocks
//! follow the causes of records. Between hosts, these are messages, from their sending to each of their
//! arrivals, and faults, from the world to the nodes that they hit.
//!
//! Vector clocks are shared: a sender's clock is copied only when the sender learns something new, so that a
//! broadcast costs one copy.

use crate::{Format, KindName};
use squall_core::collections::IdMap;
use squall_core::ids::{Address, RecordId};
use squall_core::trace::{Body, Record};
use std::io::{self, Write};
use std::rc::Rc;

/// The pattern by which ShiViz finds the parts of an event. It is the first line of the file.
const PARSER: &str = r"(?<host>\S+) (?<clock>\{.*\})\n(?<event>.*)";

/// A log with two lines for each event: host and vector clock, then what happened.
pub struct ShiViz {
    kind_name: KindName,
    hosts: Vec<Host>,
    places: IdMap<Address, usize>,
    /// Messages in flight: the sender's clock, and the number of copies.
    in_flight: IdMap<RecordId, (Stamp, u32)>,
    /// The last fault event. Its effects on nodes follow at once.
    fault: Option<(RecordId, Stamp)>,
}

/// A node, a client or the world.
struct Host {
    name: String,
    /// The number of its events.
    own: u64,
    /// What it knows of the others' events. Shared with the messages that it has sent since it last learned
    /// something new.
    known: Rc<Vec<u64>>,
}

/// A vector clock at some moment.
struct Stamp {
    host: usize,
    own: u64,
    known: Rc<Vec<u64>>,
}

impl Host {
    fn merge_clock(&mut self, stamp: &Stamp) {
        let known = Rc::make_mut(&mut self.known);
        known.resize(known.len().max(stamp.known.len()).max(stamp.host + 1), 0);
        for (mine, theirs) in known.iter_mut().zip(stamp.known.iter()) {
            *mine = (*mine).max(*theirs);
        }
        known[stamp.host] = known[stamp.host].max(stamp.own);
    }
}

impl ShiViz {
    /// A log with these names for kinds of message.
    pub fn new(kind_name: KindName) -> Self {
        Self {
            kind_name,
            hosts: Vec::new(),
            places: IdMap::default(),
            in_flight: IdMap::default(),
            fault: None,
        }
    }

    fn place(&mut self, address: Address) -> usize {
        let hosts = &mut self.hosts;
        *self.places.entry(address).or_insert_with(|| {
            hosts.push(Host { name: address.to_string(), own: 0, known: Rc::default() });
            hosts.len() - 1
        })
    }

    fn stamp(&self, host: usize) -> Stamp {
        Stamp { host, own: self.hosts[host].own, known: Rc::clone(&self.hosts[host].known) }
    }

    /// Merges the clock of the record's cause, if that was elsewhere.
    fn merge(&mut self, host: usize, record: &Record) {
        let Some(cause) = record.cause else { return };
        match record.body {
            Body::Delivered { .. } => {
                if let Some((stamp, _)) = self.in_flight.get(&cause) {
                    self.hosts[host].merge_clock(stamp);
                }
                self.arrives(cause);
            }
            Body::Lost { .. } => self.arrives(cause),
            _ => match &self.fault {
                Some((fault, stamp)) if *fault == cause && stamp.host != host => {
                    self.hosts[host].merge_clock(stamp)
                }
                _ => {}
            },
        }
    }

    /// One copy of a message is no longer in flight.
    fn arrives(&mut self, sent: RecordId) {
        if let Some((_, copies)) = self.in_flight.get_mut(&sent) {
            *copies -= 1;
            if *copies == 0 {
                self.in_flight.remove(&sent);
            }
        }
    }

    fn write(&self, host: usize, record: &Record, out: &mut dyn Write) -> io::Result<()> {
        let Host { name, own, known } = &self.hosts[host];
        write!(out, "{name} {{\"{name}\":{own}")?;
        for (other, events) in known.iter().enumerate() {
            if other != host && *events > 0 {
                write!(out, ",\"{}\":{events}", self.hosts[other].name)?;
            }
        }
        let what = record.body.line(&|kind| (self.kind_name)(kind).to_owned());
        writeln!(out, "}}\n{} {what}", record.time)
    }
}

impl Format for ShiViz {
    fn begin(&mut self, out: &mut dyn Write) -> io::Result<()> {
        // The second line would separate several runs. It is empty, since there is one.
        writeln!(out, "{PARSER}\n")
    }

    fn record(&mut self, record: &Record, out: &mut dyn Write) -> io::Result<()> {
        let host = self.place(record.node);
        self.merge(host, record);
        self.hosts[host].own += 1;
        match record.body {
            Body::Sent { .. } => {
                self.in_flight.insert(record.id, (self.stamp(host), 1));
            }
            Body::Duplicated { .. } => {
                if let Some((_, copies)) = record.cause.and_then(|sent| self.in_flight.get_mut(&sent)) {
                    *copies += 1;
                }
            }
            _ if record.node == Address::WORLD => self.fault = Some((record.id, self.stamp(host))),
            _ => {}
        }
        self.write(host, record, out)
    }
}
