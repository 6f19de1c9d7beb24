//! The implementations of Raft.

/// An implementation of Raft. Those of others need a build with their adapter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Implementation {
    /// Squall's own.
    #[default]
    Squall,
    /// The crate `raft`, of TiKV.
    RaftRs,
    /// The crate `omnipaxos`, a sequence consensus with ballots instead of terms.
    OmniPaxos,
    /// Software that does not come with Squall.
    Guest(&'static Guest),
}

/// Identifies software that does not come with Squall.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Guest {
    /// A module's file, or the name that the program has for it.
    pub name: &'static str,
    /// Its package with the version, and a module's hash; empty if unknown.
    pub package: &'static str,
    /// The program that runs it.
    pub program: &'static str,
}

impl Implementation {
    /// All that come with Squall.
    pub const ALL: [Self; 3] = [Self::Squall, Self::RaftRs, Self::OmniPaxos];

    /// Its name in command lines.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Squall => "Squall",
            Self::RaftRs => "RaftRs",
            Self::OmniPaxos => "OmniPaxos",
            Self::Guest(guest) => guest.name,
        }
    }

    /// Whether it does not come with Squall.
    pub const fn is_guest(self) -> bool {
        matches!(self, Self::Guest(_))
    }

    /// The program that runs it, for commands in reports.
    pub const fn program(self) -> &'static str {
        if let Self::Guest(guest) = self { guest.program } else { "squall" }
    }

    /// A guest's package. Its name alone says little, since a module can be built again.
    pub const fn guest_package(self) -> Option<&'static str> {
        match self {
            Self::Guest(guest) if !guest.package.is_empty() => Some(guest.package),
            _ => None,
        }
    }

    /// The version of all code in a run: that of Squall, and a guest's package. It fits into `found` of a
    /// scenario.
    pub fn version(self) -> String {
        let squall = env!("CARGO_PKG_VERSION");
        self.guest_package().map_or(squall.into(), |package| format!("{squall} with {package:.85}"))
    }

    /// Its name in scenarios, unless it is Squall's own.
    pub fn other(self) -> Option<&'static str> {
        (self != Self::Squall).then(|| self.name())
    }

    /// The feature of the build with its adapter; `None` for what needs none.
    pub const fn feature(self) -> Option<&'static str> {
        match self {
            Self::Squall | Self::Guest(_) => None,
            Self::RaftRs => Some("raft-rs"),
            Self::OmniPaxos => Some("omnipaxos"),
        }
    }
}
