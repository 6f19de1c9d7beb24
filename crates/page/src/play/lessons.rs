//! The lessons of the live page: the cluster of each, and what has to happen in it.
//!
//! `code/live/lessons.js` has the steps that lead there. Links name a lesson by its number, so a new one goes
//! at the end.

use super::task::Goal;
use serde::Serialize;

/// The scenario of a page that was given none. Messages are slow enough to watch.
///
/// A link with nothing but a moment stands for this run, so it must not change.
pub(super) const FREE_PLAY: &str = r#"(format: 1, name: "Play with Raft", seed: 1, duration: "60s", cluster: (voters: 5),
    network: (default: (latency: Uniform("10ms", "15ms")), clients: (latency: Constant("10ms"))),
    clients: (count: 1, arrival: Scripted, keys: 1, value_bytes: 8))"#;

/// Clients that keep coming, and repeat a request at once if its answer is late. They ask only n1, because
/// a refusal by a follower would make them back off in any case.
const IMPATIENT_CLIENTS: &str = r#"count: 4, arrival: OpenLoop(rate: 40), mix: (get: 1), value_bytes: 8,
    groups: [(name: "readers", count: 4, nodes: [1])],
    retry_after: "120ms", timeout: "5s", backoff: (base: "1s")"#;

#[derive(Debug, Serialize)]
pub(super) struct Lesson {
    pub(super) title: &'static str,
    /// The idea, the task and a hint. They stand in for the steps if a link brings its own scenario.
    text: &'static str,
    task: &'static str,
    hint: &'static str,
    /// What to take away, shown once the task is solved.
    moral: &'static str,
    #[serde(skip)]
    pub(super) goal: Goal,
    /// The fields of its scenario's `cluster`.
    #[serde(skip)]
    cluster: &'static str,
    #[serde(skip)]
    faults: &'static str,
}

impl Lesson {
    pub(super) fn scenario(&self) -> String {
        let Self { title, cluster, faults, .. } = self;
        let clients = match self.goal {
            // In a message with a long value, a flipped bit mostly hits that value.
            Goal::CorruptionRepaired => "count: 1, arrival: Scripted, value_bytes: 2048",
            Goal::InboxDrained => IMPATIENT_CLIENTS,
            _ => "count: 1, arrival: Scripted, value_bytes: 8",
        };
        format!(
            r#"(format: 1, name: "{title}", seed: 1, duration: "20s", cluster: ({cluster}), faults: [{faults}],
                network: (default: (latency: Uniform("10ms", "12ms")), clients: (latency: Constant("10ms"))),
                clients: (keys: 1, {clients}))"#
        )
    }
}

pub(super) const LESSONS: &[Lesson] = &[
    Lesson {
        title: "Electing a leader",
        text: "Raft keeps the same log of commands on several nodes, and one of them leads. The ring around a follower is its \
               election timer. When that runs out, it becomes a candidate and asks for votes.",
        task: "Get n3 elected.",
        hint: "Click n3, then “Time out”.",
        moral: "A leader has the votes of a majority. Each node gives one vote in a term, so a term has at most one leader.",
        goal: Goal::Elected(3),
        cluster: r#"voters: 3, nodes: [(node: 3, election_timeout: ("400ms", "500ms"))]"#,
        faults: "",
    },
    Lesson {
        title: "A crash",
        text: "The leader sends heartbeats, and each one restarts a follower's timer. Nobody can see a crash: the heartbeats just stop.",
        task: "Crash the leader, and get another one elected.",
        hint: "Press Play until n1 is the leader. Then click n1, and “Crash”.",
        moral: "A crash of the leader costs about one election timeout. Nobody has to detect it: silence is enough.",
        goal: Goal::Successor,
        cluster: "voters: 3, first_leader: 1",
        faults: "",
    },
    Lesson {
        title: "Copying the log",
        text: "The leader appends a client's command to its log, and sends it to the followers with AppendEntries. Once a majority \
               has it on disk it is committed, and the client gets its answer.",
        task: "Set x, and get the answer.",
        hint: "Press Play until there is a leader. Click any node, then “Set x”. A follower tells the client who leads.",
        moral: "A leader commits an entry of its own term once a majority has it. Only then do nodes \
                apply it to x.",
        goal: Goal::Written { down: 0 },
        cluster: "voters: 3, first_leader: 1",
        faults: "",
    },
    Lesson {
        title: "A majority is enough",
        text: "A leader does not wait for everybody. Any two majorities have a node in common, so three of five are enough.",
        task: "Get a write done while two nodes are down.",
        hint: "Press Play until there is a leader. Crash two followers. Then click the leader, and “Set x”.",
        moral: "Five nodes can lose two. With fewer than a majority, Raft stops rather than risk a wrong answer.",
        goal: Goal::Written { down: 2 },
        cluster: "voters: 5, first_leader: 1",
        faults: "",
    },
    Lesson {
        title: "A split vote",
        text: "A candidate votes for itself. If several ask at the same time, none may get a majority.",
        task: "Cause a term with several candidates, of which none wins.",
        hint: "Under Options, switch off “Run on after an action”. Then time out all three nodes.",
        moral: "A term may end without a leader. Random timers make it unlikely that this happens again and again.",
        goal: Goal::SplitVote,
        cluster: "voters: 3",
        faults: "",
    },
    Lesson {
        title: "A leader that is cut off",
        text: "A leader without a majority still takes commands, but can't commit them. The others elect a new leader in a higher term.",
        task: "Make a leader take a command, and later throw it away.",
        hint: "Once n1 leads, isolate it and set x there. Play until another node leads. Then reconnect n1.",
        moral: "A leader can take commands while it is cut off, but cannot commit them without a majority. \
                Until then it promises nothing, so they may be lost.",
        goal: Goal::CommandLost,
        cluster: "voters: 3, first_leader: 1",
        faults: "",
    },
    Lesson {
        title: "Who may lead",
        text: "A node votes only for a candidate whose log is at least as up to date as its own. Here n3 has missed two entries.",
        task: "Have n3 refused for its short log, and then get it elected.",
        hint: "Time out n3 at the beginning: both others refuse. Play until a leader has filled n3's log, and time it out again.",
        moral: "A leader needs the votes of a majority, so it has every committed entry. Entries only flow from leader to follower.",
        goal: Goal::ElectedAfterRefusal(3),
        cluster: r#"voters: 3, logs: Each([[1, 1, 1], [1, 1, 1], [1]]),
            nodes: [(node: 3, election_timeout: ("400ms", "500ms"))]"#,
        faults: "",
    },
    Lesson {
        title: "Figure 8",
        text: "As in figure 8 of the Raft paper, n1 and n2 have an entry 2 of term 2. n5 is down, and has one of term 3. \
               n1 is about to lead, and sends one entry at a time.",
        task: "Get an entry on a majority, and then lose it.",
        hint: "Stop when n3 has entry 2, but not yet entry 3: “Skip” jumps to the moment. Crash n1 and n2, and restart n5. \
               Then play on: only n5 can win.",
        moral: "An entry of an earlier term can be lost although a majority has it. So a leader commits it only \
                by committing a later entry of its own term, such as its no-op.",
        goal: Goal::MajorityLost,
        cluster: "voters: 5, first_leader: 1, logs: Each([[1, 2], [1, 2], [1], [1], [1, 3]]),
            raft: (max_batch_bytes: 1, max_inflight: 1)",
        faults: r#"(at: "0s", do: Crash(Node(5)))"#,
    },
    Lesson {
        title: "A stale read",
        text: "Here a leader answers reads from its own state, without asking anybody. That is quick, and wrong.",
        task: "Cause a stale read: one that misses a write that was done before.",
        hint: "Once n1 leads, isolate it. Play until another node leads, and set x there. After the answer, read x at n1.",
        moral: "A leader can't know that it still leads. Before it answers a read it has to hear from a majority.",
        goal: Goal::StaleRead,
        cluster: "voters: 3, first_leader: 1, raft: (read: Local)",
        faults: "",
    },
    Lesson {
        title: "Pre-vote",
        text: "An isolated follower raises its term again and again. When it is back, that term deposes a healthy leader. With \
               pre-vote it first asks whether it could win.",
        task: "Isolate a follower until its timer runs out, and bring it back without an election.",
        hint: "Switch pre-vote on first. Once n1 leads, isolate n2. When it is a pre-candidate, reconnect it.",
        moral: "A pre-vote changes no term, so it disturbs nobody.",
        goal: Goal::QuietReturn,
        cluster: "voters: 3, first_leader: 1",
        faults: "",
    },
    Lesson {
        title: "Changing the members",
        text: "The list of members is an entry of the log, too. n4 is a spare: it runs, but is no member.",
        task: "Make n4 the leader.",
        hint: "Once n1 has committed entry 1, click n4, and “Add”. Before that it refuses. When n4 has the log, click “Hand over”.",
        moral: "Members change through the log, like any other data. To replace a node, add the new one before \
                you remove the old one. Pre-vote keeps that one from deposing the leader.",
        goal: Goal::Leads(4),
        cluster: "voters: 3, spares: 1, first_leader: 1, raft: (pre_vote: true)",
        faults: "",
    },
    Lesson {
        title: "Snapshots",
        text: "Logs can't grow for ever. Here each node saves its state as a snapshot after a few entries, and drops them.",
        task: "Make the leader send a snapshot.",
        hint: "Crash n3. Set x at the leader until its log shows “snapshot” for entries that n3 lacks. Then restart n3.",
        moral: "Snapshots keep logs short. A follower that needs entries which are gone gets the snapshot instead.",
        goal: Goal::Snapshot,
        cluster: "voters: 3, first_leader: 1, raft: (snapshot_every: 100, trailing_bytes: 0)",
        faults: "",
    },
    Lesson {
        title: "An unresponsive peer",
        text: "A frozen node takes messages, but answers none. Entries that are sent to it pile up.",
        task: "Make a circuit breaker keep entries back from a frozen node, and close again.",
        hint: "Switch on circuit breakers, and freeze n3. Once the breaker is open, set x. Then wake n3.",
        moral: "A majority hides a silent node from clients. A circuit breaker also saves the work of sending \
                it entries in vain.",
        goal: Goal::BreakerRecovers,
        cluster: r#"voters: 3, first_leader: 1, raft: (pre_vote: true), rpc: (timeout: "80ms")"#,
        faults: "",
    },
    Lesson {
        title: "Overload",
        text: "Each node works through one inbox, in order. Heartbeats wait there like any request.",
        task: "Flood a node with requests, without causing an election.",
        hint: "Switch on priority for Raft. Once n1 leads, flood n3.",
        moral: "To Raft, a late heartbeat looks like a dead leader. So its messages must not wait behind \
                those of clients.",
        goal: Goal::FloodWithstood,
        cluster: r#"voters: 3, first_leader: 1, host: (cost_per_frame: "1ms")"#,
        faults: "",
    },
    Lesson {
        title: "Corrupted messages",
        text: "This cluster has no checksums, so a node believes whatever arrives.",
        task: "Make a node reject a corrupted entry, and get it a sound one.",
        hint: "Switch on checksums. Corrupt the link from n1 to n3, and set x. Then end the corruption.",
        moral: "Raft copes with lost messages, but not with wrong ones. A checksum turns a wrong message \
                into a lost one.",
        goal: Goal::CorruptionRepaired,
        cluster: "voters: 3, first_leader: 1, integrity: Unchecked",
        faults: "",
    },
    Lesson {
        title: "A retry storm",
        text: "These clients repeat a request as soon as its answer is late. Each copy is more work for the leader.",
        task: "Fill the inbox of the leader, and get it empty again.",
        hint: "Switch on backoff. Once n1 leads, flood it, and play on.",
        moral: "Retries can keep up an overload long after its cause is gone. With backoff, clients ask less \
                often just when the cluster is slow.",
        goal: Goal::InboxDrained,
        cluster: r#"voters: 3, first_leader: 1, raft: (read: Index),
            host: (cost_per_frame: "5ms", inbox: 40, lanes: Two)"#,
        faults: "",
    },
];
