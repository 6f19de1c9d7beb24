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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::experiment::metric::{FAILOVER, MESSAGES};
    use crate::experiment::ranking::SweepConclusion::{
        AboutAsGood, Best, CapacityRange, Collapse, CostOfBest, FieldWithoutEffect, NoDifference, Range,
        Unsafe,
    };
    use crate::experiment::ranking::tests::table;

    #[test]
    fn a_sentence_names_the_values_and_figures_of_its_conclusion() {
        let sweep = table(
            [FAILOVER, CLIENT_AVAILABILITY, MESSAGES],
            &[
                ("3 on", [200.0, 100.0, 900.0]),
                ("3 off", [300.0, 100.0, 400.0]),
                ("5 on", [400.0, 40.0, 900.0]),
                ("5 off", [500.0, 40.0, 900.0]),
            ],
        );
        let advantage = |metric, better, worse| Advantage { metric, better, worse };

        for (conclusion, expected) in [
            (
                Best(advantage(FAILOVER, 0, 3)),
                "a=3, b=on has the shortest failover: 200ms, against 500ms with a=5, b=off.",
            ),
            (
                Best(advantage(CLIENT_AVAILABILITY, 0, 2)),
                "a=3, b=on has the highest client availability: 100 %, against 40.00 % with a=5.",
            ),
            (
                CostOfBest(advantage(MESSAGES, 1, 0)),
                "But a=3, b=off has fewer messages: 400, against 900 with b=on.",
            ),
            (
                Collapse { field: 0, serving: 1, collapsed: 3 },
                "With b=off, service collapses between a=3 and 5: 40.00 % are served instead of 100 %.",
            ),
            (
                CapacityRange { highest: (1_200, 0), lowest: (660, 2) },
                "The capacity is about 1,200/s with a=3, b=on, and 660/s with a=5, b=on.",
            ),
            (
                Range { metric: MESSAGES, from: 1, to: 2 },
                "The values differ in messages: from 400 with a=3, b=off to 900 with a=5, b=on.",
            ),
            (Unsafe { combinations: vec![1], is_allowed: false }, "Safety rules broke with a=3, b=off."),
            (
                Unsafe { combinations: vec![1], is_allowed: true },
                "Safety rules broke with a=3, b=off, as the scenario allows.",
            ),
            (AboutAsGood(vec![0, 1, 2, 3]), "About as good: a=3, b=on; a=3, b=off; a=5, b=on; 1 more."),
            (FieldWithoutEffect(1), "b makes no clear difference."),
            (NoDifference, "No clear difference in service between the values of a and b."),
        ] {
            assert_eq!(sentence(&conclusion, &sweep), expected);
        }
    }
}
