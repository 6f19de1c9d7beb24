//! The account of service against its twin, for scenarios that are drawn from the schema.

use super::Differences;
use super::service::History;
use crate::common::{self, some_of};
use crate::fuzzer::innocents::asked_seeds;
use crate::fuzzer::innocents::drafts::{aims, draw};
use squall_core::plan::{Expectation, Moment, Operations, Plan, Span};
use squall_core::rng::{Rate, Stream, below};
use squall_core::time::{Duration, Time};
use squall_judges::Judgement;
use squall_report::Report;
use squall_runner::Run;
use std::ops::Range;

#[test]
fn the_service_in_any_scenario_follows_from_its_history() {
    let aims = aims();
    let mut differ = Differences::default();
    let (mut with_operations, mut with_outages) = (0, 0);

    for seed in asked_seeds().unwrap_or_else(|| some_of(0..150)) {
        // A prime step spreads a small sample over the whole schema.
        let Some(drawn) = draw(seed, &aims[seed as usize * 7_919 % aims.len()]) else { continue };
        differ.run = format!("seed {seed}, {}", drawn.text);
        let report = compare(common::plan(&drawn.text), seed, &mut differ);
        with_operations += u64::from(report.service.invoked > 0);
        with_outages += u64::from(report.clients.outages > 0);
    }

    println!("{with_operations} scenarios had operations, and {with_outages} had outages");
    assert!(differ.all.is_empty(), "{} differ:\n{}", differ.all.len(), differ.all.join("\n"));
    assert!((1..with_operations).contains(&with_outages));
}

fn compare(mut plan: Plan, seed: u64, differ: &mut Differences) -> Report {
    let period = expect_service(&mut plan, seed);
    let mut records = Vec::new();
    let run = Run::new(&plan).observed_by(&mut records).judge();
    let report = Report::new(&plan, &run.judges, &run.outcome);

    let history = History::new(&plan, &records, report.simulated.nanos());
    history.compare(&report, differ);
    for expected in &report.expectations {
        differ.note(
            &format!("nanoseconds in: {}", expected.why),
            &common::has_nanoseconds(&expected.why),
            &false,
        );
        let own = match expected.expectation {
            Expectation::Returns { within, .. } => history.returns(period.start, within.nanos()),
            other => history.holds(other, &period),
        };
        let told = (expected.verdict != Judgement::Vacuous).then_some(expected.verdict == Judgement::Held);
        differ.note(&format!("{}: {}", expected.text, expected.why), &told, &own);
    }

    let unexplained = report.client_outages.iter().find(|outage| report.phases_of(outage).is_empty());
    differ.note("outage without a phase", &unexplained, &None);
    report
}

/// Gives a plan each expectation of service, with drawn limits. Returns their period in nanoseconds.
fn expect_service(plan: &mut Plan, seed: u64) -> Range<u64> {
    let mut stream = Stream::new(seed, "twin", 0, 0);
    let mut draw = |limit| below(stream.word(), limit);
    let from = Time::ZERO + Duration::from_millis(draw(4_000));
    let to = from + Duration::from_millis(1 + draw(4_000));
    let during = Span::Between(from, to);

    let within = Duration::from_millis(1 << draw(12));
    let at_most = Some(within);
    let at_least = Rate::new(1.0 - 0.5_f64.powi(1 + draw(8) as i32));
    let thousandths = 1 + draw(100_000) as u32;
    let clients = plan.groups().first().map(|group| group.name);

    let deadline = (draw(2) == 0).then(|| Duration::from_millis(1 << draw(12)));
    plan.change_clients(|clients| clients.deadline = deadline);
    let of = [Operations::Reads, Operations::Writes, Operations::Writes][draw(3) as usize];
    plan.found = None;
    plan.premises.clear();
    plan.expectations = vec![
        Expectation::Availability { at_least, at_most: None, during },
        Expectation::Latency { of: Operations::All, clients, thousandths, at_least: None, at_most, during },
        Expectation::Latency { of, clients, thousandths, at_least: None, at_most, during },
        Expectation::Downtime { clients, of: Operations::All, at_least: None, at_most, during },
        Expectation::Downtime { clients, of, at_least: None, at_most, during },
        Expectation::Returns { within, after: Moment::At(from), to: None },
    ];
    plan.expectations.extend(clients.map(|clients| Expectation::AvailabilityFor {
        clients,
        at_least,
        at_most: None,
        during,
    }));
    from.nanos()..to.nanos()
}
