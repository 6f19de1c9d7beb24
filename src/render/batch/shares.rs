//! Sums over runs in words.

use crate::experiment::batch::shares::{MetDespiteOutage, Share, Waived};
use squall_core::property::Property;
use squall_judges::report::format::{count, counted, percent};

impl Share {
    pub(super) fn text(self) -> String {
        self.float().map_or("-".into(), percent)
    }
}

impl MetDespiteOutage {
    pub(super) fn text(&self) -> String {
        let (runs, why) = (counted(self.runs, "run"), self.why.join(". "));
        format!(
            "In {runs} a `Downtime` held although some clients waited longer. With seed {}, {why}.",
            self.seed
        )
    }
}

impl Waived {
    pub(super) fn text(&self) -> String {
        format!("runs that broke waived safety rules, which is not a failure: {}", self.rules())
    }

    /// Why these runs passed.
    pub(super) fn explanation(&self) -> String {
        let mut text = format!(
            "{} broke safety rules: {}. That is not a failure, as the scenario expects it or goes beyond what Raft tolerates.",
            counted(self.runs, "run"),
            self.rules()
        );
        if self.rules.contains_key(Property::AcknowledgedWrites.name()) {
            text += " A write that too few disks hold breaks its rule before it is lost.";
        }
        text
    }

    fn rules(&self) -> String {
        Vec::from_iter(self.rules.iter().map(|(rule, runs)| format!("{rule} in {}", count(*runs)))).join(", ")
    }
}
