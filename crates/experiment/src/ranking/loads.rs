//! Which loads a cluster serves. Loads are not ranked: the lightest one would always win.

use super::{Combination, Sweep, SweepConclusion};
use crate::ERROR;
use crate::capacity::SERVED;
use crate::metric::{BUSY, WHOLE};
use std::collections::BTreeMap;

/// Faults lower the service at any load, so loads are measured against the lightest one. That is no standard
/// if it keeps a node this busy, or has less than this share of service.
const SATURATED: f64 = 0.9 * WHOLE;
const COLLAPSED: f64 = 0.5 * WHOLE;

/// At most this many clusters get a conclusion: those that serve most.
const MOST_CLUSTERS: usize = 4;

/// For each cluster that has several loads, the heaviest one that it serves and the next one.
pub(crate) fn served_loads(sweep: &Sweep) -> Vec<SweepConclusion> {
    let limit = |line: &Vec<usize>| {
        let count = line.iter().take_while(|&&index| is_served(&sweep[index], &sweep[line[0]])).count();
        (line[..count].last().copied(), line.get(count).copied())
    };
    let mut limits = Vec::from_iter(lines_of_loads(sweep).iter().map(limit));

    let standing = |served: Option<usize>| {
        served.map(|index| (rate(&sweep[index]), sweep[index].mean(sweep[index].service()).map(f64::to_bits)))
    };
    limits.sort_by_key(|(served, _)| std::cmp::Reverse(standing(*served)));

    // If all clusters serve all loads, the one that does so worst speaks for them.
    if limits.iter().all(|(_, overloaded)| overloaded.is_none()) {
        limits = Vec::from_iter(limits.pop());
    }

    // The first cluster sets the load at which all are ranked, so it has to be one that can be used.
    limits.sort_by_key(|(served, overloaded)| {
        !served.or(*overloaded).is_some_and(|load| sweep[load].is_usable())
    });
    let conclusion = |(served, overloaded)| SweepConclusion::Loads { served, overloaded };
    limits.into_iter().take(MOST_CLUSTERS).map(conclusion).collect()
}

/// The combinations that have the load of this one.
pub(super) fn with_load_of(sweep: &Sweep, one: usize) -> Vec<usize> {
    (0..sweep.combinations.len()).filter(|&index| rate(&sweep[index]) == rate(&sweep[one])).collect()
}

/// The combinations of each cluster that has several loads, the lightest first.
fn lines_of_loads(sweep: &Sweep) -> Vec<Vec<usize>> {
    let mut lines = BTreeMap::<u64, Vec<usize>>::new();
    for index in sweep.in_order_of_figures() {
        if let Some(load) = sweep[index].setup.load {
            lines.entry(load.cluster).or_default().push(index);
        }
    }

    let mut lines = Vec::from_iter(lines.into_values());
    lines.iter_mut().for_each(|line| line.sort_by_key(|&index| rate(&sweep[index])));
    lines.retain(|line| rate(&sweep[line[0]]) < rate(&sweep[line[line.len() - 1]]));
    lines
}

fn rate(combination: &Combination) -> Option<u64> {
    combination.setup.load.map(|load| load.rate)
}

fn is_served(load: &Combination, lightest: &Combination) -> bool {
    let service = load.service();
    let (own, usual) = (load.mean(service).unwrap_or(0.0), lightest.mean(service).unwrap_or(0.0));
    if lightest.mean(BUSY) >= Some(SATURATED) || usual < COLLAPSED {
        return own >= SERVED * WHOLE;
    }

    // A drop may be luck. But with processing costs it counts as the capacity does, so that both agree.
    own >= SERVED * usual || (load.mean(BUSY).is_none() && !load.pairs(lightest, service).fell(0.0, ERROR))
}
