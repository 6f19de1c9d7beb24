//! Holds the scenarios of `squall from` against real clusters, whose figures `tests/real/measure` has written
//! to `tests/real`.
//!
//! `UPDATE=1` renews the table in the README and the picture in `reports/real`.

mod picture;
mod sequences;
mod tcp;

use crate::common::{path, plan, run};
use squall_core::plan::Plan;
use squall_core::replica::Role;
use squall_core::time::Time;
use squall_core::trace::{Body, Observer, Outcome, Record};
use std::fs;
use std::sync::Mutex;

const SEEDS: u64 = 200;

/// A fault, and a figure that it was measured by.
struct Trial {
    /// The file with the real samples.
    file: &'static str,
    title: &'static str,
    /// The arguments of `squall from`.
    settings: &'static str,
    /// The fields of the fault, without its beginning.
    fault: &'static str,
    figure: Figure,
}

#[derive(Clone, Copy, PartialEq)]
enum Figure {
    /// Seconds until an election is won, counted from this many seconds after the fault's beginning.
    Leader(f64),
    /// The most seconds without a successful operation, within this many seconds.
    Gap(f64),
    /// Likewise within nine seconds, for one client that writes one value at a time and waits up to 30 s.
    PatientGap,
    /// The operations of eight seconds that failed, in 200.
    Failed,
}

const KILL: &str = "do: Crash(Leader)";
const STOP: &str = "do: Stop(target: Leader)";
const CUT: &str = r#"for: "8s", do: Clog(cut: ["leader-follower1"])"#;

const fn etcd(file: &'static str, title: &'static str, fault: &'static str, figure: Figure) -> Trial {
    Trial { file, title, settings: "--system etcd", fault, figure }
}

const fn nomad(file: &'static str, title: &'static str, fault: &'static str, figure: Figure) -> Trial {
    Trial { file, title, settings: "--system nomad", fault, figure }
}

const fn vault(file: &'static str, title: &'static str, fault: &'static str, figure: Figure) -> Trial {
    Trial { file, title, settings: "--system vault", fault, figure }
}

const TRIALS: [Trial; 14] = [
    etcd("etcd-kill-leader", "etcd, leader killed: new leader", KILL, Figure::Leader(0.0)),
    etcd("etcd-kill-gap", "etcd, leader killed: gap", KILL, Figure::Gap(9.0)),
    etcd("etcd-kill-patient", "etcd, leader killed: gap of a patient client", KILL, Figure::PatientGap),
    etcd(
        "etcd-pause-leader",
        "etcd, leader paused: new leader",
        r#"for: "3s", do: Pause(Leader)"#,
        Figure::Leader(0.0),
    ),
    etcd("etcd-stop-gap", "etcd, leader stopped: gap", STOP, Figure::Gap(2.0)),
    etcd(
        "etcd-disk-leader",
        "etcd, leader's disk hangs: new leader",
        r#"for: "3s", do: DiskStall(Leader)"#,
        Figure::Leader(0.0),
    ),
    etcd("etcd-cut-failed", "etcd, link cut: failed writes in 200", CUT, Figure::Failed),
    Trial {
        settings: "-- etcd --pre-vote=false",
        ..etcd(
            "etcd-cut-no-pre-vote-leader",
            "etcd, link cut, no pre-vote: new leader",
            CUT,
            Figure::Leader(8.0),
        )
    },
    Trial {
        file: "consul-kill-leader",
        title: "Consul, no pre-vote, leader killed: new leader",
        settings: "tests/real/consul-without-pre-vote.hcl",
        fault: KILL,
        figure: Figure::Leader(0.0),
    },
    nomad("nomad-kill-leader", "Nomad, leader killed: new leader", KILL, Figure::Leader(0.0)),
    nomad("nomad-kill-gap", "Nomad, leader killed: gap", KILL, Figure::Gap(9.0)),
    vault("vault-kill-leader", "Vault, leader killed: new leader", KILL, Figure::Leader(0.0)),
    vault("vault-kill-gap", "Vault, leader killed: gap", KILL, Figure::Gap(30.0)),
    vault("vault-stop-gap", "Vault, leader stopped: gap", STOP, Figure::Gap(20.0)),
];

impl Trial {
    /// The scenario of `squall from` with this fault in place of its own.
    fn plan(&self) -> Plan {
        let mut from = crate::common::program();
        let output = from.current_dir(path("")).arg("from").args(self.settings.split(' ')).output();
        let text = String::from_utf8(output.expect("it runs").stdout).expect("text");
        let (head, fault) = text.split_once(r#", for: ""#).expect("a fault");
        let mut text =
            format!("{head}, {}{}", self.fault, fault.split_once("Crash(Leader)").expect("a crash").1);
        if self.figure == Figure::PatientGap {
            let usual = text.lines().find(|line| line.contains("clients: ")).expect("clients");
            text = text.replace(
                usual,
                r#"clients: (count: 1, arrival: ClosedLoop(think: "100ms"), mix: (put: 1), timeout: "30s"),"#,
            );
        }
        let mut plan = plan(&text);
        // Elections after a cut can take long.
        plan.duration = plan.duration.saturating_add(squall_core::time::Duration::from_secs(10));
        plan
    }

    fn simulated(&self) -> Vec<f64> {
        let plan = self.plan();
        let measure = |seed| {
            let mut watch = Watch { figure: self.figure, fault: None, records: Vec::new(), is_done: false };
            run(&plan, seed, &mut watch);
            self.figure.measure(&watch.records)
        };
        sorted((0..SEEDS).map(measure).collect())
    }
}

/// The version of the real system, and its samples.
fn real_samples(file: &str) -> (String, Vec<f64>) {
    let text = fs::read_to_string(path(&format!("tests/real/{file}.txt"))).expect("samples");
    let (version, samples) = text.split_once('\n').expect("a first line");
    let mut words = version.split(' ').map(|word| word.trim_matches(['v', ',']));
    let version = words.find(|word| word.contains('.')).expect("a version").to_owned();
    (version, sorted(samples.lines().map(|line| line.parse().expect("a number")).collect()))
}

/// Keeps the records that a figure is made of, and ends the run as soon as they are complete.
struct Watch {
    figure: Figure,
    /// When the fault began.
    fault: Option<Time>,
    records: Vec<Record>,
    is_done: bool,
}

impl Observer for Watch {
    fn observe(&mut self, record: &Record) {
        let is_victory = match record.body {
            Body::FaultStarted { .. } => {
                self.fault.get_or_insert(record.time);
                false
            }
            Body::Invoked { .. } | Body::Returned { .. } => false,
            Body::RoleChanged { role: Role::Leader, .. } => true,
            _ => return,
        };
        let Some(fault) = self.fault else { return };
        self.records.push(*record);

        let seconds = (record.time.nanos() - fault.nanos()) as f64 / 1e9;
        self.is_done |= match self.figure {
            Figure::Leader(from) => is_victory && seconds > from,
            Figure::Gap(span) => seconds >= span,
            Figure::PatientGap | Figure::Failed => false,
        };
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}

impl Figure {
    fn measure(self, records: &[Record]) -> f64 {
        let fault = records.iter().find(|it| matches!(it.body, Body::FaultStarted { .. })).expect("a fault");
        let since = |time: Time| (time.nanos() as f64 - fault.time.nanos() as f64) / 1e9;
        let is_done = |it: &&Record| matches!(it.body, Body::Returned { outcome: Outcome::Done { .. }, .. });
        match self {
            Self::Leader(from) => {
                let won = records
                    .iter()
                    .filter(|it| matches!(it.body, Body::RoleChanged { role: Role::Leader, .. }));
                won.map(|it| since(it.time) - from).find(|time| *time > 0.0).unwrap_or(f64::INFINITY)
            }
            Self::PatientGap => Self::Gap(9.0).measure(records),
            Self::Gap(span) => {
                let done = records
                    .iter()
                    .filter(is_done)
                    .map(|it| since(it.time))
                    .filter(|it| (0.0..span).contains(it));
                let times: Vec<f64> = [0.0].into_iter().chain(done).chain([span]).collect();
                times.windows(2).map(|pair| pair[1] - pair[0]).fold(0.0, f64::max)
            }
            Self::Failed => {
                let operation = |it: &Record| match it.body {
                    Body::Invoked { operation, .. } | Body::Returned { operation, .. } => Some(operation),
                    _ => None,
                };
                let is_begun = |it: &&Record| {
                    matches!(it.body, Body::Invoked { .. }) && (0.0..8.0).contains(&since(it.time))
                };
                let begun: Vec<_> = records.iter().filter(is_begun).filter_map(operation).collect();
                let done = records
                    .iter()
                    .filter(is_done)
                    .filter_map(operation)
                    .filter(|it| begun.binary_search(it).is_ok());
                200.0 - 200.0 * done.count() as f64 / begun.len() as f64
            }
        }
    }
}

fn sorted(mut samples: Vec<f64>) -> Vec<f64> {
    samples.sort_by(f64::total_cmp);
    samples
}

/// The percentile of sorted samples, by nearest rank.
fn percentile(samples: &[f64], percent: usize) -> f64 {
    samples[(samples.len() * percent).div_ceil(100) - 1]
}

/// Compares a file with what it should be, or writes it.
fn holds(file: &str, made: &str) {
    if std::env::var_os("UPDATE").is_some() {
        fs::write(path(file), made).expect("written");
    }
    let is_same = fs::read_to_string(path(file)).is_ok_and(|committed| committed == made);
    assert!(
        is_same,
        "{file}: run `UPDATE=1 cargo test real:: -- --include-ignored`, and review what it changes"
    );
}

/// Compares or writes the table of the report that begins with this text.
fn holds_table(beginning: &str, table: &str) {
    // Several tests rewrite the file.
    static REPORT: Mutex<()> = Mutex::new(());
    let _turn = REPORT.lock();

    let report = fs::read_to_string(path("reports/real/README.md")).expect("the report");
    let start = report.find(beginning).expect("the table");
    let end = start + report[start..].find("\n\n").expect("its end") + 1;
    holds("reports/real/README.md", &format!("{}{table}{}", &report[..start], &report[end..]));
}

#[test]
#[ignore = "volume"]
fn each_median_is_near_the_real_one() {
    let mut table = String::from(
        "| Trial | Version | Real trials | Real | Squall | Medians differ by |\n|---|---|--:|--:|--:|--:|\n",
    );
    let (mut panels, mut misses) = (Vec::new(), Vec::new());
    for trial in &TRIALS {
        let ((version, real), simulated) = (real_samples(trial.file), trial.simulated());
        let [wanted, found] = [&real, &simulated].map(|samples| percentile(samples, 50));
        // A graceful stop costs hardly more than the wait for the next operation.
        let is_brief = trial.file == "etcd-stop-gap";
        let (allowed, difference) = match is_brief {
            true => (0.15, format!("{:+.2} s", found - wanted)),
            false => (0.15 * wanted, format!("{:+} %", (100.0 * (found / wanted - 1.0)).round() as i32)),
        };
        misses.extend(
            ((found - wanted).abs() > allowed).then(|| format!("{}: {found} for {wanted}", trial.title)),
        );
        let digits = if trial.figure == Figure::Failed { 0 } else { 2 };
        let shown = |samples: &[f64]| {
            format!("{:.digits$} / {:.digits$}", percentile(samples, 50), percentile(samples, 90))
        };
        table += &format!(
            "| {} | {version} | {} | {} | {} | {difference} |\n",
            trial.title,
            real.len(),
            shown(&real),
            shown(&simulated)
        );
        let unit = if trial.figure == Figure::Failed { "" } else { " s" };
        panels.push(picture::Panel { title: trial.title, unit, real, simulated });
    }
    holds_table("| Trial |", &table);
    holds("reports/real/distributions.svg", &picture::picture(&panels));
    assert_eq!(misses, [""; 0]);
}

#[test]
fn the_forecast_for_a_slow_tail_is_near_the_real_elections() {
    let mut diagnose = crate::common::program();
    let output =
        diagnose.args(["diagnose", "--json", "--quiet"]).arg(path("tests/real/etcd-slow-tail.prom")).output();
    let found: serde_json::Value = serde_json::from_slice(&output.expect("it runs").stdout).expect("JSON");
    let [daily, seconds] = [&found["forecast"]["needless_per_day"], &found["metrics"][0]["period"]]
        .map(|it| it.as_f64().expect("a number"));
    let text = fs::read_to_string(path("tests/real/etcd-slow-tail-elections.txt")).expect("a count");
    let real: f64 = text.lines().nth(1).and_then(|line| line.parse().ok()).expect("a number");
    let forecast = daily * seconds / 86_400.0;
    assert!(forecast.max(real) <= 1.5 * forecast.min(real), "{forecast} for {real}");
}
