//! Other people's implementations behind the seam, each behind a feature of the build, and what they can
//! express of a scenario.
//!
//! **Third-party implementations stay behind the interface**, each with its own feature, so the default build
//! has none of them. One table says what a scenario may ask of each (`adapters/expressible`). It drives the
//! errors for unsupported switches, the switches that random runs leave out and report, and the table in
//! `docs/reference/features.md`. So no switch is silently replaced by another. A profile is refused if all
//! its runs ask for an unsupported switch. A hundred draws decide that, so no other code has to know what a
//! profile is about. Each implementation has its own numbers for kinds of messages, so that a number has one
//! name.

mod expressible;
mod handed_in;
mod knobs;
mod registry;

pub(crate) use expressible::restrict_at;
pub use expressible::{Place, Unexpressed, lacked, markdown, restrict, unexpressed};
pub use expressible::{REMOVAL_FROM_TWO, RESTARTS, STEPPING_DOWN, lacks};
pub use handed_in::{hand_in, handed_in};
pub use knobs::knobs;
pub use registry::{
    Guests, SharedSoftware, admit_go_package, admit_no_more_guests, admit_process, command_in, go_package_in,
    guest, invite, name_program, needs_command_line, program, usual,
};

use squall_core::plan::Implementation;
use squall_core::raft::RaftSoftware;
use squall_core::replica::Software;

/// The adapter for a library that scenarios know by name.
///
/// The crate `squall` registers one for each of its features, so a feature rebuilds no crate below it. It
/// does that at link time, because users of the library call no `main` of ours.
pub struct Adapter {
    /// The name in scenarios.
    pub implementation: Implementation,
    /// The library, behind the interface of all implementations.
    pub software: SharedSoftware,
}

inventory::collect!(Adapter);

/// The software of an implementation; none if this build has no adapter for it.
pub fn software(implementation: Implementation) -> Option<&'static dyn Software> {
    match implementation {
        Implementation::Squall => Some(&RaftSoftware),
        Implementation::RaftRs | Implementation::OmniPaxos => {
            let mut adapters = inventory::iter::<Adapter>.into_iter();
            Some(adapters.find(|adapter| adapter.implementation == implementation)?.software)
        }
        Implementation::Guest(guest) => {
            let own = handed_in(implementation).or_else(|| registry::software(guest.name).ok())?;
            Some(own)
        }
    }
}

/// The software that a plan asks for.
///
/// # Panics
/// If this build has no adapter for it; no scenario reads as such a plan.
pub fn of(implementation: Implementation) -> &'static dyn Software {
    software(implementation)
        .unwrap_or_else(|| panic!("this build has no adapter for `{}`", implementation.name()))
}

/// Why this program can't run an implementation, and what helps; none if it can.
pub fn missing(implementation: Implementation) -> Option<(String, String)> {
    if let Implementation::Guest(guest) = implementation
        && handed_in(implementation).is_none()
    {
        return registry::software(guest.name).err();
    }
    let feature = implementation.feature().filter(|_| software(implementation).is_none())?;
    let message = format!("this build has no adapter for `{}`", implementation.name());
    Some((message, format!("build with `--features {feature}`")))
}

/// Checks what software declares: the features that it lacks, and its knobs.
///
/// # Errors
/// The first mistake, and what helps.
pub fn check_declarations(software: &dyn Software) -> Result<(), (String, String)> {
    expressible::check_lacks(software).and_then(|()| knobs::check(software.knobs()))
}

/// The package that an implementation comes from, with its version.
pub const fn package(implementation: Implementation) -> &'static str {
    match implementation {
        Implementation::Squall => concat!("squall ", env!("CARGO_PKG_VERSION")),
        Implementation::RaftRs => "raft 0.7.0",
        Implementation::OmniPaxos => "omnipaxos 0.2.4",
        Implementation::Guest(guest) => guest.package,
    }
}

/// The name of a kind of message. No two implementations that come with Squall number theirs alike; guests
/// may, and are asked first.
pub fn kind_name(kind: u8) -> &'static str {
    let all = Implementation::ALL.into_iter().filter_map(software);
    let guests = registry::all().into_iter().map(|own| own.kind_name(kind));
    let mut names = guests.chain(all.map(|software| software.kind_name(kind)));
    names.find(|name| *name != "unknown").unwrap_or("unknown")
}
