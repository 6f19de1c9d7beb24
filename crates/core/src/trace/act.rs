//! The things that faults and defences do, one at a time, as reports count them.
//!
//! Most acts have a record. The others, such as a call that was not made, reach observers through
//! [`Observer::acted`](super::Observer::acted) and are no part of the digest.

/// The table of acts: the key of their number in JSON, the thing that is counted, and what happened to it.
macro_rules! acts {
    ($($(#[$about:meta])* $act:ident = $key:literal, $noun:literal, $fate:literal;)*) => {
        /// Something that a fault or a defence does.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[non_exhaustive]
        pub enum Act {
            $(#[doc = concat!("Counted as `", $key, "`.")] $(#[$about])* $act,)*
        }

        impl Act {
            /// Number of kinds of acts.
            pub const KINDS: usize = [$(Self::$act),*].len();

            /// The key of its number in JSON.
            pub const fn key(self) -> &'static str {
                match self {
                    $(Self::$act => $key,)*
                }
            }

            /// The thing that is counted, and what happened to it.
            pub const fn words(self) -> (&'static str, &'static str) {
                match self {
                    $(Self::$act => ($noun, $fate),)*
                }
            }
        }
    };
}

acts! {
    // ---- of faults ----
    /// A message found its link cut.
    Cut = "messages_lost", "message", "lost";
    /// A message was lost at random.
    Lost = "messages_lost", "message", "lost";
    /// A message found its receiver down.
    Missed = "messages_lost", "message", "lost";
    /// A message was kept from its receiver because of its kind, size or sender.
    Withheld = "messages_withheld", "message", "withheld";
    /// A clogged link kept a message.
    Held = "messages_held", "message", "held back";
    Duplicated = "messages_duplicated", "message", "duplicated";
    Delayed = "messages_delayed", "message", "delayed";
    Corrupted = "messages_corrupted", "message", "corrupted";
    Misdirected = "messages_misdirected", "message", "misdirected";
    Replayed = "messages_replayed", "message", "replayed";
    Forged = "messages_forged", "message", "forged";
    ServedSlowly = "messages_slowed", "message", "processed slowly";
    Flooded = "requests_sent", "extra request", "sent";
    Paused = "processes_paused", "process", "paused";
    /// A node stopped by itself.
    Stopped = "processes_stopped", "process", "stopped";
    FlushStalled = "flushes_stalled", "flush", "stalled";
    FlushSlowed = "flushes_slowed", "flush", "slowed";
    Rotted = "bits_flipped", "bit", "flipped";
    /// An entry, a read or a snapshot had to wait for the state machine.
    Deferred = "tasks_deferred", "task", "of the state machine held up";
    Diverged = "commands_diverged", "command", "applied without writing";
    /// An order of the operator reached a node that could carry it out.
    Ordered = "orders_received", "order", "received";

    // ---- of defences ----
    PreCandidacy = "pre_candidacies", "campaign", "begun";
    PreVoteLost = "pre_votes_lost", "round", "failed without raising the term";
    /// A leader stepped down within its term, although it was a voter and nobody had asked it to.
    Resigned = "leaders_stepped_down", "leader", "stepped down";
    VoteIgnored = "votes_ignored", "request", "for a vote ignored";
    BreakerOpened = "openings", "time", "opened";
    CallSpared = "calls_spared", "call", "not sent";
    ClientBreakerOpened = "openings", "time", "opened";
    ClientCallSpared = "calls_spared", "call", "not sent";
    /// A request found the queue to its receiver full.
    NotQueued = "messages_dropped", "message", "dropped";
    Waited = "waits", "wait", "before a client's retry";
    NotRepeatedAtOnce = "requests_held_back", "unanswered request", "not repeated at once";
    Forgone = "operations_given_up", "operation", "given up";
    Deduplicated = "repeats_answered", "repeated command", "not applied again";
    /// A full inbox dropped a message.
    Overflowed = "messages_shed", "message", "dropped without an answer";
    /// A full inbox refused a request.
    TurnedAway = "requests_shed", "request", "refused as too many";
    Prioritised = "messages_prioritised", "message", "of nodes served ahead of clients";
    /// A leader answered that it is busy. Some faults make it do so, too.
    PutOff = "requests_refused", "request", "refused";
    Rejected = "messages_rejected", "invalid message", "rejected";
    /// A corrupted or forged message passed all checks.
    Believed = "messages_believed", "invalid message", "accepted";
    Denied = "messages_denied", "message", "rejected for a wrong cluster id, sender or request type";
    /// A node had a blank disk, and a silent stand-in took the place of its software.
    KeptSilent = "starts_withheld", "start", "withheld";
}
