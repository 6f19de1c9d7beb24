//! A command as software for Squall.

use crate::child::{Child, shown};
use crate::memory::Memory;
use crate::message;
use crate::node::Node;
use crate::protocol::{Feature, Hello};
use crate::witness::Witness;
use squall_core::property::Property;
use squall_core::replica::{
    Boot, Class, Content, Effects, Flaw, Hidden, MEMBERSHIP_CHANGES, Replica, Silent, Software, Status,
    Unrecoverable,
};
use std::sync::{Arc, Mutex};
use std::thread::{self, ThreadId};
use std::time::Duration;

/// The switch of scenarios that each feature stands for, and why software lacks it.
const FEATURES: [(Feature, (&str, &str)); 4] = [
    (Feature::PreVote, ("pre_vote", "its list `has` lacks `pre_vote`")),
    (Feature::CheckQuorum, ("check_quorum", "its list `has` lacks `check_quorum`")),
    (Feature::ReadIndex, ("read: Index", "its list `has` lacks `read_index`")),
    (Feature::Snapshots, ("snapshot_every", "its list `has` lacks `snapshots`")),
];

/// The switches that no line of the protocol carries.
const NOT_CARRIED: [&str; 18] = [
    MEMBERSHIP_CHANGES,
    "Transfer",
    "announce_commits",
    "eager_votes: true",
    "follower_reads",
    "learners",
    "max_batch_bytes",
    "max_early_bytes",
    "max_inflight",
    "max_inflight_bytes",
    "max_uncommitted_bytes",
    "membership: Single",
    "membership_when_applied: true",
    "priorities",
    "read: Lease",
    "read: Local",
    "snapshot_chunk",
    "sticky: true",
];

/// Why no further run can be made with a program.
#[derive(Debug)]
#[non_exhaustive]
pub struct Trouble {
    /// What happened, for the user.
    pub message: String,
    /// Whether two children have answered differently. Otherwise one has failed.
    pub is_nondeterminism: bool,
}

/// Software whose nodes live in child processes.
pub struct Program {
    children: Arc<Children>,
    package: String,
    lacks: Vec<(&'static str, &'static str)>,
    hidden: Hidden,
}

/// A child that the nodes of a run share.
pub(crate) type Lent = Arc<Mutex<Child>>;

/// The processes of a program.
pub(crate) struct Children {
    command: String,
    patience: Duration,
    give_up: fn(Trouble) -> !,
    pub(crate) hello: Hello,
    /// Each with the thread that had it last. Children outlast threads, since their start is slow.
    all: Mutex<Vec<(ThreadId, Lent)>>,
    pub(crate) witness: Witness,
    pub(crate) memory: Memory,
}

impl Program {
    /// Starts a command of the shell, whose steps may each take as long as `patience`. `give_up` is called
    /// if a child fails later.
    ///
    /// # Errors
    /// Why the command is no such software, with its last output.
    pub fn start(command: &str, patience: Duration, give_up: fn(Trouble) -> !) -> Result<Self, String> {
        let (child, hello) = greeted(command, patience)?;

        let mut hidden = Hidden::default();
        for name in &hello.set_aside {
            let rule = Property::ALL.into_iter().find(|rule| rule.name() == name);
            hidden.set_aside(rule.ok_or_else(|| {
                let rules = Property::ALL.map(Property::name).join(", ");
                format!("it sets `{}` aside, but the rules are: {rules}", shown(name))
            })?);
        }

        // Reports and findings name the package, so they show that a rule was not judged.
        let mut package = format!("{:.60}", shown(&hello.package));
        if !hello.set_aside.is_empty() {
            package += &format!(", set aside: {}", hello.set_aside.join(", "));
        }

        let mut lacks =
            NOT_CARRIED.map(|switch| (switch, "the protocol for processes does not carry it")).to_vec();
        lacks.extend(
            FEATURES.iter().filter(|(feature, _)| !hello.has.contains(feature)).map(|(_, lack)| *lack),
        );

        let all = Mutex::new(vec![(thread::current().id(), Arc::new(Mutex::new(child)))]);
        let children = Children {
            command: command.into(),
            patience,
            give_up,
            hello,
            all,
            witness: Witness::default(),
            memory: Memory::default(),
        };
        Ok(Self { children: Arc::new(children), package, lacks, hidden })
    }

    /// A text that changes with each edit of the program, if it has reported one.
    pub fn build(&self) -> Option<&str> {
        self.children.hello.build.as_deref()
    }
}

/// Starts a child, and reads its first line.
fn greeted(command: &str, patience: Duration) -> Result<(Child, Hello), String> {
    let mut child =
        Child::start(command, patience).map_err(|error| format!("it can't be started: {error}"))?;
    match child.hello().and_then(|line| Hello::read(&line)) {
        Ok(hello) => Ok((child, hello)),
        Err(why) => Err(format!("{}\n{}", shown(&why), child.last_words())),
    }
}

impl Children {
    /// The child of this thread, or else one that hosts no node.
    pub(crate) fn lend(&self) -> Lent {
        let this = thread::current().id();
        let mut all = self.all.lock().expect("no holder panics");
        let own = all.iter().position(|(thread, _)| *thread == this);
        if let Some(place) = own.or_else(|| all.iter().position(|(_, child)| Arc::strong_count(child) == 1)) {
            all[place].0 = this;
            return Arc::clone(&all[place].1);
        }

        // Other threads go on while the child starts.
        drop(all);
        let child = Arc::new(Mutex::new(self.start_another()));
        self.all.lock().expect("no holder panics").push((this, Arc::clone(&child)));
        child
    }

    pub(crate) fn start_another(&self) -> Child {
        match greeted(&self.command, self.patience) {
            Ok((child, hello)) if hello == self.hello => child,
            Ok(_) => self.differ("a second process wrote another first line"),
            Err(why) => self.fail(&format!("to start a second time: {why}")),
        }
    }

    /// Gives up because a child has failed. `how` follows the words "the program failed".
    pub(crate) fn fail(&self, how: &str) -> ! {
        (self.give_up)(Trouble {
            message: format!("`{}` failed {how}", self.command),
            is_nondeterminism: false,
        })
    }

    /// Gives up because two children differ.
    pub(crate) fn differ(&self, how: &str) -> ! {
        let message = format!("`{}` is not deterministic: {how}", self.command);
        (self.give_up)(Trouble { message, is_nondeterminism: true })
    }
}

impl Software for Program {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        // A node whose disk is blank may have forgotten what it promised.
        let Some(members) = boot.recovered.genesis else { return Ok(Box::new(Silent)) };
        Ok(Box::new(Node::boot(&self.children, &boot, &members, out)))
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        message::classify(kind, payload)
    }

    fn content(&self, kind: u8, payload: &[u8]) -> Option<Content> {
        message::content(kind, payload)
    }

    fn binds(&self, kind: u8) -> bool {
        message::binds(kind)
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        message::name(kind)
    }

    /// A damaged message would test only the adapter's encoding, so none reaches the child.
    fn examine(&self, _: u8, _: &[u8], _: &Status) -> Result<(), Flaw> {
        Err(Flaw::Undecodable)
    }

    fn uses_connections(&self) -> bool {
        self.children.hello.connections
    }

    fn needs_effect_check(&self) -> bool {
        false
    }

    fn hidden(&self) -> Hidden {
        self.hidden
    }

    fn lacks(&self) -> &[(&'static str, &'static str)] {
        &self.lacks
    }

    fn package(&self) -> &str {
        &self.package
    }
}
