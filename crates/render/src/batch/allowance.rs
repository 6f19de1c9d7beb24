//! The allowance for missed expectations in words.

use squall_experiment::verdict::Allowance;
use squall_judges::format::{count, counted};

/// The option that asks for it, after a space.
pub(super) fn allowance_option(allowance: Allowance) -> String {
    format!(" --allow-failures {}%", (allowance.share * 1e9).round() / 1e7)
}

/// A sentence on how much of it was used; none if nothing was.
pub fn allowance_words(allowance: Allowance) -> Option<String> {
    let (missed, allowed) = (counted(allowance.missed, "run"), count(allowance.allowed));
    let only = if allowance.is_exceeded() { "only " } else { "" };
    (allowance.missed > 0)
        .then(|| format!("{missed} missed expectations; --allow-failures allows {only}{allowed}."))
}
