//! The lines that Squall and a child exchange. All times are microseconds.

use serde::{Deserialize, Serialize};
use squall_core::replica::{self, Boot, Entries};
use squall_core::time::Duration;

/// The version of the protocol.
const VERSION: u64 = 1;

/// The first line of a child.
#[derive(Debug, Deserialize, PartialEq, Eq)]
#[serde(deny_unknown_fields)]
pub(crate) struct Hello {
    squall: u64,
    pub(crate) package: String,
    pub(crate) build: Option<String>,
    #[serde(default)]
    pub(crate) has: Vec<Feature>,
    #[serde(default)]
    pub(crate) connections: bool,
    #[serde(default)]
    pub(crate) set_aside: Vec<String>,
}

impl Hello {
    pub(crate) fn read(line: &str) -> Result<Self, String> {
        // Another version may have other fields, so the version is read alone first.
        #[derive(Deserialize)]
        struct Version {
            squall: u64,
        }
        let invalid = |error| format!("its first line is invalid: {error}");
        let Version { squall } = serde_json::from_str(line).map_err(invalid)?;
        if squall != VERSION {
            return Err(format!("it speaks version {squall} of the protocol, and Squall version {VERSION}"));
        }
        serde_json::from_str(line).map_err(invalid)
    }
}

/// What software may have beyond the Raft of the paper's figure 2.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Feature {
    PreVote,
    CheckQuorum,
    ReadIndex,
    Snapshots,
}

/// A line to the child, without the number of its instance.
#[derive(Serialize)]
pub(crate) struct Question<'a> {
    pub(crate) step: u64,
    pub(crate) now: u64,
    #[serde(flatten)]
    pub(crate) input: &'a Input,
}

#[derive(Serialize)]
#[serde(tag = "input", rename_all = "snake_case")]
pub(crate) enum Input {
    Boot(Box<Start>),
    Wake,
    Receive { from: u32, body: String, reconnected: bool },
    Propose { request: u64, command: String },
    Read { request: u64 },
}

/// What a node boots with.
#[derive(Serialize)]
pub(crate) struct Start {
    id: u32,
    voters: Vec<u32>,
    /// It has 31 bits, so that it fits the integers of every language.
    seed: u64,
    campaigns_first: bool,
    heartbeat: u64,
    election_timeout: [u64; 2],
    pre_vote: bool,
    check_quorum: bool,
    snapshot_every: Option<u32>,
    term: u64,
    vote: Option<u32>,
    snapshot: Option<Position>,
    log: Vec<Entry>,
}

#[derive(Serialize)]
struct Position {
    index: u64,
    term: u64,
}

#[derive(Serialize)]
struct Entry {
    index: u64,
    term: u64,
    command: String,
}

impl Start {
    pub(crate) fn new(boot: &Boot<'_>, members: &replica::Members) -> Self {
        let Boot { options, recovered, .. } = boot;
        let micros = |duration: Duration| duration.nanos().div_ceil(1000);
        let entries = (recovered.base.index.0 + 1..).zip(Entries::new(&recovered.entries));
        Self {
            id: boot.id.0,
            voters: members.voters.iter().map(|voter| voter.0).collect(),
            seed: boot.stream.clone().word() >> 33,
            campaigns_first: boot.is_first,
            heartbeat: micros(options.heartbeat),
            election_timeout: [options.election_timeout.0, options.election_timeout.1].map(micros),
            pre_vote: options.pre_vote,
            check_quorum: options.check_quorum,
            snapshot_every: options.snapshot_every.map(u32::from),
            term: recovered.hard_state.term.0,
            vote: recovered.hard_state.vote.map(|vote| vote.0),
            snapshot: recovered
                .snapshot
                .as_ref()
                .map(|last| Position { index: last.index.0, term: last.term.0 }),
            log: entries
                .map(|(index, entry)| Entry { index, term: entry.term.0, command: hex(entry.data) })
                .collect(),
        }
    }
}

/// The child's line after a step. It has either a state or a panic.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Answer {
    pub(crate) step: u64,
    #[serde(default)]
    pub(crate) effects: Vec<Effect>,
    pub(crate) state: Option<State>,
    pub(crate) panic: Option<String>,
    pub(crate) traceback: Option<String>,
}

/// A node at the end of a step. Terms and indexes have 32 bits, so that no sum of them overflows.
#[derive(Clone, Copy, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct State {
    pub(crate) role: Role,
    pub(crate) term: u32,
    pub(crate) leader: Option<u32>,
    pub(crate) commit: u32,
    pub(crate) wake: Option<f64>,
}

#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Role {
    #[default]
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

#[derive(Deserialize)]
#[serde(tag = "do", rename_all = "snake_case", deny_unknown_fields)]
pub(crate) enum Effect {
    Send { to: u32, term: u32, means: Meaning, body: String, snapshot: Option<u32> },
    SaveTerm { term: u32, vote: Option<u32> },
    Append { index: u32, term: u32, command: Option<String>, request: Option<u64> },
    Truncate { index: u32 },
    Sync,
    Apply { index: u32, term: u32, command: Option<String> },
    Refuse { request: u64 },
    Serve { request: u64, index: u32 },
    TakeSnapshot { index: u32, term: u32 },
    SaveSnapshot { index: u32 },
    RestoreSnapshot { index: u32 },
    Compact { index: u32 },
}

/// What a message says, in the terms of [`replica::Function`] and [`replica::Content`].
#[derive(Clone, Copy, Deserialize)]
#[serde(tag = "kind", deny_unknown_fields)]
pub(crate) enum Meaning {
    RequestVote { last_index: u32, last_term: u32 },
    RequestVoteReply { granted: bool },
    PreVote { last_index: u32, last_term: u32 },
    PreVoteReply { granted: bool },
    AppendEntries { prev_index: u32, prev_term: u32, count: u32, commit: u32 },
    AppendEntriesReply { success: bool, index: Option<u32> },
    InstallSnapshot { index: u32 },
    InstallSnapshotReply,
    Other,
}

/// A command as text.
pub(crate) fn hex(bytes: &[u8]) -> String {
    let digits = bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.map(|digit| char::from(b"0123456789abcdef"[usize::from(digit)])).collect()
}

/// The command in a text; `None` unless [`hex`] may have written it.
pub(crate) fn unhex(text: &str) -> Option<Vec<u8>> {
    let digit = |letter: &u8| char::from(*letter).to_digit(16);
    text.as_bytes().chunks(2).map(|pair| Some((digit(&pair[0])? << 4 | digit(pair.get(1)?)?) as u8)).collect()
}
