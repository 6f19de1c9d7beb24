//! The quantities that a study measures.

use serde::{Deserialize, Serialize};
use squall_core::plan::Measure;

/// What kind of number a quantity is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// A time, in nanoseconds.
    Time,
    /// A whole number.
    Count,
    /// A share, in parts per billion.
    Share,
    /// Whether something happened: 1 if it did, else 0.
    YesNo,
}

impl Kind {
    /// The unit in CSV files.
    pub(super) const fn unit(self) -> &'static str {
        match self {
            Self::Time => "ns",
            Self::Count => "number",
            Self::Share | Self::YesNo => "0 to 1",
        }
    }
}

/// Something that a trial may show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Quantity {
    /// Its name.
    pub name: &'static str,
    /// What kind of number it is.
    pub kind: Kind,
    /// Its definition.
    pub meaning: &'static str,
}

const fn quantity(name: &'static str, kind: Kind, meaning: &'static str) -> Quantity {
    Quantity { name, kind, meaning }
}

/// The name of the whole time of an election, which is its first quantity.
pub(super) const TOTAL: &str = "total";

const TERMS: Quantity =
    quantity("terms", Kind::Count, "terms in which votes were asked for, up to the leader's");
const SPLIT_VOTES: Quantity = quantity("split votes", Kind::Count, "how many of these had no leader");
const FIRST_SPLIT: Quantity =
    quantity("first term split", Kind::YesNo, "whether the first of these had no leader");

/// Quantities of the first leader's election.
const FIRST_LEADER: &[Quantity] = &[
    quantity(TOTAL, Kind::Time, "from the beginning of the run until a node became leader"),
    quantity("detect", Kind::Time, "from the beginning of the run until a node asked for votes"),
    quantity("elect", Kind::Time, "from there until a node became leader"),
    TERMS,
    SPLIT_VOTES,
    FIRST_SPLIT,
];

/// Quantities of the election of the first leader that stays.
const STABLE_LEADER: &[Quantity] = &[
    quantity(TOTAL, Kind::Time, "from the beginning of the run until the node became leader that stayed"),
    quantity("detect", Kind::Time, "from the beginning of the run until a node asked for votes"),
    quantity("elect", Kind::Time, "from there until the node became leader that stayed"),
    TERMS,
    SPLIT_VOTES,
    FIRST_SPLIT,
    quantity("deposed", Kind::Count, "how many leaders before it did not stay"),
];

/// Quantities of an election after a fault.
const ELECTION: &[Quantity] = &[
    quantity(
        TOTAL,
        Kind::Time,
        "from the fault until every node that the new leader can reach has received a message from it",
    ),
    quantity("detect", Kind::Time, "from the fault until a node asked for votes"),
    quantity("elect", Kind::Time, "from there until that leader led"),
    quantity("announce", Kind::Time, "from there until all have heard"),
    TERMS,
    SPLIT_VOTES,
    FIRST_SPLIT,
];

/// Quantities of availability.
const AVAILABILITY: &[Quantity] = &[
    quantity("leader availability", Kind::Share, "share of the run with a leader that can reach a quorum"),
    quantity("client availability", Kind::Share, "share of client operations that completed"),
    quantity("longest without a leader", Kind::Time, "longest period without such a leader"),
    quantity("leader changes", Kind::Count, "how often another leader followed"),
];

/// The quantities of a measure. A trial without the first one is unfinished.
pub const fn quantities(measure: Measure) -> &'static [Quantity] {
    match measure {
        Measure::FirstLeader => FIRST_LEADER,
        Measure::StableLeader => STABLE_LEADER,
        Measure::Election { .. } => ELECTION,
        Measure::Availability => AVAILABILITY,
    }
}
