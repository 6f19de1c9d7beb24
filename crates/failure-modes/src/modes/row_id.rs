//! The identifiers of a table's rows.

use super::list::{LEADER_CRASH, MODES, ROLLING_CATCH_UP};
use super::mode::{Description, Extent, Family, Mode};
use super::revision::Revision;
use serde::{Deserialize, Serialize};
use std::fmt;

/// Identifies a row. Files and flags have its name.
#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(into = "&str", try_from = "String")]
pub enum RowId {
    NoFault,
    Single(&'static Mode),
    /// Two faults, each of which the cluster survives alone.
    TwoFaults,
    /// The user's file with its own faults and expectations, as `squall run` has it.
    AsWritten,
}

impl RowId {
    /// The row of a plain failover.
    pub const LEADER_CRASH: Self = Self::Single(&LEADER_CRASH);

    /// The row that shows for how long a rolling restart has to wait for each member.
    pub const ROLLING_CATCH_UP: Self = Self::Single(&ROLLING_CATCH_UP);

    /// All rows that a table can have.
    pub fn all() -> impl Iterator<Item = Self> {
        MODES.iter().map(Self::Single).chain([Self::TwoFaults, Self::NoFault, Self::AsWritten])
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::all().find(|row| row.name() == name)
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::NoFault => "no-fault",
            Self::Single(mode) => mode.name,
            Self::TwoFaults => "two-faults",
            Self::AsWritten => "as-written",
        }
    }

    pub const fn description(self) -> Description {
        match self {
            Self::NoFault => Description {
                family: Family::NoFault,
                sentence: "Nothing fails. The failure modes are compared with this case.",
            },
            Self::Single(mode) => mode.description,
            Self::TwoFaults => Description {
                family: Family::Combinations,
                sentence: "Two faults that the cluster survives alone come together, or one after the other.",
            },
            Self::AsWritten => Description {
                family: Family::AsWritten,
                sentence: "Your file runs with its own faults and expectations, as in `squall run`.",
            },
        }
    }

    /// Whether no Raft could serve all its clients, so that it is judged on safety and recovery only.
    pub fn rules_out_service(self) -> bool {
        matches!(self, Self::Single(mode) if mode.has_reader() || mode.extent == Extent::AllNodes)
    }

    /// Whether its runs add a reader. Those operations count for whichever group of clients is listed first.
    pub const fn has_reader(self) -> bool {
        matches!(self, Self::Single(mode) if mode.has_reader())
    }

    /// Whether the goal limits its outages in full while its fault lasts.
    pub fn is_judged_during_fault(self) -> bool {
        !self.rules_out_service()
            && !matches!(self, Self::Single(mode) if mode.slows_all() || mode.extent == Extent::Overload)
    }

    /// Whether its fault takes a whole site away.
    pub const fn takes_site(self) -> bool {
        matches!(self, Self::Single(Mode { extent: Extent::Site | Extent::CriticalSite, .. }))
    }

    /// Whether a table of this revision has it wherever a current table does.
    pub fn has_same_needs_in(self, revision: Revision) -> bool {
        revision >= Revision::OPERATIONS || !matches!(self, Self::Single(Mode { extent: Extent::Disk, .. }))
    }

    /// Whether it has the same fault in two revisions.
    pub fn has_same_fault_in(self, one: Revision, other: Revision) -> bool {
        let Self::Single(mode) = self else { return true };
        mode.revisions.iter().all(|revised| (one < *revised) == (other < *revised))
    }

    /// Whether a table has this row only if the layout is weak.
    pub fn is_about_layout(self) -> bool {
        self.description().family == Family::Layout
    }
}

impl PartialEq for RowId {
    fn eq(&self, other: &Self) -> bool {
        self.name() == other.name()
    }
}

impl fmt::Display for RowId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl fmt::Debug for RowId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl From<RowId> for &str {
    fn from(row: RowId) -> Self {
        row.name()
    }
}

impl TryFrom<String> for RowId {
    type Error = String;

    fn try_from(name: String) -> Result<Self, String> {
        Self::named(&name).ok_or_else(|| format!("this version has no failure mode {name:?}"))
    }
}
