//! The faults and the goal that an imported cluster gets, until its user writes others.
//!
//! **The goal tells sound clusters from weak ones**, also in the table of failure modes. So it does not grow
//! with the imported timers, and a cluster with its system's defaults does not miss it by bad luck.

use squall_core::plan::System;
use squall_core::time::Duration;

/// In longest election timeouts: the calm time before each fault and after the last, and for how long a
/// follower is cut off.
const CALM_FOR: u64 = 3;
const CUT_OFF_FOR: u64 = 2;

/// The goal for a failover, in the system's default election timeouts. It leaves room for two split votes.
const FAILOVER_WITHIN: u64 = 7;

/// The least goal for etcd. Its followers forward writes over TCP, which backs off on lossy links whatever
/// the timers are. In `leader-lossy` that stops writes for 7 s in one run of 80, and each further second is
/// less than half as likely.
const LEAST_FOR_ETCD: Duration = Duration::from_secs(12);

/// The items of `faults` and of `expect`, each on a line.
pub(super) struct ExampleTest {
    pub(super) duration: Duration,
    pub(super) faults: String,
    pub(super) goal: String,
}

impl ExampleTest {
    /// Takes the system's `default` for the shortest election timeout, and the cluster's `longest` one.
    pub(super) fn new(system: System, default: Duration, longest: Duration, voters: u64) -> Self {
        let calm = longest.saturating_mul(CALM_FOR);
        let least = if system == System::Etcd { LEAST_FOR_ETCD } else { Duration::ZERO };
        let failover = default.saturating_mul(FAILOVER_WITHIN).max(least);
        let mut goal =
            "// assumed: what the default timers achieve. Put in the downtime that you can accept.\n"
                .to_owned();
        if voters < 3 {
            goal +=
                "// With fewer than 3 voters the crash leaves no quorum, so no timers can meet this goal.\n";
        }
        goal += &format!("Downtime(of: Writes, at_most: \"{failover}\"),\n");

        let (mut faults, mut crash) = (String::new(), calm);
        if voters >= 3 {
            let cut = longest.saturating_mul(CUT_OFF_FOR);
            crash = calm + cut + calm;
            faults += &format!(
                "(id: \"cut\", at: \"{calm}\", for: \"{cut}\", do: Partition(isolate: Follower(1))),\n"
            );
            goal += "// A follower's fault must not depose the leader.\n";
            goal += &format!("LeaderChanges(at_most: 0, during: Between(\"{calm}\", \"{crash}\")),\n");
        }

        // The crash has to outlast an election and the goal, or waiting for the leader's return would pass.
        let down = (failover + default).max(longest.saturating_mul(4));
        faults += &format!("(id: \"power cut\", at: \"{crash}\", for: \"{down}\", do: Crash(Leader)),\n");
        Self { duration: crash + down + calm, faults, goal }
    }
}
