//! A Raft on tokio as Squall's [`Software`].

use crate::message::{self, Header};
use crate::node::Node;
use crate::{log, suspects};
use squall_core::property::Property;
use squall_core::replica::{
    Boot, Class, EXTENSIONS, Effects, Flaw, Hidden, Replica, Rule, Silent, Software, Status, Unrecoverable,
};
use std::path::Path;
use std::sync::LazyLock;

/// What the bridge lacks besides the extensions of Raft. The last item applies only without a disk.
const LACKS: [(&str, &str); 5] = [
    ("rpc.breaker", "a Raft on tokio has its own transport"),
    ("rpc.send_queue", "a Raft on tokio has its own transport"),
    ("rpc.serial", "a Raft on tokio has its own transport"),
    ("logs", "a Raft on tokio may expect entries of its own in its log"),
    ("restarts", "it stores nothing; use `squall::tokio::disk`, and add `Bridge::with_disk`"),
];

/// What a Raft lacks that needs three voters.
const SMALL_CLUSTERS: [(&str, &str); 2] =
    [("voters: 1", "it needs three voters or more"), ("voters: 2", "it needs three voters or more")];

/// Your [`Node`] as software that Squall can run. Keep it in a `static`, and pass that to `Storm::over`.
pub struct Bridge<N: Node> {
    pub(crate) has_disk: bool,
    needs_three_voters: bool,
    pub(crate) vote_in: Option<VoteIn<N::Message>>,
}

/// Returns the term of the vote that a message grants.
pub(crate) type VoteIn<Message> = fn(&Message) -> Option<u64>;

impl<N: Node> Bridge<N> {
    /// Nodes that store nothing. They never restart, and the rules on logs and votes are not tested.
    #[expect(clippy::new_without_default, reason = "a static needs a const function")]
    pub const fn new() -> Self {
        Self { has_disk: false, needs_three_voters: false, vote_in: None }
    }

    /// Says that the nodes keep their term, vote and log on the [`disk`](crate::disk). This adds restarts,
    /// and the rules on logs and durability.
    #[must_use]
    pub const fn with_disk(self) -> Self {
        Self { has_disk: true, ..self }
    }

    /// Says that the Raft refuses to run with one or two voters, so that no run has so few.
    #[must_use]
    pub const fn with_three_voters_or_more(self) -> Self {
        Self { needs_three_voters: true, ..self }
    }

    /// Adds the rules on votes. If a message gives its receiver the sender's vote, `vote_in` returns the term
    /// of that vote. A pre-vote is none.
    #[must_use]
    pub const fn with_votes(self, vote_in: fn(&N::Message) -> Option<u64>) -> Self {
        Self { vote_in: Some(vote_in), ..self }
    }

    #[cfg(tokio_unstable)]
    fn start(&self, boot: Boot<'_>, out: &mut Effects) -> Box<dyn Replica> {
        Box::new(crate::process::Process::start(self, boot, out))
    }

    #[cfg(not(tokio_unstable))]
    fn start(&self, boot: Boot<'_>, _: &mut Effects) -> Box<dyn Replica> {
        let what = "it runs on a tokio that was built without `--cfg tokio_unstable`\n\
                    help: put these lines into .cargo/config.toml, or add the flag to RUSTFLAGS if that is set\n\
                    [build]\n\
                    rustflags = [\"--cfg\", \"tokio_unstable\"]";
        squall_core::replica::GivenUp::Unsupported(boot.id, what.into()).unwind()
    }
}

impl<N: Node> Software for Bridge<N> {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        // A Raft that has forgotten its votes is unsafe by design.
        Ok(if boot.recovered.genesis.is_none() { Box::new(Silent) } else { self.start(boot, out) })
    }

    fn classify(&self, _kind: u8, payload: &[u8]) -> Option<Class> {
        Header::read(payload).map(|(header, _)| header.class())
    }

    /// The term in a header is that of the sender's status, which need not be durable.
    fn binds(&self, _kind: u8) -> bool {
        false
    }

    fn examine(&self, _kind: u8, payload: &[u8], _status: &Status) -> Result<(), Flaw> {
        message::decode::<N::Message>(payload).map(drop).map_err(|_| Flaw::Undecodable)
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        message::kind_names::<N::Message>().get(usize::from(kind)).unwrap_or(&"unknown")
    }

    fn describe(&self, _kind: u8, payload: &[u8]) -> Option<String> {
        message::decode::<N::Message>(payload).ok().map(|(_, message)| format!("{message:?}"))
    }

    /// Tokio wakes to sort its timers, and for those that were postponed. Many Rafts also poll.
    fn wakes_early(&self) -> bool {
        true
    }

    fn advice_on_determinism(&self) -> Option<String> {
        // Cargo runs a test in the folder of its package.
        Some(suspects::advice(Path::new("src")))
    }

    fn hidden(&self) -> Hidden {
        let mut hidden = Hidden::default();
        (hidden.log, hidden.term_and_vote, hidden.steps) = (!self.has_disk, !self.has_disk, true);
        if self.vote_in.is_none() {
            hidden.set_aside(Property::OneVote);
            hidden.set_aside(Property::TermAndVote);
        }
        hidden
    }

    fn rules(&self) -> &[Rule] {
        if self.has_disk { log::RULES } else { &[] }
    }

    fn lacks(&self) -> &[(&'static str, &'static str)] {
        static ALL: LazyLock<Vec<(&str, &str)>> =
            LazyLock::new(|| [&SMALL_CLUSTERS, EXTENSIONS, &LACKS].concat());
        let first = if self.needs_three_voters { 0 } else { SMALL_CLUSTERS.len() };
        &ALL[first..ALL.len() - usize::from(self.has_disk)]
    }
}

#[cfg(all(test, not(tokio_unstable)))]
mod tests {
    use super::*;
    use squall_core::ids::{Index, NodeId};
    use squall_core::plan::plain::plain;
    use squall_core::replica::{GivenUp, Members, Recovered};
    use squall_core::rng::Stream;
    use squall_core::time::LocalTime;

    struct Idle;

    impl Node for Idle {
        type Message = ();

        async fn start(_: u64, _: Vec<u64>) -> Self {
            Self
        }

        async fn submit(&self, _: String) {}
    }

    #[test]
    fn a_build_without_the_flag_names_the_fix() {
        let boot = || {
            let boot = Boot {
                id: NodeId(1),
                options: &plain(1).cluster.raft,
                recovered: &Recovered { genesis: Some(Members::default()), ..Recovered::default() },
                commit: Index::ZERO,
                files: &[],
                stream: Stream::new(0, "replica", 1, 1),
                now: LocalTime::from_nanos(0),
                is_first: false,
                priority: 0,
                knobs: &[],
            };
            drop(Bridge::<Idle>::new().boot(boot, &mut Effects::default()));
        };
        let given_up = std::panic::catch_unwind(boot).expect_err("no run").downcast::<GivenUp>();
        let message = given_up.expect("no panic").to_string();
        assert!(message.ends_with("[build]\nrustflags = [\"--cfg\", \"tokio_unstable\"]"), "{message}");
    }
}
