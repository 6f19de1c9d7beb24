//! The lessons of the live page: one idea each, and a task.

use super::task::Goal;
use serde::Serialize;

/// The scenario of a page that was given none. Messages are slow enough to watch.
pub(super) const FREE_PLAY: &str = r#"(format: 1, name: "Play with Raft", seed: 1, duration: "60s", cluster: (voters: 5),
    network: (default: (latency: Uniform("10ms", "15ms")), clients: (latency: Constant("10ms"))),
    clients: (count: 1, arrival: Scripted, keys: 1, value_bytes: 8))"#;

#[derive(Debug, Serialize)]
pub(super) struct Lesson {
    pub(super) title: &'static str,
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
        format!(
            r#"(format: 1, name: "{title}", seed: 1, duration: "20s", cluster: ({cluster}), faults: [{faults}],
                network: (default: (latency: Uniform("10ms", "12ms")), clients: (latency: Constant("10ms"))),
                clients: (count: 1, arrival: Scripted, keys: 1, value_bytes: 8))"#
        )
    }
}

pub(super) const LESSONS: &[Lesson] = &[
    Lesson {
        title: "Electing a leader",
        text: "Raft keeps the same log of commands on several nodes, and one of them leads. The ring around a follower is its \
               election timer. When that runs out, it becomes a candidate and asks for votes.",
        task: "Make n3 the leader.",
        hint: "Click n3, then “Time out”. Press Play to see the votes.",
        moral: "A leader has the votes of a majority. Each node gives one vote in a term, to the first candidate that deserves it.",
        goal: Goal::Leads(3),
        cluster: r#"voters: 3, nodes: [(node: 3, election_timeout: ("400ms", "500ms"))]"#,
        faults: "",
    },
    Lesson {
        title: "A crash",
        text: "The leader sends heartbeats, and each one restarts a follower's timer. Nobody can see a crash: the heartbeats just stop.",
        task: "Crash the leader, and get another one elected.",
        hint: "Press Play until n1 is the leader. Then click n1, and “Crash”.",
        moral: "The cluster is without a leader for about one election timeout. Restart the old leader, and see it follow.",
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
        moral: "The followers learn of the commit with the next AppendEntries. Entry 1 is the empty entry of the new leader.",
        goal: Goal::Written { down: 0 },
        cluster: "voters: 3, first_leader: 1",
        faults: "",
    },
    Lesson {
        title: "A majority is enough",
        text: "A leader does not wait for everybody. Any two majorities have a node in common, so three of five are enough.",
        task: "Get a write done while two nodes are down.",
        hint: "Press Play until there is a leader. Crash two followers. Then click the leader, and “Set x”.",
        moral: "Now crash a third node, and set x again: the entry is never committed.",
        goal: Goal::Written { down: 2 },
        cluster: "voters: 5, first_leader: 1",
        faults: "",
    },
    Lesson {
        title: "A split vote",
        text: "A candidate votes for itself. If several ask at the same time, none may get a majority.",
        task: "Cause a term with several candidates, of which none wins.",
        hint: "While the run is paused at its beginning, time out all three nodes.",
        moral: "The candidates try again after a random time, so one of them is soon alone in asking.",
        goal: Goal::SplitVote,
        cluster: "voters: 3",
        faults: "",
    },
    Lesson {
        title: "A leader that is cut off",
        text: "A leader without a majority still takes commands, but can't commit them. The others elect a new leader in a higher term.",
        task: "Make a leader take a command, and later throw it away.",
        hint: "Once n1 leads, isolate it and set x there. Play until another node leads. Then reconnect n1.",
        moral: "The client never got an answer for that command, so no promise was broken.",
        goal: Goal::CommandLost,
        cluster: "voters: 3, first_leader: 1",
        faults: "",
    },
    Lesson {
        title: "Who may lead",
        text: "A node votes only for a candidate whose log is at least as up to date as its own. Here n3 has missed two entries.",
        task: "Make n3 the leader.",
        hint: "Time out n3 at the beginning: both others refuse. Play until a leader has filled n3's log, and time it out again.",
        moral: "A leader needs the votes of a majority, so it has every committed entry. Entries only flow from leader to follower.",
        goal: Goal::Leads(3),
        cluster: r#"voters: 3, logs: Each([[1, 1, 1], [1, 1, 1], [1]]),
            nodes: [(node: 3, election_timeout: ("400ms", "500ms"))]"#,
        faults: "",
    },
    Lesson {
        title: "Figure 8",
        text: "As in figure 8 of the Raft paper, n1 and n2 have an entry 2 of term 2. n5 is down, and has one of term 3. \
               n1 is about to lead, and sends one entry at a time.",
        task: "Get an entry on a majority, and then lose it.",
        hint: "Stop when n3 has entry 2, but not yet entry 3: the small ▶ jumps to the moment. Crash n1 and n2, and restart n5. \
               Then play on: only n5 can win.",
        moral: "An entry of an earlier term can be lost although a majority has it. That is why a leader never commits \
                one by counting its copies.",
        goal: Goal::MajorityLost,
        cluster: "voters: 5, first_leader: 1, logs: Each([[1, 2], [1, 2], [1], [1], [1, 3]]),
            raft: (max_batch_bytes: 1, max_inflight: 1)",
        faults: r#"(at: "0s", do: Crash(Node(5)))"#,
    },
    Lesson {
        title: "A stale read",
        text: "Here a leader answers reads from its own state, without asking anybody. That is quick, and wrong. (Reports call x “k0”.)",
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
        hint: "Once n1 has committed entry 1, click n4, and “Add”. Before that it refuses. When n4 has the log, click “Make leader”.",
        moral: "A leader can hand over without waiting for a timer. Now remove n1: that is how a node is replaced. \
                Pre-vote is on here; without it a removed node may go on deposing leaders.",
        goal: Goal::Leads(4),
        cluster: "voters: 3, spares: 1, first_leader: 1, raft: (pre_vote: true)",
        faults: "",
    },
    Lesson {
        title: "Snapshots",
        text: "Logs can't grow for ever. Here each node saves its state as a snapshot after a few entries, and drops them.",
        task: "Make the leader send a snapshot.",
        hint: "Crash n3. Set x at the leader until its log shows ■ for entries that n3 lacks. Then restart n3.",
        moral: "A follower that needs entries which are gone gets InstallSnapshot instead.",
        goal: Goal::Snapshot,
        cluster: "voters: 3, first_leader: 1, raft: (snapshot_every: 100, trailing_bytes: 0)",
        faults: "",
    },
];
