//! The inquiry into one outage, lag or slow period: which sources stood in the way at some moments, and which
//! of them are blamed.

use super::history::{History, Period, before};
use super::ledger::{Functions, Grip, Stretch, functions};
use super::ways::{Sources, Ways};
use super::{Share, Source};
use crate::report::{FaultSpan, Suspect};
use squall_core::collections::SharedSort;
use squall_core::ids::{Address, NodeId};
use squall_core::replica::Function;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Channel, FaultSource, Origin, Setting};
use std::cell::{Cell, OnceCell, RefCell};
use std::cmp::Reverse;

/// A source is blamed if it stood in the way for at least one part in this many of the time.
const LEAST_PART: usize = 4;

/// The calls of a leader to its followers, and their answers.
const REPLICATION: [Functions; 2] = [
    functions(&[
        Function::AppendEntries,
        Function::Heartbeat,
        Function::InstallSnapshot,
        Function::Contact,
        Function::ReadIndexReply,
    ]),
    functions(&[
        Function::AppendEntriesReply,
        Function::InstallSnapshotReply,
        Function::ContactReply,
        Function::ReadIndex,
    ]),
];

/// Number of hurdles from which those on links are looked up, instead of gone through.
const MANY: usize = 64;

/// Maximum number of stretches that are kept as evidence against one source.
const EVIDENCE: usize = 256;

/// A fault or storm, or a setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Key {
    Fault(FaultSource),
    Setting(Setting),
}

/// A stretch, and the source that answers for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Evidence {
    pub(super) stretch: Stretch,
    /// The stretch itself, or that of the fault which built this backlog up.
    pub(super) root: Stretch,
}

/// The same before it has stood in any way.
#[derive(Clone, Copy, Debug)]
pub(super) struct Clue<'a> {
    pub(super) stretch: &'a Stretch,
    pub(super) root: &'a Stretch,
}

impl<'a> Clue<'a> {
    /// A stretch that answers for itself.
    pub(super) const fn own(stretch: &'a Stretch) -> Self {
        Self { stretch, root: stretch }
    }

    /// Whether it is in force at this time. A drop is for `lingering` longer.
    pub(super) fn is_in_force(&self, at: Time, lingering: Duration) -> bool {
        let since = if self.stretch.grip == Grip::Drops { before(at, lingering) } else { at };
        self.stretch.from <= at && since < self.stretch.to
    }
}

/// Numbers the sources of one inquiry, and keeps the evidence against each.
pub(super) struct Inquiry<'a> {
    pub(super) history: &'a History<'a>,
    sources: RefCell<Vec<(Key, Vec<Evidence>)>>,
}

/// A stretch that is in force at some moment.
struct Hurdle<'a> {
    clue: Clue<'a>,
    /// Its source, once it has stood in a way.
    source: Cell<Sources>,
}

/// What stands in the way at one moment.
pub(super) struct Moment<'a> {
    pub(super) inquiry: &'a Inquiry<'a>,
    pub(super) at: Time,
    hurdles: Vec<Hurdle<'a>>,
    /// The hurdles on links if they are many, in the order of their links. They are not among the others
    /// then.
    links: Vec<Hurdle<'a>>,
    /// The clues of the whole period.
    near: &'a [Clue<'a>],
    /// One hurdle for each active fault that delays or drops much, whether or not it does so now.
    latent: OnceCell<Vec<Hurdle<'a>>>,
    /// Delays shorter than this don't count.
    pub(super) patience: Cell<Duration>,
    /// Whether everything counts that may hinder: any kind of message, any delay, wrong clocks, damaged logs.
    pub(super) is_lenient: bool,
}

impl<'a> Inquiry<'a> {
    pub(super) fn new(history: &'a History<'a>) -> Self {
        Self { history, sources: RefCell::default() }
    }

    /// The source that answers for this evidence, which is kept. Sources beyond the 64th are left out.
    pub(super) fn admit(&self, evidence: Evidence) -> Sources {
        let key = match evidence.root.by {
            Origin::Setting(setting) => Key::Setting(setting),
            by => match self.history.fault(by) {
                Some(fault) => Key::Fault(fault.source),
                None => return 0,
            },
        };
        let mut sources = self.sources.borrow_mut();
        let place = sources.iter().position(|it| it.0 == key).unwrap_or(sources.len());
        if place == Sources::BITS as usize {
            return 0;
        } else if place == sources.len() {
            sources.push((key, Vec::new()));
        }
        if sources[place].1.len() < EVIDENCE && !sources[place].1.contains(&evidence) {
            sources[place].1.push(evidence);
        }
        1 << place
    }

    /// The source of a stretch that answers for itself.
    pub(super) fn admit_own(&self, stretch: &Stretch) -> Sources {
        self.admit(Evidence { stretch: *stretch, root: *stretch })
    }

    /// The state at this time. `near` has at least all clues in force then.
    pub(super) fn moment(&'a self, at: Time, near: &'a [Clue<'a>], is_lenient: bool) -> Moment<'a> {
        let follow =
            |it: &Clue<'a>| Clue { root: self.history.behind(it.root, at).unwrap_or(it.root), ..*it };
        // After a message is dropped, software may wait for long before it tries again.
        let lingering = if is_lenient { self.history.timeouts().1 } else { Duration::ZERO };
        let hurdles = near.iter().filter(|it| it.is_in_force(at, lingering)).map(follow);
        let mut hurdles: Vec<Hurdle> = hurdles.map(|clue| Hurdle { clue, source: Cell::new(0) }).collect();
        let mut links = Vec::new();
        if hurdles.len() > MANY {
            let is_on_link = |it: &mut Hurdle| {
                matches!(it.clue.stretch.channel, Channel::Link(..)) && !is_wait(it.clue.stretch)
            };
            links.extend(hurdles.extract_if(.., is_on_link));
            links.sort_unstable_by_key(|it| it.clue.stretch.channel);
        }
        Moment {
            inquiry: self,
            at,
            hurdles,
            links,
            near,
            latent: OnceCell::new(),
            patience: Cell::default(),
            is_lenient,
        }
    }

    /// The clues of all stretches that touch this period.
    pub(super) fn near(&self, period: Period) -> Vec<Clue<'a>> {
        self.history.during(period).map(Clue::own).collect()
    }

    /// The fewest sources that stand in each of the ways, those that do so longest first. A way has to be
    /// there in a quarter of the `samples`, or in one of the `triggers`.
    pub(super) fn choose(&self, triggers: &[Ways], samples: &[&Ways]) -> Sources {
        let sources = self.sources.borrow();
        let mut chosen = 0;
        loop {
            let mut gains = [0; Sources::BITS as usize];
            let weighted =
                triggers.iter().map(|it| (it, samples.len().max(1))).chain(samples.iter().map(|it| (*it, 1)));
            for (ways, weight) in weighted {
                bits(ways.without(chosen)).for_each(|place| gains[place] += weight);
            }
            let rank = |place: &usize| {
                let (key, evidence) = &sources[*place];
                let grip = evidence.iter().map(|it| it.stretch.grip.min(it.root.grip.max(Grip::Drops))).max();
                // Of two that stand in the same way, blame a fault rather than a setting, the stronger one,
                // and the first.
                let weight = match (key, grip) {
                    (Key::Setting(_), _) => 2,
                    (_, Some(Grip::Blocks)) => 4,
                    _ => 3,
                };
                let longest = evidence.iter().map(|it| it.stretch.longest).max();
                (gains[*place] * weight, longest, Reverse(evidence.iter().map(|it| it.root.from).min()))
            };
            let weighty =
                (0..sources.len()).filter(|place| gains[*place] * LEAST_PART >= samples.len().max(1));
            let Some(place) = weighty.max_by_key(rank) else { return chosen };
            chosen |= 1 << place;
        }
    }

    /// The restarts that made the damage of these sources count.
    pub(super) fn restarts(&self, chosen: Sources) -> Sources {
        let is_chosen = |by: Origin| {
            let sources = self.sources.borrow();
            bits(chosen).any(|place| {
                sources[place]
                    .1
                    .iter()
                    .any(|it| it.root.by == by && matches!(it.root.channel, Channel::Process(_)))
            })
        };
        let restarts = self.history.ledger.restarts.iter().filter(|(by, _)| is_chosen(*by));
        restarts.fold(0, |all, (_, restart)| all | self.admit_own(restart))
    }

    /// The faults behind these sources.
    pub(super) fn faults(&self, chosen: Sources) -> Vec<&'a FaultSpan> {
        let sources = self.sources.borrow();
        bits(chosen)
            .flat_map(|place| &sources[place].1)
            .filter_map(|it| self.history.fault(it.root.by))
            .collect()
    }

    /// The shares of these sources in a period of this length, the greatest first. Of equal ones the latest
    /// is first: it tipped the balance.
    pub(super) fn shares(
        &self,
        chosen: Sources,
        triggers: &[Ways],
        samples: &[&Ways],
        length: Duration,
    ) -> Vec<Share> {
        let sources = self.sources.borrow();
        let share = |place: usize| {
            let (key, evidence) = &sources[place];
            let stands = |ways: &Ways| ways.without(0) >> place & 1 == 1;
            let count = samples.iter().filter(|ways| stands(ways)).count() as u128;
            let time = u128::from(length.nanos()) * count / samples.len().max(1) as u128;
            let first = evidence.iter().min_by_key(|it| it.root.by)?;
            let source = match key {
                Key::Setting(setting) => Source::Setting(*setting),
                Key::Fault(_) => Source::Fault(Suspect::since(self.history.fault(first.root.by)?)?),
            };
            Some(Share {
                source,
                time: Duration::from_nanos(time as u64),
                is_trigger: triggers.iter().any(stands),
                record: first.root.record,
                evidence: evidence.clone(),
            })
        };
        let mut shares: Vec<Share> = bits(chosen).filter_map(share).collect();
        shares
            .sort_shared_by_key(|it| Reverse((it.fault().is_some(), it.time, it.fault().map(|it| it.from))));
        shares
    }
}

/// Whether a stretch is the wait of a client, which hinders no message.
fn is_wait(stretch: &Stretch) -> bool {
    stretch.by == Origin::Setting(Setting::ClientWait)
}

/// The places of these sources.
fn bits(mut sources: Sources) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let place = (sources != 0).then(|| sources.trailing_zeros() as usize);
        sources &= sources.wrapping_sub(1);
        place
    })
}

impl<'a> Moment<'a> {
    /// The sources of the stretches at nodes that meet a condition, and that hinder enough.
    pub(super) fn sources(&self, concerns: impl Fn(&Stretch) -> bool) -> Sources {
        self.sources_of(&self.hurdles, &concerns)
    }

    /// The same with the stretches on the links between these two.
    pub(super) fn sources_between(
        &self,
        one: Address,
        other: Address,
        concerns: impl Fn(&Stretch) -> bool,
    ) -> Sources {
        self.between(one, other).into_iter().fold(0, |all, hurdles| all | self.sources_of(hurdles, &concerns))
    }

    /// Lists that have the hurdles at nodes, and those on the links between these two.
    fn between(&self, one: Address, other: Address) -> [&[Hurdle<'a>]; 3] {
        let on = |link: Channel| {
            let rest = &self.links[self.links.partition_point(|it| it.clue.stretch.channel < link)..];
            &rest[..rest.iter().take_while(|it| it.clue.stretch.channel == link).count()]
        };
        match self.links.is_empty() {
            true => [&self.hurdles, &[], &[]],
            false => [&self.hurdles, on(Channel::Link(one, other)), on(Channel::Link(other, one))],
        }
    }

    fn sources_of(&self, hurdles: &[Hurdle], concerns: &impl Fn(&Stretch) -> bool) -> Sources {
        let counts = |stretch: &Stretch| match stretch.grip {
            Grip::Changes => self.is_lenient && !matches!(stretch.channel, Channel::Inbox(_)),
            Grip::Delays => self.is_lenient || stretch.longest >= self.patience.get(),
            Grip::Drops | Grip::Blocks => true,
        };
        let standing = hurdles.iter().filter(|it| concerns(it.clue.stretch) && counts(it.clue.stretch));
        standing.fold(0, |all, it| all | self.source(it))
    }

    /// Whether a stretch at a node or between these two meets a condition. This makes it no evidence.
    pub(super) fn any_between(&self, one: Address, other: Address, meets: impl Fn(&Stretch) -> bool) -> bool {
        self.between(one, other).into_iter().flatten().any(|it| meets(it.clue.stretch))
    }

    /// The waits of clients for answers that don't come.
    pub(super) fn waits(&self) -> impl Iterator<Item = &Stretch> {
        self.hurdles.iter().map(|it| it.clue.stretch).filter(|it| is_wait(it))
    }

    /// Whether a stretch keeps a message with one of these functions from being handled by its receiver.
    pub(super) fn is_on_way(
        &self,
        stretch: &Stretch,
        from: Address,
        to: Address,
        functions: Functions,
    ) -> bool {
        let related =
            REPLICATION.into_iter().find(|all| self.is_lenient && all & functions != 0).unwrap_or(functions);
        let concerns = stretch.functions & related != 0;
        match stretch.channel {
            Channel::Link(..) if is_wait(stretch) => false,
            Channel::Link(one, other) => (one, other) == (from, to) && concerns,
            Channel::Inbox(node) => to == node.into() && concerns,
            _ => to.as_node().is_some_and(|node| self.inquiry.history.stops(stretch, node)),
        }
    }

    /// What keeps a call from reaching its receiver, or the answer from coming back.
    pub(super) fn round_trip(
        &self,
        from: Address,
        to: Address,
        (call, answer): (Functions, Functions),
    ) -> Sources {
        self.sources_between(from, to, |it| {
            self.is_on_way(it, from, to, call) || self.is_on_way(it, to, from, answer)
        })
    }

    /// These sources between two nodes, and unless there are none, those that would hinder a message which
    /// got past them.
    pub(super) fn and_latent(&self, sources: Sources, ends: (NodeId, NodeId)) -> Sources {
        if sources == 0 {
            return 0;
        }
        let history = self.inquiry.history;
        let latent = self.latent.get_or_init(|| {
            let mut all: Vec<Hurdle> = Vec::new();
            for clue in self.near.iter().filter(|it| matches!(it.stretch.grip, Grip::Drops | Grip::Delays)) {
                if all.iter().all(|it| it.clue.stretch.by != clue.stretch.by)
                    && history.is_severe(clue.stretch, self.at)
                {
                    all.push(Hurdle { clue: *clue, source: Cell::new(0) });
                }
            }
            all
        });
        let between = latent.iter().filter(|it| history.lies_between(it.clue.stretch, ends));
        between.fold(sources, |all, it| all | self.source(it))
    }

    fn source(&self, hurdle: &Hurdle) -> Sources {
        if hurdle.source.get() == 0 {
            hurdle
                .source
                .set(self.inquiry.admit(Evidence { stretch: *hurdle.clue.stretch, root: *hurdle.clue.root }));
        }
        hurdle.source.get()
    }

    /// What keeps the process of a node from working.
    pub(super) fn process(&self, node: NodeId) -> Sources {
        self.sources(|it| self.inquiry.history.stops(it, node))
    }

    /// Those of the sources found so far that let nothing pass.
    pub(super) fn certain(&self) -> Sources {
        let blocking =
            self.hurdles.iter().chain(&self.links).filter(|it| it.clue.stretch.grip == Grip::Blocks);
        blocking.fold(0, |all, it| all | it.source.get())
    }

    /// What hinders one channel.
    pub(super) fn on(&self, channel: Channel) -> Sources {
        self.sources(|it| it.channel == channel)
    }
}
