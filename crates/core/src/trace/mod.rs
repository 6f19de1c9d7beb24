//! The trace of a run: records with their causes, shown to an observer and folded into the digest.
//!
//! The trace keeps no records. Checkers, metrics and files observe them as they are made; the digest does not
//! depend on the observer. An observer can end the run ([`Observer::is_done`]), for example at the first
//! violation. The crate `squall-traces` writes traces to files.

mod act;
mod backlog;
mod body;
mod cause_chain;
pub mod digest;
mod encode;
mod excerpt;
mod focus;
mod hindrance;
mod note;
mod parts;
mod record;
#[expect(missing_docs, reason = "the names of its fields say enough")]
mod stimulus;
mod text;

pub use crate::action_kind::ActionKind;
pub use crate::action_kind::{DataLeft, Hindered};
pub use crate::ids::intern::kept;
pub use act::Act;
pub use backlog::Backlog;
pub use body::Body;
pub use cause_chain::{Causes, Story};
pub use digest::Digest;
pub use excerpt::{Excerpt, Stretch};
pub use focus::{Condition, Focus, Focused};
pub use hindrance::{Channel, Hindrance, Impact, Origin, Setting};
pub use note::Note;
pub use parts::{
    BreakerState, CorruptionKind, Denial, Disowned, FaultSource, Forgery, Forgone, Loss, MembersPart,
    Operation, Outcome, Rejection, StopReason,
};
pub use record::{CLIENT_REQUEST, FIRST_CLIENT_KIND, FORWARDED_REPLY, FORWARDED_REQUEST, Record};
pub use stimulus::{Purpose, Setback, Stimulus};

use crate::ids::{Address, NodeId, RecordId};
use crate::replica::{Effects, Software, Topic};
use crate::time::{Duration, Time};
use std::num::NonZeroU64;

/// Sees every record as it is made.
pub trait Observer {
    /// A run of this software begins. An observer that forwards records has to forward this too.
    fn begins(&mut self, _software: &dyn Software) {}

    /// Takes the next record.
    fn observe(&mut self, record: &Record);

    /// More or less work waits at a node or a client.
    #[inline(always)]
    fn backlog(&mut self, _time: Time, _backlog: Backlog) {}

    /// A defence of a node or a client has something to react to. An observer that forwards records to the
    /// judges has to forward this too, or they don't check the defences.
    #[inline(always)]
    fn stimulated(&mut self, _time: Time, _at: Address, _stimulus: &Stimulus<'_>) {}

    /// A replica has made a message. Its records follow; they have the [hash](digest::content) of this
    /// payload.
    #[inline(always)]
    fn payload(&mut self, _software: &dyn Software, _kind: u8, _payload: &[u8]) {}

    /// A fault or a setting has dropped or held up something. An observer that forwards records to the judges
    /// has to forward this too, or reports blame only the faults that stop a node or cut a link.
    fn hindered(&mut self, _hindrance: &Hindrance) {}

    /// A fault or a defence has done something on this link that has no record. An observer that forwards
    /// records to the judges has to forward this too, or reports call such a fault or defence idle.
    fn acted(&mut self, _act: Act, _from: Address, _to: Address) {}

    /// A replica has made a note. An observer that forwards records to the judges has to forward this too, or
    /// they miss the software's own rules.
    fn noted(&mut self, _note: &Note<'_>) {}

    /// Whether the run may end now.
    fn is_done(&self) -> bool {
        false
    }
}

/// Ignores all records.
impl Observer for () {
    fn observe(&mut self, _: &Record) {}
}

impl Observer for Vec<Record> {
    fn observe(&mut self, record: &Record) {
        self.push(*record);
    }
}

impl<O: Observer + ?Sized> Observer for &mut O {
    fn begins(&mut self, software: &dyn Software) {
        (**self).begins(software);
    }

    #[inline(always)]
    fn observe(&mut self, record: &Record) {
        (**self).observe(record);
    }

    #[inline(always)]
    fn backlog(&mut self, time: Time, backlog: Backlog) {
        (**self).backlog(time, backlog);
    }

    #[inline(always)]
    fn stimulated(&mut self, time: Time, at: Address, stimulus: &Stimulus<'_>) {
        (**self).stimulated(time, at, stimulus);
    }

    #[inline(always)]
    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        (**self).payload(software, kind, payload);
    }

    fn hindered(&mut self, hindrance: &Hindrance) {
        (**self).hindered(hindrance);
    }

    fn acted(&mut self, act: Act, from: Address, to: Address) {
        (**self).acted(act, from, to);
    }

    #[inline(always)]
    fn noted(&mut self, note: &Note<'_>) {
        (**self).noted(note);
    }

    #[inline(always)]
    fn is_done(&self) -> bool {
        (**self).is_done()
    }
}

/// Makes records: gives them ids and causes, folds them into the digest and shows them to the observer.
///
/// For speed, the few kinds of records that nearly every message causes are made *in place*: the code is
/// inlined, and only what concerns their kind is left. That works only if observers pass copies to functions
/// that are not inlined ([`Record::apart`]). All other records share one copy of the code.
pub struct Trace<O> {
    observer: O,
    digest: Digest,
    now: Time,
    next: NonZeroU64,
    current: Option<RecordId>,
    /// Copies of the latest records that were not made in place, if faults wait for such events.
    pub(crate) tap: Option<Vec<Body>>,
    /// The shortest delay that is a hindrance.
    pub(crate) notable: Duration,
    /// Whether records are folded into the digest.
    pub(crate) has_digest: bool,
}

impl<O> Trace<O> {
    /// A copy whose further records go to this observer.
    pub(crate) fn copy<P>(&self, observer: P) -> Trace<P> {
        let Self { digest, now, next, current, notable, has_digest, .. } = *self;
        Trace { observer, digest, now, next, current, tap: self.tap.clone(), notable, has_digest }
    }
}

impl<O: Observer> Trace<O> {
    /// An empty trace.
    pub fn new(observer: O) -> Self {
        Self {
            observer,
            digest: Digest::default(),
            now: Time::ZERO,
            next: NonZeroU64::MIN,
            current: None,
            tap: None,
            notable: Duration::from_nanos(u64::MAX),
            has_digest: true,
        }
    }

    /// Records an event at `time`. It becomes the cause of all effects until the next event.
    pub fn event(&mut self, time: Time, node: Address, cause: Option<RecordId>, body: Body) -> RecordId {
        self.now = time;
        let id = self.because(node, cause, body);
        self.current = Some(id);
        id
    }

    /// [`event`](Self::event), in place.
    #[inline(always)]
    pub(crate) fn event_in_place(
        &mut self,
        time: Time,
        node: Address,
        cause: Option<RecordId>,
        body: Body,
    ) -> RecordId {
        self.now = time;
        let id = self.push(node, cause, body);
        self.current = Some(id);
        id
    }

    /// Begins something from outside at `time`: effects have no cause until the next event.
    pub fn outside(&mut self, time: Time) {
        (self.now, self.current) = (time, None);
    }

    /// Continues with an earlier event, which is the cause of all effects until the next one.
    pub fn again(&mut self, time: Time, event: Option<RecordId>) {
        (self.now, self.current) = (time, event);
    }

    /// Records an effect of the current event.
    pub fn effect(&mut self, node: Address, body: Body) -> RecordId {
        self.because(node, self.current, body)
    }

    /// [`effect`](Self::effect), in place.
    #[inline(always)]
    pub(crate) fn effect_in_place(&mut self, node: Address, body: Body) -> RecordId {
        self.push(node, self.current, body)
    }

    /// Records an effect of another record than the current event.
    #[inline(never)]
    pub fn because(&mut self, node: Address, cause: Option<RecordId>, body: Body) -> RecordId {
        if let Some(tap) = &mut self.tap {
            tap.push(body);
        }
        self.push(node, cause, body)
    }

    /// [`because`](Self::because), in place.
    #[inline(always)]
    pub(crate) fn because_in_place(
        &mut self,
        node: Address,
        cause: Option<RecordId>,
        body: Body,
    ) -> RecordId {
        self.push(node, cause, body)
    }

    /// The observer.
    #[inline(always)]
    pub fn observer(&self) -> &O {
        &self.observer
    }

    /// Shows the observer a change of the work that waits.
    #[inline(always)]
    pub(crate) fn backlog(&mut self, time: Time, backlog: Backlog) {
        self.observer.backlog(time, backlog);
    }

    /// Shows the observer what a defence has to react to.
    #[inline(always)]
    pub(crate) fn stimulus(&mut self, time: Time, at: Address, stimulus: &Stimulus<'_>) {
        self.observer.stimulated(time, at, stimulus);
    }

    /// Shows the observer the payload of a replica's message.
    #[inline(always)]
    pub(crate) fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        self.observer.payload(software, kind, payload);
    }

    /// Shows the observer a hindrance. Without a record of its own it gets the current event.
    #[inline(never)]
    pub(crate) fn hinder(&mut self, hindrance: Hindrance) {
        self.observer.hindered(&Hindrance { record: hindrance.record.or(self.current), ..hindrance });
    }

    /// Shows the observer an act on a link.
    #[cold]
    #[inline(never)]
    pub(crate) fn act_on_link(&mut self, act: Act, from: Address, to: Address) {
        self.observer.acted(act, from, to);
    }

    /// Shows the observer an act at a node or a client.
    #[inline]
    pub(crate) fn act(&mut self, act: Act, at: impl Into<Address>) {
        let at = at.into();
        self.act_on_link(act, at, at);
    }

    /// Shows the observer the notes of a replica's step. One that broke off has acknowledged nothing.
    #[inline]
    pub(crate) fn notes(&mut self, node: NodeId, effects: &Effects, is_complete: bool) {
        for &(topic, text) in effects.notes() {
            if is_complete || !matches!(topic, Topic::Acknowledges { .. }) {
                self.note(node, topic, effects.get(text));
            }
        }
    }

    /// Shows the observer a note about the current step.
    #[inline]
    pub(crate) fn note(&mut self, node: NodeId, topic: Topic, text: &[u8]) {
        // An acknowledgement is judged once its message has a record.
        let event = self.current.filter(|_| !matches!(topic, Topic::Acknowledges { .. }));
        let record = event.unwrap_or_else(|| RecordId(NonZeroU64::new(self.len()).unwrap_or(self.next)));
        self.observer.noted(&Note { node, time: self.now, record, topic, text });
    }

    /// Ends the trace and returns the observer.
    pub fn into_observer(self) -> O {
        self.observer
    }

    /// The current event.
    pub fn current(&self) -> Option<RecordId> {
        self.current
    }

    /// Number of records.
    pub fn len(&self) -> u64 {
        self.next.get() - 1
    }

    /// Whether there are no records.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The digest of all records.
    pub fn digest(&self) -> Digest {
        self.digest
    }

    // A debug build would keep the code for all kinds of record in each copy.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn push(&mut self, node: Address, cause: Option<RecordId>, body: Body) -> RecordId {
        let id = RecordId(self.next);
        self.next = self.next.checked_add(1).expect("fewer than 2^64 records");
        let record = Record { id, cause, time: self.now, node, body };
        if self.has_digest {
            record.fold_into(&mut self.digest);
        }
        self.observer.observe(&record);
        id
    }
}
