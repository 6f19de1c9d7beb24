//! What holds of the mean wait and the time with service for drawn clusters and clients.

use crate::common::{plan, records, report_of, some_of};
use crate::fuzzer::innocents::asked_seeds;
use squall_core::rng::{Stream, below};
use squall_core::time::Duration;
use squall_core::trace::Body;
use std::collections::BTreeMap;
use std::ops::Range;

/// An ordinary cluster with its clients and a fault. Times are in microseconds.
#[derive(Clone)]
pub(crate) struct Drawn {
    seed: u64,
    pub(crate) link: u64,
    pub(crate) flush: u64,
    pub(crate) processing: u64,
    voters: u64,
    election_timeout: u64,
    options: &'static str,
    clients: u64,
    /// Operations per second; a closed loop pauses for as long as an open one does on average.
    rate: u64,
    is_closed_loop: bool,
    timeout: u64,
    /// The action and its length.
    fault: Option<(String, u64)>,
    /// The factor for all times.
    scale: u64,
}

impl Drawn {
    pub(crate) fn new(seed: u64) -> Self {
        let mut stream = Stream::new(seed, "slow service", 0, 0);
        let mut one_of = |choices: &[u64]| choices[below(stream.word(), choices.len() as u64) as usize];
        let actions = [
            "Pause(Leader)",
            "Crash(Leader)",
            "Partition(isolate: Leader)",
            "ApplyStall(All)",
            "DiskStall(All)",
            "Pause(Follower(1))",
        ];
        Self {
            seed,
            link: one_of(&[300, 1_000, 4_000]),
            flush: one_of(&[500, 2_000, 5_000]),
            processing: one_of(&[50, 100, 200]),
            voters: one_of(&[3, 5]),
            election_timeout: one_of(&[300_000, 500_000, 1_000_000]),
            options: ["", "pre_vote: true, check_quorum: true", "read: Index"][one_of(&[0, 1, 2]) as usize],
            clients: one_of(&[1, 4, 10]),
            rate: one_of(&[10, 20, 50]),
            is_closed_loop: one_of(&[0, 1]) == 1,
            timeout: one_of(&[500_000, 1_000_000, 5_000_000]),
            fault: Some((
                actions[one_of(&[0, 1, 2, 3, 4, 5]) as usize].into(),
                one_of(&[200_000, 300_000, 600_000, 3_000_000]),
            )),
            scale: 1,
        }
    }

    pub(crate) fn text(&self, expectations: &str) -> String {
        let time = |micros: u64| format!(r#""{}us""#, micros * self.scale);
        let Self { seed, voters, options, clients, election_timeout, .. } = *self;
        let arrival = match self.is_closed_loop {
            true => format!("ClosedLoop(think: {})", time(clients * 1_000_000 / self.rate)),
            false => format!("OpenLoop(rate: {})", self.rate as f64 / self.scale as f64),
        };
        let fault = self.fault.as_ref().map_or(String::new(), |(action, length)| {
            format!("(at: {}, for: {}, do: {action})", time(4_000_000), time(*length))
        });
        let [link, flush, election] = [self.link, self.flush, election_timeout]
            .map(|least| format!("({}, {})", time(least), time(least * 3 / 2)));
        let [duration, start, near, base] = [12_000_000, 2_000_000, 500, 10_000].map(time);
        let [heartbeat, call, processing, timeout] =
            [election_timeout / 5, election_timeout, self.processing, self.timeout].map(time);
        format!(
            r#"(format: 1, name: "drawn", seed: {seed}, duration: {duration},
            cluster: (voters: {voters}, first_leader: 1, disk: (flush: {flush}), rpc: (timeout: {call}),
                host: (cost_per_frame: {processing}),
                raft: (heartbeat: {heartbeat}, election_timeout: {election}, {options})),
            network: (default: (latency: {link}), clients: (latency: {near})),
            clients: (count: {clients}, start: {start}, arrival: {arrival}, timeout: {timeout},
                backoff: (base: {base}, cap: {call})),
            faults: [{fault}], expect: [{expectations}])"#
        )
    }
}

fn seeds() -> Range<u64> {
    asked_seeds().unwrap_or_else(|| some_of(0..60))
}

#[test]
fn scaling_all_times_scales_the_mean_wait() {
    for seed in seeds() {
        let scale = 2 + seed % 9;
        let [usual, scaled] = [1, scale].map(|scale| {
            let report = report_of(&plan(&Drawn { scale, ..Drawn::new(seed) }.text("")));
            report.clients.mean_wait.expect("operations").as_secs_f64() / scale as f64
        });
        assert!((scaled / usual - 1.0).abs() < 0.01, "seed {seed}: {usual} and {scaled}");
    }
}

#[test]
fn a_healthy_cluster_has_service_however_far_apart_its_nodes_are() {
    for seed in seeds() {
        let drawn = Drawn::new(seed);
        let text = Drawn { fault: None, link: drawn.link * (1 + seed % 12), ..drawn }
            .text("Availability(at_least: 0.99)");
        let report = report_of(&plan(&text));
        assert!(!report.failed(), "{text}\n{:?}", report.expectations);
    }
}

#[test]
fn a_backlog_in_which_a_quarter_misses_the_deadline_is_not_available() {
    let mut backlogs = 0;
    for seed in seeds() {
        // The cluster does 30 to 70 % of what clients ask for.
        let drawn = Drawn::new(seed);
        let apply = 10_000_000 / drawn.rate / (3 + seed % 5);
        let fault = Some((format!(r#"SlowStateMachine(target: All, apply: "{apply}us")"#), 7_000_000));
        let text = Drawn { fault, timeout: 30_000_000, is_closed_loop: false, ..drawn }
            .text("Availability(at_least: 0.99)");

        let (mut begun, mut late) = (BTreeMap::new(), 0);
        for record in records(&plan(&text), seed) {
            match record.body {
                Body::Invoked { operation, .. } => drop(begun.insert(operation, record.time)),
                Body::Returned { operation, .. } => {
                    late += usize::from(record.time.since(begun[&operation]) > Duration::from_secs(1))
                }
                _ => {}
            }
        }
        if late * 4 >= begun.len() {
            backlogs += 1;
            assert!(report_of(&plan(&text)).failed(), "{text}");
        }
    }
    println!("{backlogs} backlogs");
    assert!(backlogs > 0);
}
