//! How strong each fault of a plan is, in a few words: by what factor, at what rate, by how much.

use super::parameters::{distribution, share};
use squall_core::ids::NodeId;
use squall_core::plan::{Action, Corruption, DiskPart};
use squall_core::replica::Traffic;
use squall_core::time::Duration;

/// A kind of traffic, in plain words.
pub const fn traffic(kind: Traffic) -> &'static str {
    match kind {
        Traffic::Votes => "votes",
        Traffic::PreVotes => "pre-votes",
        Traffic::Entries => "entries",
        Traffic::Heartbeats => "heartbeats",
        Traffic::Snapshots => "snapshots",
        Traffic::Answers => "answers",
        Traffic::Handovers => "handovers",
        Traffic::Reads => "reads",
        Traffic::Requests => "requests",
    }
}

/// The strength of an action; none if it is only on or off.
pub(crate) fn strength(action: &Action) -> Option<String> {
    Some(match action {
        Action::Slow { permille, .. } => format!("x{}", f64::from(*permille) / 1e3),
        Action::Flood { mean, bytes, .. } => format!("{} of {bytes} B", rate(*mean)),
        Action::Forge { mean, .. } => rate(*mean),
        Action::SlowDisk { flush, .. } => distribution(flush),
        Action::RotIn { part: DiskPart::Snapshot, .. } => "in the snapshot".into(),
        Action::RotIn { part: DiskPart::LogTail, .. } => "in the log's tail".into(),
        Action::TruncateLog { entries: entries @ 1.., .. } => format!("by {entries}"),
        Action::Restore { copy_at, .. } => format!("as of {copy_at}"),
        Action::Suspend(_) => "with its clock".into(),
        Action::StaleAddress { callers, .. } => format!("unknown to {callers}"),
        Action::Stop { hand_over: true, .. } => "with handover".into(),
        Action::SlowStateMachine { costs, .. } => {
            let all = [("apply", costs.apply), ("save", costs.save), ("load", costs.load)];
            let slow = all.iter().filter(|(_, time)| *time > Duration::ZERO);
            slow.map(|(work, time)| format!("{work} {time}")).collect::<Vec<_>>().join(", ")
        }
        Action::Drift { ppm, .. } => format!("{ppm:+} ppm"),
        Action::SizeLimit { bytes, .. } => format!("of {bytes} bytes"),
        Action::Configure { raft, .. } => raft.names.join(", "),
        Action::CopyDisk { from, .. } => format!("of {from}"),
        Action::Starve { kind, .. } => format!("of {}", traffic(*kind)),
        Action::Skew { ahead_ns, .. } | Action::Step { ahead_ns, .. } => {
            let way = if *ahead_ns < 0 { "back" } else { "ahead" };
            format!("{} {way}", Duration::from_nanos(ahead_ns.unsigned_abs()))
        }
        Action::Lose { rate, .. }
        | Action::Duplicate { rate, .. }
        | Action::Misdirect { rate, .. }
        | Action::Replay { rate, .. } => share(*rate),
        Action::Corrupt { rate, kind, clients, .. } => {
            let kind = match kind {
                Corruption::BitFlip(least, most) if least == most => format!("{least} bits"),
                Corruption::BitFlip(least, most) => format!("{least} to {most} bits"),
                Corruption::Truncate => "cut short".into(),
                Corruption::Extend => "made longer".into(),
                Corruption::Garbage => "garbage".into(),
            };
            let clients = if *clients { ", clients too" } else { "" };
            format!("{}, {kind}{clients}", share(*rate))
        }
        Action::Delay { by, .. } => format!("by {}", distribution(by)),
        Action::Replace { new: NodeId(new), .. } => format!("by n{new}"),
        // Each cut of flapping links is reported separately.
        _ => return None,
    })
}

/// The rate per second of events that are `mean` apart on average.
fn rate(mean: Duration) -> String {
    let exact = 1e9 / mean.nanos().max(1) as f64;
    // The interval is rounded to nanoseconds, so further digits would be noise.
    let decimals = if exact >= 100.0 { 0 } else { 3 };
    let rate = format!("{exact:.decimals$}");
    let rate = if decimals > 0 { rate.trim_end_matches('0').trim_end_matches('.') } else { &rate };
    format!("{rate}/s")
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::plan::{Shape, Target};
    use squall_core::rng::Rate;

    #[test]
    fn each_is_told_in_a_few_words() {
        let (target, links) = (Target::Leader, Shape::Isolate(Target::Leader));
        let rate = Rate::new(0.05).expect("a rate");
        let kind = Corruption::BitFlip(1, 3);
        for (action, told) in [
            (Action::Slow { target, permille: 4_500 }, Some("x4.5")),
            (
                Action::Flood { target, mean: Duration::from_nanos(33_333), bytes: 64 },
                Some("30000/s of 64 B"),
            ),
            (Action::Forge { to: target, mean: Duration::from_millis(50) }, Some("20/s")),
            (Action::Drift { nodes: target, ppm: 500 }, Some("+500 ppm")),
            (Action::Drift { nodes: target, ppm: -500 }, Some("-500 ppm")),
            (Action::Skew { nodes: target, ahead_ns: 2_000_000_000 }, Some("2s ahead")),
            (Action::Step { nodes: target, ahead_ns: -2_000_000_000 }, Some("2s back")),
            (Action::Lose { links: links.clone(), rate }, Some("5 %")),
            (Action::Corrupt { links, rate, kind, clients: true }, Some("5 %, 1 to 3 bits, clients too")),
            (Action::Replace { old: target, new: NodeId(4) }, Some("by n4")),
            (Action::Crash(target), None),
        ] {
            assert_eq!(strength(&action).as_deref(), told, "{action:?}");
        }
    }
}
