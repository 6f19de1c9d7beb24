//! Draws short scenarios in which three to five faults overlap. Unlike profiles, these have faults of every
//! kind.

use squall_core::plan::{Implementation, Plan};
use squall_core::rng::{Stream, below, log_uniform};
use squall_language::scenario;

/// What faults do. `$T` is a target, `$L` are links, `$N` and `$M` are two voters, `$S` is the spare, `$R` is
/// a rate and `$D` a time. The faults of everyday operation stand there twice.
const ACTIONS: &[&str] = &[
    "Partition($L)",
    "Partition($L)",
    "Partition(isolate: $T)",
    "Partition(cut: [\"$N>$M\"])",
    "Clog($L)",
    "Flap($L, down: Constant($D), up: Constant(\"400ms\"))",
    "Lose($L, rate: $R)",
    "Lose(links: $T, rate: $R)",
    "Duplicate($L, rate: $R)",
    "Delay($L, by: Constant($D))",
    "Delay(links: $T, by: Constant($D))",
    "Corrupt($L, rate: $R, kind: Garbage)",
    "Misdirect($L, rate: $R)",
    "Replay($L, rate: $R)",
    "Forge(to: $T, rate: 20.0)",
    "Crash($T)",
    "Crash($T)",
    "Stop(target: $T)",
    "Stop(target: $T, hand_over: true)",
    "Pause($T)",
    "Pause($T)",
    "Suspend($T)",
    "Hang($T)",
    "Deaf($T)",
    "Mute($T)",
    "Starve(kind: $K, to: $T)",
    "Starve(kind: $K, to: $T)",
    "SizeLimit(to: $T, bytes: 128)",
    "NewAddress($T)",
    "StaleAddress(of: Node($N), callers: [$M])",
    "NewClusterId($T)",
    "Slow(target: $T, factor: $F)",
    "Flood(target: $T, rate: 2000, bytes: 100)",
    "DiskStall($T)",
    "DiskStall($T)",
    "SlowDisk(target: $T, flush: Constant($D))",
    "SlowDisk(target: $T, flush: Constant($D))",
    "DiskFull($T)",
    "WriteErrors($T)",
    "QuotaAlarm($T)",
    "LoseFlush($T)",
    "Rot($T)",
    "RotIn(target: $T, part: LogTail)",
    "Wipe($T)",
    "Amnesia($T)",
    "Reinstall($T)",
    "Restore(target: $T, copy_at: \"500ms\")",
    "CopyDisk(from: $M, to: Node($N))",
    "TruncateLog(target: $T)",
    "ApplyStall($T)",
    "SlowStateMachine(target: $T, apply: $D)",
    "Diverge($T)",
    "TakeSnapshot($T)",
    "Drift(nodes: $T, ppm: $P)",
    "Skew(nodes: $T, back: $D)",
    "Step(nodes: $T, ahead: $D)",
    "Configure(target: $T, raft: (heartbeat: \"5ms\", election_timeout: (\"15ms\", \"30ms\")))",
    "Transfer(Node($N))",
    "StepDown($T)",
    "Campaign($T)",
    "OperatorAt(Node($N))",
    "AddLearner(Node($S))",
    "AddVoter(Node($S))",
    "Promote(Node($S))",
    "Demote(Node($N))",
    "Remove(Node($N))",
    "Replace(old: Node($N), new: $S)",
    "SetVoters(Nodes([$N, $M, $S]))",
    "ForceVoters(Node($N))",
];

const IDS: [&str; 5] = ["alpha", "bravo", "charlie", "delta", "echo"];

/// Number of tries to draw something that the implementation can express.
const TRIES: usize = 100;

/// The scenario of this seed, as text and as a plan. None if the implementation can express none.
pub fn overlapping_faults(seed: u64, implementation: Option<Implementation>) -> Option<(String, Plan)> {
    let mut draw = Draw { stream: Stream::new(seed, "overlapping faults", 0, 0), voters: 3 };
    draw.voters = draw.one_of(&[3, 3, 5]);
    let read = |head: &str, faults: &str| {
        let text = format!(
            "(\n    format: 1, name: \"overlap-{seed}\", seed: {seed}, duration: \"9s\",\n{head}    faults: [\n{faults}    ],\n)\n"
        );
        scenario::read_for(&text, implementation).ok().map(|(plan, _)| (text, plan))
    };
    let head = (0..TRIES).map(|_| draw.cluster()).find(|head| read(head, "").is_some())?;
    let mut faults = String::new();
    for id in &IDS[..draw.one_of(&[3, 4, 4, 5])] {
        faults = (0..TRIES).map(|_| faults.clone() + &draw.fault(id)).find(|it| read(&head, it).is_some())?;
    }
    read(&head, &faults)
}

struct Draw {
    stream: Stream,
    voters: u64,
}

impl Draw {
    fn below(&mut self, bound: u64) -> u64 {
        below(self.stream.word(), bound)
    }

    fn one_of<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.below(all.len() as u64) as usize]
    }

    /// The lines about the cluster and its clients.
    fn cluster(&mut self) -> String {
        let [pre_vote, check_quorum, sticky, blocking] = [(); 4].map(|()| self.below(2) == 0);
        let reads = self.one_of(&["", "", ", read: Index"]);
        let snapshots = self.one_of(&["", "", ", snapshot_every: 100"]);
        let spare = self.one_of(&["", "spares: 1, ", "learners: 1, "]);
        let host = self.one_of(&["", "host: (cost_per_frame: \"50us\"), "]);
        let forward = self.one_of(&["", "", "", "rpc: (forward: true), "]);
        let retries = self.one_of(&["", "", ", retry_after: \"200ms\", sessions: true"]);
        format!(
            "    cluster: (voters: {}, {spare}first_leader: 1, {host}{forward}disk: (blocking: {blocking}),\n        \
             raft: (pre_vote: {pre_vote}, check_quorum: {check_quorum}, sticky: {sticky}{reads}{snapshots})),\n    \
             clients: (count: 3, arrival: OpenLoop(rate: 20.0){retries}),\n",
            self.voters
        )
    }

    /// The line of a fault.
    fn fault(&mut self, id: &str) -> String {
        let (at, length) = (1_000 + self.below(2_000), 1_000 + self.below(4_000));
        let one = 1 + self.below(self.voters);
        let other = 1 + (one + self.below(self.voters - 1)) % self.voters;
        let links = [
            "isolate: $T",
            "isolate: $T",
            "cut: [\"$N-$M\"]",
            "cut: [\"$N>$M\"]",
            "groups: [[Nodes([$N, $M])], [Rest]]",
        ];
        let targets =
            ["Node($N)", "Node($N)", "Node($N)", "Node(1)", "Leader", "Follower(1)", "Nodes([$N, $M])"];
        let traffic =
            ["Votes", "PreVotes", "Entries", "Heartbeats", "Snapshots", "Answers", "Reads", "Requests"];
        let values = [
            ("$L", self.one_of(&links).to_owned()),
            ("$T", self.one_of(&targets).to_owned()),
            ("$K", self.one_of(&traffic).to_owned()),
            ("$N", one.to_string()),
            ("$M", other.to_string()),
            ("$S", (self.voters + 1).to_string()),
            ("$R", self.one_of(&["0.05", "0.3", "0.6", "0.9"]).to_owned()),
            ("$D", format!("\"{}ms\"", log_uniform(self.stream.word(), 5, 1_500))),
            ("$F", log_uniform(self.stream.word(), 10, 1_000).to_string()),
            ("$P", self.one_of(&["-800000", "-300000", "500000", "4000000"]).to_owned()),
        ];
        let action = values
            .iter()
            .fold(self.one_of(ACTIONS).to_owned(), |text, (name, value)| text.replace(name, value));
        let length = if self.below(8) == 0 { String::new() } else { format!(" for: \"{length}ms\",") };
        format!("        (id: \"{id}\", at: \"{at}ms\",{length} do: {action}),\n")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::trace::ActionKind;
    use std::collections::BTreeSet;

    #[test]
    fn every_kind_of_fault_is_drawn() {
        let plans = (0..400).map(|seed| overlapping_faults(seed, None).expect("a scenario").1);
        let kinds: BTreeSet<ActionKind> =
            plans.flat_map(|plan| plan.faults).map(|it| it.action.kind()).collect();
        let lacking: Vec<_> = ActionKind::ALL.iter().filter(|kind| !kinds.contains(kind)).collect();
        assert!(lacking.is_empty(), "{lacking:?}");
    }
}
