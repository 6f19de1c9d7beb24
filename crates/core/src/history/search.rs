//! A search for an order of the operations on a key. It goes through the history once, from return to return,
//! and keeps the possible orders of the operations before: its *pasts*.
//!
//! This is just-in-time linearization (Lowe, 2017): an operation is put in order only when it returns, unless
//! another one needs it earlier. Three ideas keep the pasts few:
//!
//! - **The seam.** Just before the last plain write of a past, any operation that had begun by then fits in
//!   unnoticed, because the write hides its effect. So no order is tried among writes whose values nobody
//!   finds.
//! - **Open operations are counted.** Those that do the same differ only in when they began.
//! - **A past is dropped if another one can do all that it can.**
//!
//! A history that has an order mostly shows it with few pasts at a time. So the first attempt keeps few. A
//! further attempt keeps more, but only if all pasts failed and some had been dropped for lack of room.

use super::contradiction::find_contradiction;
use super::problem::{Act, Event, Pending, Problem};
use super::{Judgement, Operation, State};
use std::cmp::Reverse;

/// The number of pasts that the first attempt keeps, and the factor for each further one.
const FIRST_WIDTH: usize = 8;
const WIDER: usize = 16;

/// Comparing a past with this many others counts as one step.
const COMPARISONS_PER_STEP: usize = 8;

/// The result of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Found {
    /// There is an order if the key initially held this.
    Order(State),
    /// There is none: the operation that returns at this position fits nowhere.
    NoOrder(u64),
    /// The steps ran out.
    Undecided,
}

/// Looks for an order of these operations on a key that initially holds `state`, in at most `budget` steps.
pub fn search(operations: &[Operation], state: State, mut budget: u64) -> Judgement {
    match within(operations, &[state], &mut budget) {
        Found::Order(_) => Judgement::Linearizable,
        Found::NoOrder(_) => Judgement::NotLinearizable,
        Found::Undecided => Judgement::Undecided,
    }
}

/// The same for a key that initially holds one of `states`. Subtracts the steps that it takes from `left`.
pub(super) fn within(operations: &[Operation], states: &[State], left: &mut u64) -> Found {
    if let Some(contradiction) = find_contradiction(operations, states) {
        return Found::NoOrder(contradiction.until(operations));
    }

    // An attempt that fails proves nothing if it has dropped pasts, so a wider one follows.
    let problem = Problem::new(operations);
    let mut width = FIRST_WIDTH;
    loop {
        let mut attempt = Attempt::new(&problem, width, *left);
        let found = attempt.run(states);
        *left = attempt.left;
        match found {
            Some(Found::NoOrder(_)) if attempt.has_dropped => width *= WIDER,
            Some(found) => return found,
            None => return Found::Undecided,
        }
    }
}

/// A set of places of pending operations.
#[derive(Clone, Debug, Default)]
struct Places(Vec<u64>);

impl Places {
    fn has(&self, place: usize) -> bool {
        self.0.get(place / 64).is_some_and(|word| word >> (place % 64) & 1 == 1)
    }

    fn put(&mut self, place: usize) {
        if self.0.len() <= place / 64 {
            self.0.resize(place / 64 + 1, 0);
        }
        self.0[place / 64] |= 1 << (place % 64);
    }

    fn take(&mut self, place: usize) {
        if let Some(word) = self.0.get_mut(place / 64) {
            *word &= !(1 << (place % 64));
        }
    }

    fn word(&self, at: usize) -> u64 {
        self.0.get(at).copied().unwrap_or(0)
    }

    /// The places that are in `self` and not in `there`.
    fn without<'a>(&'a self, there: &'a Self) -> impl Iterator<Item = usize> + 'a {
        self.0.iter().enumerate().flat_map(|(at, word)| {
            let mut left = word & !there.word(at);
            std::iter::from_fn(move || {
                if left == 0 {
                    return None;
                }
                // Yield the lowest bit, and clear it.
                let bit = left.trailing_zeros() as usize;
                left &= left - 1;
                Some(64 * at + bit)
            })
        })
    }
}

/// How many open operations of a kind a past has used, of those that had begun before its seam and of later
/// ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Used {
    kind: u32,
    early: u32,
    late: u32,
}

impl Used {
    fn total(self) -> u32 {
        self.early + self.late
    }
}

/// How many open operations of a kind a past can still use, divided as in [`Used`].
#[derive(Clone, Copy)]
struct Unused {
    early: u32,
    late: u32,
}

impl Unused {
    fn any(self) -> bool {
        self.early > 0 || self.late > 0
    }
}

/// Whether a comparison of pasts includes what the key holds after them.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FinalState {
    Matters,
    /// A write follows, which hides the state.
    Ignored,
}

/// A possible order of the operations up to here.
#[derive(Clone, Debug)]
struct Past {
    /// What the key holds after them.
    state: u32,
    /// When the last plain write took effect. Operations that had begun by then may still be put before it.
    seam: u64,
    /// The pending operations that have taken effect.
    taken: Places,
    /// The open operations that have taken effect, by kind.
    used: Vec<Used>,
    /// The index of the initial state.
    start: u32,
}

impl Past {
    /// The position of this kind in `used`, or where it belongs.
    fn find(&self, kind: u32) -> Result<usize, usize> {
        self.used.binary_search_by_key(&kind, |used| used.kind)
    }

    fn used_of(&self, kind: u32) -> Used {
        self.find(kind).map_or(Used { kind, early: 0, late: 0 }, |at| self.used[at])
    }
}

/// An operation that can write what others need.
#[derive(Clone, Copy, Debug)]
enum Source {
    Pending(usize),
    Open(u32),
}

/// One pass through a history. A method that takes steps returns `None` once they run out.
struct Attempt<'a> {
    problem: &'a Problem,
    /// Maximum number of pasts to keep.
    width: usize,
    /// Number of steps left.
    left: u64,
    /// Whether a past was dropped for lack of room.
    has_dropped: bool,
    /// The operations that have begun and not returned, by place.
    pending: Vec<Option<Pending>>,
    /// The places of those that write in any case, of those that require a state and write, and of those that
    /// change nothing.
    writes: Places,
    swaps: Places,
    finds: Places,
    /// The number of later operations that need each state.
    wanted: Vec<u32>,
    /// The number of open operations of each kind that all pasts have used.
    spent: Vec<u32>,
}

impl<'a> Attempt<'a> {
    fn new(problem: &'a Problem, width: usize, left: u64) -> Self {
        Self {
            problem,
            width,
            left,
            has_dropped: false,
            pending: Vec::new(),
            writes: Places::default(),
            swaps: Places::default(),
            finds: Places::default(),
            wanted: problem.wanted.clone(),
            spent: vec![0; problem.kinds.len()],
        }
    }

    /// `None` if the steps run out.
    fn run(&mut self, states: &[State]) -> Option<Found> {
        // Initial states that no operation can tell apart share a past.
        let mut pasts: Vec<Past> = Vec::new();
        for (start, state) in (0..).zip(states) {
            let state = self.live(self.problem.id(*state));
            if pasts.iter().all(|past| past.state != state) {
                pasts.push(Past { state, seam: 0, taken: Places::default(), used: Vec::new(), start });
            }
        }

        let mut places = vec![0; self.problem.operations.len()];
        for event in &self.problem.events {
            self.step(pasts.len())?;
            match *event {
                Event::Invoke(number) => places[number as usize] = self.invoke(number, &mut pasts),
                Event::Return(number) => {
                    let place = places[number as usize];
                    let now = self.problem.operations[number as usize].returned;
                    pasts = self.returned(place, now, pasts)?;
                    if pasts.is_empty() {
                        return Some(Found::NoOrder(now));
                    }
                }
            }
        }

        // Each past that is left is an order of the whole history.
        let start = pasts.first().map_or(0, |past| past.start);
        Some(Found::Order(states.get(start as usize).copied().unwrap_or_default()))
    }

    /// Takes this many steps. `None` if not that many are left.
    fn step(&mut self, many: usize) -> Option<()> {
        let left = self.left.checked_sub(many as u64);
        self.left = left.unwrap_or(0);
        left.map(|_| ())
    }

    /// The state itself if a later operation needs it. All others count as one.
    fn live(&self, state: u32) -> u32 {
        if self.wanted[state as usize] > 0 { state } else { Problem::OTHER }
    }

    /// Makes an operation pending. Returns its place.
    fn invoke(&mut self, number: u32, pasts: &mut [Past]) -> usize {
        let operation = self.problem.operations[number as usize];

        // Places are reused, so that sets of them stay small.
        let place = self.pending.iter().position(Option::is_none).unwrap_or(self.pending.len());
        if place == self.pending.len() {
            self.pending.push(None);
        }
        self.pending[place] = Some(operation);
        match operation.act {
            Act::Write(_) => self.writes.put(place),
            Act::Swap(..) => self.swaps.put(place),
            Act::Find(_) | Act::Miss(_) | Act::Never => self.finds.put(place),
        }

        // An operation that changes nothing loses nothing by taking effect as soon as it can.
        for past in pasts.iter_mut().filter(|past| operation.act.is_met_by(past.state)) {
            past.taken.put(place);
        }
        place
    }

    /// The pasts that are possible after an operation has returned.
    fn returned(&mut self, place: usize, now: u64, pasts: Vec<Past>) -> Option<Vec<Past>> {
        // The operation has to take effect now in each past in which it has not yet.
        let (mut after, waiting): (Vec<Past>, Vec<Past>) =
            pasts.into_iter().partition(|past| past.taken.has(place));
        for past in waiting {
            self.put(place, now, past, &mut after)?;
        }

        // Forget the operation. Pasts that only it could tell apart then merge.
        let needed = self.pending[place].take().and_then(|operation| operation.act.needs());
        for places in [&mut self.writes, &mut self.swaps, &mut self.finds] {
            places.take(place);
        }
        if let Some(state) = needed {
            self.wanted[state as usize] -= 1;
        }
        for past in &mut after {
            past.taken.take(place);
            past.state = self.live(past.state);
        }

        let mut after = self.distinct(after, FinalState::Matters)?;
        self.spend_common(&mut after);
        Some(after)
    }

    /// Adds all ways in which this pending operation may take effect at the latest now.
    fn put(&mut self, place: usize, now: u64, past: Past, after: &mut Vec<Past>) -> Option<()> {
        let Some(operation) = self.pending[place] else { return Some(()) };
        let fits_before_seam = operation.invoked < past.seam;

        // A plain write takes effect now, or else just before the last one.
        if let Act::Write(state) = operation.act {
            for end in self.ends(past.clone(), now)? {
                after.push(self.write(end, state, now));
            }
            if fits_before_seam {
                let written = self.enter(past.clone(), state, past.seam);
                self.close_seam(written, &past, after)?;
            }
            return Some(());
        }

        // Any other operation depends on a write: the last one, a new one, or one just before the last.
        after.extend(self.reach(past.clone(), now, place)?);
        self.put_after_new_write(place, operation.act, now, &past, after)?;
        if fits_before_seam {
            self.put_before_seam(place, operation.act, &past, after)?;
        }
        Some(())
    }

    /// Adds the ways in which the operation at `place` follows another write that takes effect now.
    fn put_after_new_write(
        &mut self,
        place: usize,
        act: Act,
        now: u64,
        past: &Past,
        after: &mut Vec<Past>,
    ) -> Option<()> {
        let sources = self.sources(act, past, now)?;
        if sources.is_empty() {
            return Some(());
        }

        for end in self.ends(past.clone(), now)? {
            for (source, state) in &sources {
                let written = self.write(end.clone(), *state, now);
                let Some(written) = self.using(written, *source, now) else { continue };
                after.extend(self.reach(written, now, place)?);
            }
        }
        Some(())
    }

    /// Adds the ways in which the operation at `place` follows another write, both just before the seam.
    fn put_before_seam(&mut self, place: usize, act: Act, past: &Past, after: &mut Vec<Past>) -> Option<()> {
        for (source, state) in self.sources(act, past, past.seam)? {
            let Some(written) = self.using(past.clone(), source, past.seam) else { continue };
            let written = self.enter(written, state, past.seam);
            for reached in self.reach(written, past.seam, place)? {
                self.close_seam(reached, past, after)?;
            }
        }
        Some(())
    }

    /// Adds the ways to finish `extended`, which is `original` with more operations before its seam. The
    /// write at the seam hides their effect, so the key holds the original state again.
    fn close_seam(&mut self, extended: Past, original: &Past, after: &mut Vec<Past>) -> Option<()> {
        for end in self.ends(extended, original.seam)? {
            after.push(Past { state: original.state, ..end });
        }
        Some(())
    }

    /// The past in which the key now holds this state. Operations that began before `until` and only find
    /// this state take effect.
    fn enter(&self, mut past: Past, state: u32, until: u64) -> Past {
        past.state = self.live(state);

        let is_met = |find: &Pending| find.invoked < until && find.act.is_met_by(past.state);
        let waiting = self.finds.without(&past.taken);
        let met: Vec<usize> =
            waiting.filter(|place| self.pending[*place].as_ref().is_some_and(is_met)).collect();
        for place in met {
            past.taken.put(place);
        }
        past
    }

    /// The past after a plain write that takes effect now.
    fn write(&self, mut past: Past, state: u32, now: u64) -> Past {
        // The seam moves here, so every open operation that was used began before it.
        past.seam = now;
        for used in &mut past.used {
            used.early = used.total();
            used.late = 0;
        }
        self.enter(past, state, now)
    }

    /// The past after using this write; `None` if no operation of its kind is left.
    fn using(&self, mut past: Past, source: Source, until: u64) -> Option<Past> {
        match source {
            Source::Pending(place) => past.taken.put(place),
            Source::Open(kind) => {
                let Unused { early, late } = self.unused(&past, kind, until);
                let at = past.find(kind).unwrap_or_else(|at| {
                    past.used.insert(at, Used { kind, early: 0, late: 0 });
                    at
                });

                // Late ones are used first, since only early ones also fit before the seam.
                if late > 0 {
                    past.used[at].late += 1;
                } else if early > 0 {
                    past.used[at].early += 1;
                } else {
                    return None;
                }
            }
        }
        Some(past)
    }

    /// How many open operations of a kind a past has not used: of those that began before its seam, and of
    /// those that began later but before `until`.
    fn unused(&self, past: &Past, kind: u32, until: u64) -> Unused {
        let begun = &self.problem.kinds[kind as usize].begun;
        let before = |position: u64| begun.partition_point(|at| *at < position) as u32;
        let early = before(past.seam);
        let late = before(until.max(past.seam)) - early;

        let used = past.used_of(kind);
        Unused { early: early - self.spent[kind as usize] - used.early, late: late.saturating_sub(used.late) }
    }

    /// The pasts that follow from this one by operations that replace the current state, up to where the
    /// operation at `place` takes effect.
    fn reach(&mut self, past: Past, until: u64, place: usize) -> Option<Vec<Past>> {
        if past.taken.has(place) {
            return Some(vec![past]);
        }
        self.follow(past, until, Some(place))
    }

    /// This past and those that follow from it by operations that replace the current state, without those
    /// that bring nothing. The state at the end does not matter.
    fn ends(&mut self, past: Past, until: u64) -> Option<Vec<Past>> {
        let all = self.follow(past, until, None)?;
        if all.len() == 1 { Some(all) } else { self.distinct(all, FinalState::Ignored) }
    }

    /// A breadth-first search from a past, along the swaps that began before `until`. Returns the pasts in
    /// which the operation at `place` takes effect, or all that it visits if there is no `place`.
    fn follow(&mut self, past: Past, until: u64, place: Option<usize>) -> Option<Vec<Past>> {
        let mut reached: Vec<Past> = Vec::new();
        let mut all = vec![past];
        let mut next = 0;
        while next < all.len() {
            for (source, state) in self.swaps_from(&all[next], until) {
                self.step(all.len())?;
                let Some(past) = self.using(all[next].clone(), source, until) else { continue };
                let past = self.enter(past, state, until);
                if place.is_some_and(|place| past.taken.has(place)) {
                    reached.push(past);
                } else if !all.iter().any(|other| self.covers(other, &past, FinalState::Matters)) {
                    all.push(past);
                }
            }
            next += 1;
            if all.len() > self.width {
                self.has_dropped = true;
                break;
            }
        }
        Some(if place.is_some() { reached } else { all })
    }

    /// The pending operations that began before `until` and can still replace a state in this past: the place
    /// of each, the state that it needs, and the one that it writes.
    fn pending_swaps<'b>(&'b self, past: &'b Past, until: u64) -> impl Iterator<Item = (usize, u32, u32)> {
        self.swaps.without(&past.taken).filter_map(move |place| {
            let Pending { act, .. } = self.pending[place].filter(|swap| swap.invoked < until)?;
            Some((place, act.needs()?, act.writes()?))
        })
    }

    /// The operations that replace the current state of a past, and what they write.
    fn swaps_from(&self, past: &Past, until: u64) -> Vec<(Source, u32)> {
        let pending = self.pending_swaps(past, until).filter(|(_, needs, _)| *needs == past.state);
        let pending = pending.map(|(place, _, writes)| (Source::Pending(place), writes));
        let open = self.problem.swaps_from(past.state);
        let open = open.map(|kind| (Source::Open(kind), self.problem.kinds[kind as usize].writes));
        pending.chain(open).collect()
    }

    /// The plain writes that began before `until` and may lead to the operation `act`, and what they write.
    fn sources(&mut self, act: Act, past: &Past, until: u64) -> Option<Vec<(Source, u32)>> {
        // The states that are worth writing; `None` if any may do.
        let states = match act {
            Act::Find(state) | Act::Swap(state, _) => Some(self.leading_to(state, past, until)?),
            Act::Miss(_) | Act::Write(_) | Act::Never => None,
        };
        let leads = |state: u32| states.as_ref().is_none_or(|states| states.contains(&state));

        // Among writes of the same value, the one that returns first is used: the others can do more later.
        let mut pending: Vec<(u32, u64, usize)> = Vec::new();
        for place in self.writes.without(&past.taken) {
            if let Some(Pending { act: Act::Write(state), invoked, returned }) = self.pending[place]
                && invoked < until
                && leads(state)
            {
                pending.push((state, returned, place));
            }
        }
        pending.sort_unstable();
        pending.dedup_by_key(|(state, ..)| *state);

        let open: Vec<u32> = match &states {
            Some(states) => states.iter().filter_map(|state| self.problem.write_of(*state)).collect(),
            None => self.problem.writes().collect(),
        };
        self.step(open.len())?;

        // An open write stays available for ever, so it is used only if no pending one writes the same.
        let mut sources: Vec<(Source, u32)> =
            pending.iter().map(|(state, _, place)| (Source::Pending(*place), *state)).collect();
        for kind in open {
            let state = self.problem.kinds[kind as usize].writes;
            let is_pending = pending.binary_search_by_key(&state, |(state, ..)| *state).is_ok();
            if !is_pending && self.unused(past, kind, until).any() {
                sources.push((Source::Open(kind), state));
                // States that no operation needs are all alike, so the first one will do.
                if state == Problem::OTHER {
                    break;
                }
            }
        }
        Some(sources)
    }

    /// The states from which other operations can lead to this one.
    fn leading_to(&mut self, state: u32, past: &Past, until: u64) -> Option<Vec<u32>> {
        // A breadth-first search backwards, along the swaps that this past can still use.
        let mut states = vec![state];
        let mut next = 0;
        while let Some(state) = states.get(next).copied() {
            next += 1;
            let pending = self.pending_swaps(past, until).filter(|(.., writes)| *writes == state);
            let open = self.problem.swaps_to(state).filter_map(|kind| {
                let needs = self.problem.kinds[kind as usize].needs?;
                self.unused(past, kind, until).any().then_some(needs)
            });
            let more: Vec<u32> = pending.map(|(_, needs, _)| needs).chain(open).collect();
            self.step(1 + more.len())?;
            for state in more {
                if !states.contains(&state) {
                    states.push(state);
                }
            }
        }
        Some(states)
    }

    /// These pasts without those that others cover, and at most as many as there is room for.
    fn distinct(&mut self, mut pasts: Vec<Past>, final_state: FinalState) -> Option<Vec<Past>> {
        if pasts.len() < 2 {
            return Some(pasts);
        }

        // The most promising pasts come first, so that they get the room: those that have used the fewest
        // open operations, and among these the ones with the latest seam.
        let price = |past: &Past| past.used.iter().map(|used| used.total()).sum::<u32>();
        pasts.sort_by_cached_key(|past| (price(past), Reverse(past.seam)));

        let mut kept: Vec<Past> = Vec::with_capacity(pasts.len());
        for past in pasts {
            self.step(1 + kept.len() / COMPARISONS_PER_STEP)?;
            if kept.iter().any(|other| self.covers(other, &past, final_state)) {
                continue;
            }
            kept.retain(|other| !self.covers(&past, other, final_state));
            kept.push(past);
        }

        if kept.len() > self.width {
            self.has_dropped = true;
            kept.truncate(self.width);
        }
        Some(kept)
    }

    /// Whether one past can do all that another can.
    fn covers(&self, one: &Past, other: &Past, final_state: FinalState) -> bool {
        if one.state != other.state && final_state == FinalState::Matters {
            return false;
        }
        if !self.covers_pending(one, other) {
            return false;
        }

        // It needs at least as many open operations of each kind in reserve.
        if one.used.iter().any(|used| used.total() > other.used_of(used.kind).total()) {
            return false;
        }

        // A write that has taken effect only in the other past must still fit in unnoticed, before the seam.
        let fits_before_seam =
            |place: usize| self.pending[place].as_ref().is_some_and(|write| write.invoked < one.seam);
        other.taken.without(&one.taken).all(fits_before_seam) && self.covers_seam(one, other)
    }

    /// Whether `one` has taken the same swaps as `other`, at least its finds, and at most its writes.
    fn covers_pending(&self, one: &Past, other: &Past) -> bool {
        // The sets are compared 64 places at a time.
        let words = one.taken.0.len().max(other.taken.0.len());
        (0..words).all(|at| {
            let only_one = one.taken.word(at) & !other.taken.word(at);
            let only_other = other.taken.word(at) & !one.taken.word(at);
            (only_one | only_other) & self.swaps.word(at) == 0
                && only_other & self.finds.word(at) == 0
                && only_one & self.writes.word(at) == 0
        })
    }

    /// Whether all that fits before the seam of `other` also fits before the seam of `one`.
    fn covers_seam(&self, one: &Past, other: &Past) -> bool {
        if !self.may_use_seam(one, other.seam) {
            return true;
        }

        // An earlier seam is as good as a later one only if nothing began between them.
        if one.seam < other.seam && !self.is_idle(one.seam, other.seam) {
            return false;
        }

        let early = |past: &Past, kind: u32| self.unused(past, kind, past.seam).early;
        one.used.iter().all(|used| early(one, used.kind) >= early(other, used.kind))
    }

    /// Whether an operation that has not taken effect in `past` began before `seam`, and so can still take
    /// effect there.
    fn may_use_seam(&self, past: &Past, seam: u64) -> bool {
        for (place, pending) in self.pending.iter().enumerate() {
            if pending.is_some_and(|operation| operation.invoked < seam) && !past.taken.has(place) {
                return true;
            }
        }
        false
    }

    /// Whether no pending or open operation began between these positions.
    fn is_idle(&self, from: u64, until: u64) -> bool {
        if self.pending.iter().flatten().any(|operation| (from..until).contains(&operation.invoked)) {
            return false;
        }

        let begun = &self.problem.begun;
        let next_open = begun.get(begun.partition_point(|invoked| *invoked < from));
        next_open.is_none_or(|invoked| *invoked >= until)
    }

    /// Moves the open operations that all pasts have used to `spent`.
    fn spend_common(&mut self, pasts: &mut [Past]) {
        let Some(first) = pasts.first().filter(|past| !past.used.is_empty()) else { return };
        for Used { kind, .. } in first.used.clone() {
            let least = pasts.iter().map(|past| past.used_of(kind).early).min().unwrap_or(0);
            if least == 0 {
                continue;
            }
            self.spent[kind as usize] += least;
            for past in pasts.iter_mut() {
                if let Ok(at) = past.find(kind) {
                    past.used[at].early -= least;
                }
                past.used.retain(|used| used.total() > 0);
            }
        }
    }
}
