//! Sums over runs in words.

use squall_core::property::Property;
use squall_experiment::batch::shares::{MetDespiteOutage, Share, Waived};
use squall_judges::format::{count, counted, percent};

pub(super) fn share_text(share: Share) -> String {
    share.float().map_or("-".into(), percent)
}

pub(super) fn met_despite_outage_text(met: &MetDespiteOutage) -> String {
    let (runs, why) = (counted(met.runs, "run"), met.why.join(". "));
    format!("In {runs} a `Downtime` held although some clients waited longer. With seed {}, {why}.", met.seed)
}

pub(super) fn waived_text(waived: &Waived) -> String {
    format!("runs that broke waived safety rules, which is not a failure: {}", waived_rules(waived))
}

/// Why these runs passed.
pub(super) fn waived_explanation(waived: &Waived) -> String {
    let mut text = format!(
        "{} broke safety rules: {}. That is not a failure, as the scenario expects it or goes beyond what Raft tolerates.",
        counted(waived.runs, "run"),
        waived_rules(waived)
    );
    if waived.rules.contains_key(Property::AcknowledgedWrites.name()) {
        text += " A write that too few disks hold breaks its rule before it is lost.";
    }
    text
}

fn waived_rules(waived: &Waived) -> String {
    Vec::from_iter(waived.rules.iter().map(|(rule, runs)| format!("{rule} in {}", count(*runs)))).join(", ")
}
