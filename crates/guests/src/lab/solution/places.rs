//! The lines of a solution that reports name, found in its source without running it.
//!
//! A *place* is a function with a file and a line, as in `ticker (raft.go:12)`. Where callers are known they
//! follow, as in `send (raft.go:30), from ticker (raft.go:12)`.

use crate::go::files::File;
use crate::go::source::{Function, Source};
use crate::lab::event::{CALLED_FROM, Event, function_of, parts_of};
use std::collections::{BTreeMap, BTreeSet};

/// Through how many calls an assignment is looked for. Deeper ones mostly belong to other goroutines.
const DEEPEST_CALL: usize = 3;

/// An exported method, which may be the handler of an RPC.
pub(in crate::lab) struct Method {
    pub(in crate::lab) name: String,
    /// Where it is declared, as in `raft.go:12`.
    pub(in crate::lab) file_and_line: String,
}

/// An index of the Raft's package.
#[derive(Default)]
pub(in crate::lab) struct Places {
    /// The exported methods. Of several with the same name it has the first.
    pub(in crate::lab) methods: Vec<Method>,
    /// The places that send on `applyCh`.
    pub(in crate::lab) apply_sends: Vec<String>,
    /// The places of the functions that save or read the persistent state.
    pub(in crate::lab) persistence: Vec<String>,
    /// The lines of each file, by its name.
    lines: BTreeMap<String, Vec<String>>,
    /// The places that assign to a field, by the field's name.
    assignments: BTreeMap<String, Vec<String>>,
    /// The names that each function calls.
    callees: BTreeMap<String, BTreeSet<String>>,
}

impl Places {
    /// The index of these files.
    pub(super) fn of(files: &[File]) -> Self {
        let mut places = Self::default();

        // One file may declare the channel, and another send on it.
        let sources: Vec<Source<'_>> = files.iter().map(|file| Source::new(&file.text)).collect();
        let channels: Vec<&str> = sources.iter().flat_map(Source::apply_channels).collect();

        for (file, source) in files.iter().zip(&sources) {
            places.lines.insert(file.name.clone(), file.text.lines().map(str::to_owned).collect());
            let functions: Vec<Function<'_>> = source.functions().collect();
            places.add_statements(&file.name, source, &functions, &channels);
            places.add_declarations(&file.name, &functions);
        }
        places
    }

    /// The line of source at the first function of a place, without its indentation; `None` for one that only
    /// takes a lock or begins a function, since that shows nothing.
    pub(in crate::lab) fn source_at(&self, place: &str) -> Option<&str> {
        let (_, file, line) = parts_of(place)?;
        let source = self.lines.get(file)?.get(line.checked_sub(1)?)?.trim();
        (!source.contains("Lock()") && !source.starts_with("func ")).then_some(source)
    }

    /// The function that encodes the persistent state, or else the first that handles it.
    pub(in crate::lab) fn saver(&self) -> Option<String> {
        self.persistence_that_calls("NewEncoder")
    }

    /// The function that decodes the persistent state, or else the first that handles it.
    pub(in crate::lab) fn restorer(&self) -> Option<String> {
        self.persistence_that_calls("NewDecoder")
    }

    fn persistence_that_calls(&self, callee: &str) -> Option<String> {
        let calls =
            |place: &&String| self.callees.get(function_of(place)).is_some_and(|all| all.contains(callee));
        self.persistence.iter().find(calls).or(self.persistence.first()).cloned()
    }

    /// The place that sends commands on `applyCh`: the only send outside of the functions for snapshots.
    pub(in crate::lab) fn applier(&self) -> Option<String> {
        let is_for_commands = |place: &&String| !function_of(place).to_lowercase().contains("snap");
        match Vec::from_iter(self.apply_sends.iter().filter(is_for_commands))[..] {
            [only] => Some(only.clone()),
            _ => None,
        }
    }

    /// The place of an exported method.
    pub(in crate::lab) fn of_method(&self, name: &str) -> Option<String> {
        let method = self.methods.iter().find(|method| method.name == name)?;
        Some(format!("{name} ({})", method.file_and_line))
    }

    /// The places that assign to a field in this function, or else in the nearest of the functions that it
    /// calls.
    pub(in crate::lab) fn assignments_below(&self, function: &str, field: &str) -> Vec<&str> {
        let Some(assignments) = self.assignments.get(field) else { return Vec::new() };

        // Search breadth first: the function itself, then all that it calls, and so on.
        let mut functions = BTreeSet::from([function]);
        for _ in 0..=DEEPEST_CALL {
            let mut places: Vec<&str> = assignments.iter().map(String::as_str).collect();
            places.retain(|place| functions.contains(function_of(place)));
            if !places.is_empty() {
                return places;
            }

            let callees = functions.iter().filter_map(|caller| self.callees.get(*caller));
            functions = callees.flatten().map(String::as_str).collect();
        }
        Vec::new()
    }

    /// The code that acts on the reply to a call in this place: the innermost function that takes a lock.
    /// Without one the reply may go to any other goroutine.
    ///
    /// So `sendRequestVote (raft.go:30), from elect (raft.go:12)` mostly becomes `elect (raft.go:12)`.
    fn taker_of_reply<'a>(&self, mut place: &'a str) -> Option<&'a str> {
        let is_lock = |name: &String| name.to_lowercase().ends_with("lock");
        while !self.callees.get(function_of(place)).is_some_and(|names| names.iter().any(is_lock)) {
            place = place.split_once(CALLED_FROM)?.1;
        }
        Some(place)
    }

    /// The code that has brought an event about, if that is known.
    pub(in crate::lab) fn behind(&self, event: &Event) -> Option<String> {
        match &event.facts.sent_in {
            Some(call) => self.taker_of_reply(call).map(str::to_owned),
            None => event.place(),
        }
    }

    /// Notes the sends on `applyCh`, the assignments and the calls in a file with these functions.
    fn add_statements(
        &mut self,
        file_name: &str,
        source: &Source<'_>,
        functions: &[Function<'_>],
        channels: &[&str],
    ) {
        // A line belongs to the last function that begins at or above it.
        let function_at = |line: usize| functions.iter().rfind(|function| function.line <= line);
        let place_of = |line: usize| Some(format!("{} ({file_name}:{line})", function_at(line)?.name));

        self.apply_sends.extend(source.apply_lines(channels).filter_map(place_of));
        for field in source.assigned_fields() {
            if let Some(place) = place_of(field.line) {
                self.assignments.entry(field.text.into()).or_default().push(place);
            }
        }
        for callee in source.called_names() {
            if let Some(caller) = function_at(callee.line) {
                self.callees.entry(caller.name.into()).or_default().insert(callee.text.into());
            }
        }
    }

    /// Notes those functions of a file that are exported methods, or that handle the persistent state.
    fn add_declarations(&mut self, file_name: &str, functions: &[Function<'_>]) {
        for function in functions {
            let file_and_line = format!("{file_name}:{}", function.line);
            if saves_or_restores(function.name) {
                self.persistence.push(format!("{} ({file_and_line})", function.name));
            }

            let is_exported_method = function.is_method && function.name.starts_with(char::is_uppercase);
            let is_known = self.methods.iter().any(|method| method.name == function.name);
            if is_exported_method && !is_known {
                self.methods.push(Method { name: function.name.into(), file_and_line });
            }
        }
    }
}

/// Whether a function of this name is likely to save or restore the persistent state.
fn saves_or_restores(function: &str) -> bool {
    // The lab restores the state in `Make`.
    if function == "Make" {
        return true;
    }

    // The skeleton has `persist` and `readPersist`, and students name their own functions after these. Two
    // functions of the course only sound alike: `MakePersister` makes the storage, and `PersistBytes` tells
    // the service how large the saved state is.
    let name = function.to_ascii_lowercase();
    let only_sounds_alike = name.contains("persister") || name == "persistbytes";
    name.contains("persist") && !only_sounds_alike
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn functions_that_only_sound_like_saving_are_left_out() {
        assert!(["Make", "persist", "readPersist"].into_iter().all(saves_or_restores));
        assert!(!["MakePersister", "PersistBytes", "Start"].into_iter().any(saves_or_restores));
    }

    #[test]
    fn the_channel_of_the_service_is_known_by_its_type() {
        let file = |name: &str, text: &str| File { name: name.into(), text: text.into() };
        let places = Places::of(&[
            file("a.go", "type Raft struct {\nout chan<- raftapi.ApplyMsg\nwake chan int\n}"),
            file(
                "b.go",
                "func takeSnapshot() {\nrf.out <- s\n}\nfunc hand() {\nrf.wake <- n\n\trf.out <- m\n}",
            ),
        ]);

        assert_eq!(places.applier().as_deref(), Some("hand (b.go:6)"));
        assert_eq!(places.source_at("hand (b.go:6), from f (a.go:1)"), Some("rf.out <- m"));
    }

    #[test]
    fn the_nearest_assignments_are_found_and_wrappers_are_skipped() {
        let text =
            "func a() { b() }\nfunc b() {\nrf.x = c()\nrf.mu.Lock() }\nfunc c() {\nrf.x = end.Call()\n}";
        let places = Places::of(&[File { name: "r.go".into(), text: text.into() }]);

        assert_eq!(places.assignments_below("a", "x"), ["b (r.go:3)"]);
        assert!(places.assignments_below("a", "y").is_empty());
        assert_eq!(places.taker_of_reply("c (r.go:6), from b (r.go:3)"), Some("b (r.go:3)"));
        assert_eq!(places.taker_of_reply("b (r.go:3), from a (r.go:1)"), Some("b (r.go:3), from a (r.go:1)"));
        assert_eq!(places.taker_of_reply("c (r.go:6), from a (r.go:1)"), None);
    }
}
