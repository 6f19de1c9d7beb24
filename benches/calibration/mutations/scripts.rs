//! The faults under which a harm shows. Node 1 leads at first.

pub(super) const CALM: &str = "[]";
pub(super) const CRASH: &str = r#"[(at: "5s", for: "8s", do: Crash(Node(1)))]"#;
pub(super) const PAUSE: &str = r#"[(at: "5s", for: "8s", do: Pause(Node(1)))]"#;
pub(super) const DEAF: &str = r#"[(at: "5s", for: "8s", do: Deaf(Node(1)))]"#;
pub(super) const ISOLATED: &str = r#"[(at: "5s", for: "8s", do: Partition(isolate: Node(1)))]"#;
pub(super) const DISK_STALL: &str = r#"[(at: "5s", for: "8s", do: DiskStall(Node(1)))]"#;
pub(super) const FOLLOWER_DOWN: &str = r#"[(at: "5s", for: "12s", do: Crash(Node(3)))]"#;
pub(super) const FOLLOWER_PAUSED: &str = r#"[(at: "5s", for: "12s", do: Pause(Node(3)))]"#;
pub(super) const FOLLOWER_DEAF: &str = r#"[(at: "5s", for: "12s", do: Deaf(Node(3)))]"#;
pub(super) const TWO_DOWN: &str = r#"[(at: "5s", for: "8s", do: Crash(Nodes([1, 2])))]"#;
pub(super) const POWER_CUT: &str = r#"[(at: "5s", for: "1s", do: Crash(All))]"#;
pub(super) const LOSS: &str = r#"[(at: "5s", for: "12s", do: Lose(links: All, rate: 0.15))]"#;
pub(super) const CORRUPTION: &str =
    r#"[(at: "5s", for: "12s", do: Corrupt(links: All, rate: 0.2, kind: BitFlip(1, 2)))]"#;
pub(super) const SLOW_DISKS: &str =
    r#"[(at: "5s", for: "12s", do: SlowDisk(target: All, flush: ("100ms", "200ms")))]"#;
pub(super) const FLOOD: &str = r#"[(at: "5s", for: "4s", do: Flood(target: Node(1), rate: 2000))]"#;
pub(super) const DISKS_FULL: &str = r#"[(at: "5s", for: "1s", do: DiskFull(All))]"#;
pub(super) const ONE_AFTER_ANOTHER: &str = r#"[(at: "3s", for: "7s", do: Crash(Node(3))),
    (at: "12s", for: "8s", do: Crash(Node(2)))]"#;
pub(super) const RESTARTS: &str = r#"[(at: "5s", for: "1s", do: Crash(Node(3))),
    (at: "8s", for: "10s", do: Crash(Node(2)))]"#;
pub(super) const REPLACEMENT: &str = r#"[(at: "4s", do: Crash(Node(3))),
    (at: "5s", do: Replace(old: Node(3), new: 4)),
    (at: "12s", do: Crash(Node(2)))]"#;
pub(super) const DEAD_NEWCOMER: &str = r#"[(at: "4s", do: Crash(Nodes([3, 4]))),
    (at: "8s", do: AddVoter(Node(4)))]"#;
pub(super) const LEADER_REPLACED: &str = r#"[(at: "5s", do: Replace(old: Node(1), new: 4)),
    (at: "8s", do: Transfer(Node(4))),
    (at: "9s", do: Crash(Node(1)))]"#;
pub(super) const POWER_CUT_AND_CRASH: &str = r#"[(at: "5s", for: "1s", do: Crash(All)),
    (at: "10s", do: Crash(Node(2)))]"#;
pub(super) const WITNESS_AHEAD: &str = r#"[(at: "5s", for: "2s", do: Crash(Node(3))),
    (at: "7s", do: Crash(Node(1)))]"#;
pub(super) const SITE_DOWN: &str = r#"[(at: "5s", for: "8s", do: Crash(Named("a")))]"#;
pub(super) const LONG_POWER_CUT: &str = r#"[(at: "5s", for: "6s", do: Crash(All))]"#;
pub(super) const FOLLOWER_CUT_OFF: &str = r#"[(at: "5s", for: "8s", do: Partition(isolate: Node(3)))]"#;
pub(super) const FOLLOWER_LOSSY: &str = r#"[(at: "4s", do: Lose(links: Node(3), rate: 0.7))]"#;
pub(super) const FOLLOWER_FLAPPING: &str =
    r#"[(at: "4s", do: Flap(isolate: Node(3), down: "1100ms", up: "200ms"))]"#;
pub(super) const TRANSFERS: &str =
    r#"[(at: "5s", do: Transfer(Node(2))), (at: "10s", do: Transfer(Node(3)))]"#;
pub(super) const EARLY_TRANSFER: &str =
    r#"[(at: "4s", for: "2s", do: Crash(Node(3))), (at: "6001ms", do: Transfer(Node(3)))]"#;
pub(super) const EARLY_PROMOTION: &str = r#"[(at: "4s", do: Remove(Node(3))), (at: "5s", for: "1s", do: Pause(Node(4))),
    (at: "5s", do: AddLearner(Node(4))), (at: "5800ms", do: Promote(Node(4))), (at: "12s", do: Crash(Node(2)))]"#;
