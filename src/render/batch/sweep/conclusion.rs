//! A sentence for each conclusion of a ranking.

use super::{label, short_name};
use crate::experiment::metric::{CLIENT_AVAILABILITY, LEADER_AVAILABILITY, LEADERLESS, Unit, WORST_GROUP};
use crate::experiment::ranking::{Advantage, Sweep, SweepConclusion};
use crate::experiment::{FEWEST, Wish};
use crate::render::page::listed;
use squall_judges::report::format::count;

/// A list in a sentence names this many items.
const NAMED: usize = 3;

pub(super) fn sentence(conclusion: &SweepConclusion, sweep: &Sweep) -> String {
    let name = |combination: usize| label(sweep, combination, |_| true);
    let names = |all: &[usize]| listed(&Vec::from_iter(all.iter().copied().map(name)), NAMED);

    match *conclusion {
        SweepConclusion::Unsafe { ref combinations, is_allowed } => {
            let allowed = if is_allowed { ", as the scenario allows" } else { "" };
            format!("Safety rules broke with {}{allowed}.", names(combinations))
        }
        SweepConclusion::TooFewSeeds => format!("A comparison needs at least {FEWEST} seeds."),
        SweepConclusion::Collapse { field, serving, collapsed } => {
            let others = label(sweep, serving, |other| other != field);
            let service =
                if others.is_empty() { "Service".into() } else { format!("With {others}, service") };
            format!(
                "{service} collapses between {} and {}: {} are served instead of {}.",
                label(sweep, serving, |other| other == field),
                sweep[collapsed].values[field],
                sweep[collapsed].text(CLIENT_AVAILABILITY),
                sweep[serving].text(CLIENT_AVAILABILITY),
            )
        }
        SweepConclusion::Saturated(ref all) => format!("A node is always busy with {}.", names(all)),
        SweepConclusion::CapacityRange { highest, lowest } => {
            let [highest, lowest] =
                [highest, lowest].map(|(rate, end)| format!("{}/s with {}", count(rate), name(end)));
            format!("The capacity is about {highest}, and {lowest}.")
        }
        SweepConclusion::SameDowntime => "No clear difference in downtime.".into(),
        SweepConclusion::Best(lead) => advantage(lead, sweep, ["the highest", "the shortest", "the fewest"]),
        SweepConclusion::BestFailsMoreOften => {
            "It misses what the scenario expects more often, though.".into()
        }
        SweepConclusion::AboutAsGood(ref all) => format!("About as good: {}.", names(all)),
        SweepConclusion::CostOfBest(cost) => {
            format!("But {}", advantage(cost, sweep, ["higher", "shorter", "fewer"]))
        }
        SweepConclusion::Range { metric, from, to } => {
            let [from, to] = [from, to].map(|end| format!("{} with {}", sweep[end].text(metric), name(end)));
            format!("The values differ in {}: from {from} to {to}.", metric.name)
        }
        SweepConclusion::EndsLeaderless(ref all) => {
            format!("With {}, each run ends without a leader.", names(all))
        }
        SweepConclusion::FieldWithoutEffect(field) => {
            format!("{} makes no clear difference.", sweep.fields[field])
        }
        SweepConclusion::NoDifference => {
            format!("No clear difference in service between the values of {}.", sweep.fields.join(" and "))
        }
    }
}

/// The three words are for a metric that should be high, for a time, and for a count.
fn advantage(
    Advantage { metric, better, worse }: Advantage,
    sweep: &Sweep,
    [high, short, few]: [&str; 3],
) -> String {
    let needs_full_name =
        [CLIENT_AVAILABILITY, WORST_GROUP, LEADERLESS, LEADER_AVAILABILITY].contains(&metric);
    let figure = if needs_full_name { metric.name } else { short_name(metric) };
    let degree = match (metric.wish, metric.unit) {
        (Wish::More, _) => high,
        (_, Unit::Time) => short,
        _ => few,
    };
    format!(
        "{} has {degree} {figure}: {}, against {} with {}.",
        label(sweep, better, |_| true),
        sweep[better].text(metric),
        sweep[worse].text(metric),
        label(sweep, worse, |field| sweep[worse].values[field] != sweep[better].values[field]),
    )
}
