//! Faults that repeat: storms, whose times and targets are random, and flapping links.
//!
//! Random streams are named by what a storm is, not by its place, so removing one storm from the plan leaves
//! the others unchanged.
//!
//! Flapping links are partitioned again and again, each time as a fault of its own. So causes and scripts
//! need no special case for them. Reports show one row from the first cut to the last.

use super::World;
use super::fault_schedule::FaultEvent;
use super::faults::INSTANT;
use super::milestones::EventNodes;
use super::targets::{Choice, Hit, Links};
use crate::collections::SortedMap;
use crate::ids::NodeId;
use crate::plan::{Action, Hits, NodeState, Plan, Storm, StormTrigger, Target, Trigger};
use crate::rng::{Distribution, Expansion, Stream};
use crate::time::Time;
use crate::trace::{FaultSource, Observer};

/// The random faults of one storm. Three words are drawn for each: the time before it, its length, its
/// targets. With a trigger, one more decides how long further events are ignored.
#[derive(Clone, Debug)]
pub(super) struct StormFaults {
    stream: Stream,
    /// The faults to come by their beginning, each with the word for its length.
    ahead: SortedMap<Time, (u64, Choice)>,
    /// Events before these times set nothing off: those of one node, or without a node those of all.
    ignored_until: SortedMap<Option<NodeId>, Time>,
}

impl StormFaults {
    /// One item for each storm of a plan.
    pub(super) fn new_all(plan: &Plan, seed: u64) -> Vec<Self> {
        let mut alike = SortedMap::new();
        let new = |storm: &Storm| {
            let (from, to) = storm.during;
            let mut label = format!(
                "storm {} from {} to {} every {} for {}",
                storm.action.kind(),
                from.nanos(),
                to.nanos(),
                distribution_label(storm.every),
                distribution_label(storm.length)
            );
            if let Some(trigger) = &storm.trigger {
                label += &format!(" on {:?}", trigger.event);
            }
            let number = alike.get_or_insert(label.clone(), 0);
            *number += 1;
            Self {
                stream: Stream::new(seed, &label, *number, 0),
                ahead: SortedMap::new(),
                ignored_until: SortedMap::default(),
            }
        };
        plan.storms.iter().map(new).collect()
    }
}

/// A distribution as part of a stream's name.
fn distribution_label(distribution: Distribution) -> String {
    match distribution {
        Distribution::Constant(always) => always.nanos().to_string(),
        Distribution::Normal { mean, deviation } => format!("{}~{}", mean.nanos(), deviation.nanos()),
        Distribution::Uniform(min, max) => format!("{}-{}", min.nanos(), max.nanos()),
        Distribution::Exponential { min, mean, max } => {
            format!("{}-{}-{}", min.nanos(), mean.nanos(), max.nanos())
        }
    }
}

/// Links that are cut and healed repeatedly.
#[derive(Clone, Debug)]
pub(super) struct Flap<'p> {
    pub(super) source: FaultSource,
    pub(super) action: &'p Action,
    pub(super) links: Links,
    pub(super) down: Distribution,
    pub(super) up: Distribution,
    pub(super) words: Expansion,
    /// When the fault ends, if the plan says so.
    pub(super) until: Option<Time>,
    /// The links are not cut again from this time on: `until`, or the settling or end of the run if that is
    /// earlier.
    pub(super) over: Time,
    /// When the links are cut next.
    pub(super) next: Time,
}

impl Flap<'_> {
    /// Whether the links will not be cut again after `now`.
    pub(super) fn is_last(&self, now: Time) -> bool {
        self.next <= now || self.next >= self.over
    }
}

impl<'p, O: Observer> World<'p, O> {
    pub(super) fn schedule_storms(&mut self) {
        for place in 0..self.plan.storms.len() {
            self.schedule_storm_fault(place as u32, self.plan.storms[place].during.0);
        }
    }

    /// Draws the faults of storms that have not begun anew, from the streams of another seed. Only an
    /// exponential wait is drawn again, since the time that it has lasted says nothing about the rest.
    pub(super) fn redraw_storms(&mut self, seed: u64) {
        let plan = self.plan;
        if plan.settle.is_some_and(|settle| settle.from <= self.now) {
            return;
        }
        for ((place, storm), fresh) in (0..).zip(&plan.storms).zip(StormFaults::new_all(plan, seed)) {
            let faults = &mut self.faults.storms[place as usize];
            faults.stream = fresh.stream;
            let ahead = std::mem::replace(&mut faults.ahead, fresh.ahead);
            let is_memoryless = matches!(storm.every, Distribution::Exponential { .. });
            self.faults.agenda.retain(|step| *step != FaultEvent::Storm(place));
            if is_memoryless && storm.trigger.is_none() {
                self.schedule_storm_fault(place, self.now.max(storm.during.0));
            } else {
                ahead.iter().for_each(|(at, (_, choice))| self.draw_storm_fault(place, *at, choice.event));
            }
        }
    }

    /// Schedules the next fault of a storm without a trigger, a random time after `after`.
    fn schedule_storm_fault(&mut self, place: u32, after: Time) {
        if self.plan.storms[place as usize].trigger.is_none() {
            let every = self.faults.storms[place as usize].stream.word();
            let at = after + self.plan.storms[place as usize].every.sample(every).max(INSTANT);
            self.draw_storm_fault(place, at, EventNodes::default());
        }
    }

    /// Schedules a fault of a storm whose event has happened, unless the storm ignores events for now.
    pub(super) fn trigger_storm(&mut self, place: u32, trigger: &StormTrigger, event: EventNodes) {
        let Some(faults) = self.faults.storms.get_mut(place as usize) else { return };
        let storm = &self.plan.storms[place as usize];
        // Otherwise a deadline that is shorter than the restart would keep its node down for good.
        let is_deadline = matches!(trigger.event, Trigger::Stays(state, _) if state != NodeState::Down)
            && storm.action.takes_down()
            && storm.action.hits() == Hits::Nodes(&Target::EventNode);
        if is_deadline && event.node.is_some_and(|node| !self.hosts[node.slot()].is_up()) {
            return;
        }
        let ignored_until =
            faults.ignored_until.get_or_insert(event.node.filter(|_| trigger.per_node), storm.during.0);
        if self.now < *ignored_until || self.plan.settle.is_some_and(|settle| settle.from <= self.now) {
            return;
        }
        let [every, delay] = faults.stream.words();
        *ignored_until = self.now + storm.every.sample(every).max(INSTANT);
        self.draw_storm_fault(place, self.now + trigger.after.sample(delay) + INSTANT, event);
    }

    fn draw_storm_fault(&mut self, place: u32, mut at: Time, event: EventNodes) {
        let faults = &mut self.faults.storms[place as usize];
        let [length, word] = faults.stream.words();
        // The faults of simultaneous events begin one after the other.
        while faults.ahead.contains_key(&at) {
            at += INSTANT;
        }
        if at < self.plan.storms[place as usize].during.1 {
            faults.ahead.insert(at, (length, Choice { word, event }));
            self.schedule_fault_event(at, FaultEvent::Storm(place));
        }
    }

    /// Begins the next fault of a storm, and sets off the storms that follow it. Skips the fault if a target
    /// is missing.
    pub(super) fn start_storm_fault(&mut self, place: u32) {
        let plan = self.plan;
        let storm = &plan.storms[place as usize];
        let (length, targets) =
            self.faults.storms[place as usize].ahead.remove(&self.now).expect("it was drawn");
        let until = self.now + storm.length.sample(length).max(INSTANT);
        let source = FaultSource::Storm(place);
        match (self.bind_and_start(source, &storm.action, targets, Some(until)), storm.id) {
            (None, _) => self.skip(source, &storm.action, None),
            (Some(all), Some(id)) => {
                self.set_off(Trigger::Storm(id), EventNodes { node: all.iter().next(), peer: None, all });
            }
            (Some(_), None) => {}
        }
        self.schedule_storm_fault(place, self.now);
    }

    /// Cuts links for the first time that are going to flap.
    pub(super) fn start_flap(&mut self, flap: Flap<'p>) {
        let number = self.faults.flaps.last_key_value().map_or(0, |(last, _)| last + 1);
        self.faults.flaps.insert(number, flap);
        self.cut_flapping_links(number);
    }

    /// Cuts flapping links again. Draws how long the cut lasts, and the time until the next one.
    pub(super) fn cut_flapping_links(&mut self, number: u32) {
        let flap = self.faults.flaps.get_mut(&number).expect("the links still flap");
        let [down, up] = [flap.words.word(), flap.words.word()];
        let heals = self.now + flap.down.sample(down).max(INSTANT);
        flap.next = heals + flap.up.sample(up).max(INSTANT);
        let heals = flap.until.map_or(heals, |until| heals.min(until));
        let (source, action, links) = (flap.source, flap.action, flap.links.clone());
        self.start_fault(source, action, Hit::Links(links), Some(heals), Some(number));
    }

    /// Schedules the next cut of flapping links that have healed, if there is time left.
    pub(super) fn schedule_next_cut(&mut self, number: u32) {
        let flap = &self.faults.flaps[&number];
        if flap.is_last(self.now) {
            self.faults.flaps.remove(&number);
        } else {
            self.schedule_fault_event(flap.next, FaultEvent::Flap(number));
        }
    }
}
