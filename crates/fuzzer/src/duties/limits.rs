//! The duty of flow control. Drawn load seldom reaches a drawn limit, and a limit that is never reached holds
//! also in software that ignores it.

use super::script::{Demand, DutyScenario};
use squall_core::plan::{Action, Target};
use squall_core::time::Duration;
use std::num::NonZeroU32;

/// The usual number of commands in a burst.
const BURST: u64 = 50;

/// The bytes of each command's value. Smaller ones would vanish in what the rules allow for headers.
const VALUE_BYTES: u32 = 256;

/// Limits that half of a burst exceeds, however the software measures its entries.
const FEW_APPENDS: u32 = 4;
const FEW_INFLIGHT_BYTES: u32 = 1000;
const FEW_UNCOMMITTED_BYTES: u32 = 25;

/// A leader with one low limit gets a burst of commands before any follower can answer. The rules for single
/// steps judge what it accepts and sends.
pub(super) fn keep_limit(script: &mut DutyScenario<'_>) -> Demand {
    let mut flow = script.plan.cluster.raft.flow;
    let limits = [
        (&mut flow.max_inflight, FEW_APPENDS),
        (&mut flow.max_inflight_bytes, FEW_INFLIGHT_BYTES),
        (&mut flow.max_uncommitted_bytes, FEW_UNCOMMITTED_BYTES),
    ];

    // Other software may lack a limit that the plan leaves out.
    let has_all = script.conditions.is_squalls_raft();
    let (limit, low) = script.choose(limits.into_iter().filter(|(limit, _)| has_all || limit.is_some()))?;
    *limit = NonZeroU32::new(low);

    script.start_afresh();
    script.plan.cluster.raft.flow = flow;
    script.now += script.patience;

    let delay = script.conditions.delay();
    let mean = Duration::from_nanos(delay.nanos().div_ceil(BURST));
    script.step("burst", Action::Flood { target: Target::Leader, mean, bytes: VALUE_BYTES }, delay);

    // The commits of the burst itself don't show that the leader accepts commands again.
    script.wait(1);
    script.recover();
    Some("its leader has to keep a limit of flow control in a burst, and to go on afterwards")
}
