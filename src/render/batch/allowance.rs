//! The allowance for missed expectations in words.

use crate::experiment::verdict::Allowance;
use squall_judges::report::format::{count, counted};

impl Allowance {
    /// The option that asks for it, after a space.
    pub(super) fn option(self) -> String {
        format!(" --allow-failures {}%", (self.share * 1e9).round() / 1e7)
    }

    /// A sentence on how much of it was used; none if nothing was.
    pub(crate) fn words(self) -> Option<String> {
        let (missed, allowed) = (counted(self.missed, "run"), count(self.allowed));
        let only = if self.is_exceeded() { "only " } else { "" };
        (self.missed > 0)
            .then(|| format!("{missed} missed expectations; --allow-failures allows {only}{allowed}."))
    }
}
