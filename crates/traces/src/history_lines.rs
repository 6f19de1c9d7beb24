//! The operations of clients as a history that `check-history` can judge.

use crate::Format;
use serde_json::{Value, json};
use squall_core::collections::IdMap;
use squall_core::ids::OperationId;
use squall_core::trace::{Body, Operation, Outcome, Record};
use std::collections::BTreeSet;
use std::io::{self, Write};

/// Each invocation and each return of an operation as a JSON object on a line of its own.
///
/// A client may have several operations under way, but a process in a history has one. So each operation
/// takes the lowest free process number.
#[derive(Clone, Debug, Default)]
pub struct HistoryLines {
    under_way: IdMap<OperationId, (u32, Operation)>,
    busy: BTreeSet<u32>,
}

impl HistoryLines {
    fn invoked(&mut self, operation: OperationId, request: Operation) -> (u32, Value) {
        let process = (0..).find(|process| !self.busy.contains(process)).unwrap_or_default();
        self.busy.insert(process);
        self.under_way.insert(operation, (process, request));
        let arguments = match request {
            Operation::Get { .. } => json!({}),
            Operation::Delete { .. } => json!({"value": null}),
            Operation::Put { value, .. } => json!({"value": value}),
            Operation::Cas { expected, value, .. } => json!({"expected": expected, "value": value}),
        };
        (process, arguments)
    }
}

impl Format for HistoryLines {
    fn record(&mut self, record: &Record, out: &mut dyn Write) -> io::Result<()> {
        let (operation, request, (process, details), event_type) = match record.body {
            Body::Invoked { operation, request } => {
                (operation, request, self.invoked(operation, request), "invoke")
            }
            Body::Returned { operation, outcome } => {
                let Some((process, request)) = self.under_way.remove(&operation) else { return Ok(()) };
                self.busy.remove(&process);
                let (details, event_type) = match outcome {
                    Outcome::Done { previous, previous_index, written } => {
                        (json!({"found": previous, "version": previous_index, "written": written}), "ok")
                    }
                    Outcome::Refused => (json!({}), "fail"),
                    Outcome::Unknown => (json!({}), "info"),
                };
                (operation, request, (process, details), event_type)
            }
            _ => return Ok(()),
        };
        let (kind, key) = match request {
            Operation::Get { key } => ("read", key),
            Operation::Put { key, .. } | Operation::Delete { key } => ("write", key),
            Operation::Cas { key, .. } => ("cas", key),
        };
        let mut line = json!({
            "process": process, "type": event_type, "f": kind, "key": format!("k{key}"),
            "time_ns": record.time, "client": record.node, "operation": operation,
        });
        if let (Some(line), Value::Object(details)) = (line.as_object_mut(), details) {
            line.extend(details);
        }
        serde_json::to_writer(&mut *out, &line)?;
        out.write_all(b"\n")
    }
}
