//! Changes to the logs of all fixtures that must leave the diagnosis alone, or only make it less sure.

use super::*;
use crate::{State, System};
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use std::fs;
use std::path::{Path, PathBuf};

/// Number of times that each fixture is changed in each way.
const ROUNDS: usize = 10;

/// What a rotation adds to the name of a log.
const ROTATED: &str = "-20260105";

/// The name and the text of each log.
type Files = Vec<(String, String)>;

/// Seeded random choices.
struct Dice(TestRunner);

impl Dice {
    fn below(&mut self, limit: usize) -> usize {
        (0..limit).new_tree(&mut self.0).unwrap().current()
    }

    /// The start of a line that has a time, or of the text.
    fn place_in(&mut self, text: &str) -> usize {
        let starts = text.match_indices('\n').map(|(at, _)| at + 1);
        let timed = starts.filter(|at| {
            text[*at..].starts_with('{') || Stamp::parse(text[*at..].trim_start_matches(' ')).is_some()
        });

        // Vault's notice of its shutdown has no time, and belongs to the line below it.
        let places: Vec<usize> =
            timed.filter(|at| !text[..*at].ends_with("shutdown triggered\n")).chain([0]).collect();
        places[self.below(places.len())]
    }
}

/// What an operator acts on.
#[derive(Debug, PartialEq)]
struct Gist {
    can_write: Option<bool>,
    spare_failures: Option<usize>,
    is_healthy: bool,
    /// The last state of each member, with the name of its log if it has one of its own.
    states: Vec<(Option<String>, State)>,
    /// The causes of the findings.
    causes: Vec<(Cause, Certainty)>,
    /// The causes that are called shown, also those that a deeper one keeps from being a finding.
    shown: Vec<Cause>,
    has_lasting_cause: bool,
    has_separate_leaders: bool,
}

impl Gist {
    fn new(cluster: &Cluster) -> Self {
        let mut states = Vec::new();
        for member in &cluster.members {
            let log = member.files.iter().min().map(|name| name.trim_end_matches(ROTATED).to_owned());
            states.extend(member.states.last().map(|last| (log, last.state)));
        }
        states.sort();

        let examples = cluster.findings.iter().map(|finding| &finding.example);
        let of_outages =
            cluster.outages.iter().flat_map(|outage| outage.kept_going_by.iter().chain([&outage.why]));
        let shown = examples.clone().chain(of_outages).filter(|why| why.certainty == Certainty::Shown);
        let mut shown: Vec<Cause> = shown.map(|why| why.cause).collect();

        // What is shown of all members holds for a majority, and for the leader.
        for why in
            examples.clone().filter(|why| (why.cause, why.certainty) == (Cause::AllDown, Certainty::Shown))
        {
            shown.push(Cause::QuorumDown);
            shown.extend(why.summary.contains("shut down").then_some(Cause::Shutdown));
        }

        // The only voter is the leader too.
        if examples.clone().any(|why| why.summary == "The only voter was shut down") {
            shown.push(Cause::Shutdown);
        }

        // A state that the member's own log shows is as sure.
        let with_log = cluster.members.iter().filter(|member| !member.files.is_empty());
        for period in with_log.flat_map(|member| &member.states) {
            match period.state {
                State::Down | State::FailingToStart => shown.push(Cause::MemberDown),
                State::Removed => shown.push(Cause::Membership),
                _ => {}
            }
        }

        Self {
            can_write: cluster.standing.can_write,
            spare_failures: cluster.standing.spare_failures,
            is_healthy: cluster.standing.is_healthy,
            states,
            causes: examples.map(|why| (why.cause, why.certainty)).collect(),
            shown,
            has_separate_leaders: !cluster.standing.separate_leaders.is_empty(),
            has_lasting_cause: cluster.findings.iter().any(|finding| finding.goes_on),
        }
    }

    /// Whether it has the same answer, serving members and first cause. Whether an absent member is called
    /// down or silent may differ, since that only repeats how calls to it fail.
    fn has_answer_of(&self, whole: &Self) -> bool {
        let answer = |gist: &Self| {
            let serving: Vec<_> =
                gist.states.iter().filter(|(_, state)| *state == State::Serving).cloned().collect();
            (gist.can_write, gist.spare_failures, serving, gist.causes.first().map(|(cause, _)| *cause))
        };
        answer(self) == answer(whole)
    }

    /// Whether all that it states as a fact is stated as one for the whole logs too.
    fn claims_no_more_than(&self, whole: &Self) -> bool {
        self.answers_no_more_than(whole) && (whole.is_split() || self.has_states_of(whole))
    }

    /// The same for the answer, the margin, health and the causes.
    fn answers_no_more_than(&self, whole: &Self) -> bool {
        // Of several only voters, each can write, as its log alone rightly says.
        if whole.has_separate_leaders {
            return self.can_write != Some(false) && self.spare_failures <= Some(0);
        }

        let mut shown = self.causes.iter().filter(|(_, certainty)| *certainty == Certainty::Shown);
        // Each side of a split rightly shows that the other side is not in its configuration.
        let are_causes_true = shown.all(|(cause, _)| {
            whole.shown.contains(cause) || (whole.is_split() && *cause == Cause::Membership)
        });
        let is_health_true = !self.is_healthy || !whole.has_lasting_cause;

        (self.can_write.is_none() || self.can_write == whole.can_write)
            && self.spare_failures <= whole.spare_failures
            && are_causes_true
            && (is_health_true || whole.is_split())
    }

    /// Whether no member with a log is wrongly said to serve, or not to.
    fn has_states_of(&self, whole: &Self) -> bool {
        self.states.iter().filter(|(log, _)| log.is_some()).all(|(log, state)| {
            let serves = whole.states.contains(&(log.clone(), State::Serving));
            match state {
                State::Unknown => true,
                // Unless the cluster can write, a report gives only the member's role.
                State::Serving => serves || self.can_write != Some(true),
                _ => !serves,
            }
        })
    }

    /// Whether the members have formed two clusters. A part of the logs may then describe either.
    fn is_split(&self) -> bool {
        self.states.iter().any(|(_, state)| *state == State::InAnotherCluster)
    }
}

fn fixtures() -> Vec<(String, Files)> {
    let name = |path: &Path| path.file_name().unwrap().to_string_lossy().into_owned();
    let read = |file: &PathBuf| (name(file), fs::read_to_string(file).unwrap());
    let folders = entries(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/fixtures/troubles"));
    folders.iter().map(|folder| (name(folder), entries(folder).iter().map(read).collect())).collect()
}

/// The one cluster in these logs, without its past before a restore.
fn present(files: &Files) -> Cluster {
    let mut clusters = clusters(files);
    clusters.retain(|cluster| !cluster.is_superseded);
    assert_eq!(clusters.len(), 1);
    clusters.remove(0)
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<PathBuf> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

/// Changes every fixture, and asks `holds` about the gist after the change and the one before it.
fn check(mut change: impl FnMut(&mut Files, &Cluster, &mut Dice), holds: impl Fn(&Gist, &Gist) -> bool) {
    let mut failures = Vec::new();
    let mut changes = 0;
    for (folder, files) in fixtures() {
        let whole = present(&files);
        let before = Gist::new(&whole);

        // Logs that no longer show a restore are right to give the causes from before it.
        let shown = clusters(&files).iter().flat_map(|part| Gist::new(part).shown).collect();
        let with_past = Gist { shown, ..Gist::new(&whole) };

        // Without the only log of the last turn of events, the others rightly describe an earlier state.
        let elections = whole.leaders.iter().map(|reign| reign.from);
        let last_turn = elections.chain(whole.failed_writes.iter().map(|period| period.from)).max();

        let mut dice = Dice(TestRunner::new(limits::seeded()));
        for _ in 0..ROUNDS {
            let mut changed = files.clone();
            change(&mut changed, &whole, &mut dice);
            if changed == files {
                continue;
            }

            changes += 1;
            let lines: Vec<_> = changed.iter().map(|(name, text)| (name, text.lines().count())).collect();
            for after in clusters(&changed)
                .iter()
                .filter(|cluster| !cluster.is_superseded)
                .filter(|cluster| changed.len() >= files.len() || Some(cluster.until) >= last_turn)
                .map(Gist::new)
                .filter(|after| !holds(after, &before) && !holds(after, &with_past))
            {
                failures.push(format!("{folder} {lines:?}\n  {before:?}\n  {after:?}"));
            }
        }
    }
    assert!(changes > 0, "the change applies to no fixture");
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn a_rotation_changes_nothing() {
    let rotate = |files: &mut Files, _: &Cluster, dice: &mut Dice| {
        for (name, text) in std::mem::take(files) {
            let (older, newer) = text.split_at(dice.place_in(&text));
            files.extend([(name.clone(), newer.into()), (name + ROTATED, older.into())]);
        }
    };
    check(rotate, Gist::eq);
}

#[test]
fn the_lines_of_bystanders_change_nothing() {
    let texts: Vec<&str> = crate::known::rows().map(|row| row.wordings[0].text).collect();
    let intrude = |files: &mut Files, whole: &Cluster, dice: &mut Dice| {
        for (_, log) in files {
            // The line gets the time and the prefix of the one that it is put before.
            let place = dice.place_in(log);
            let next = log[place..].lines().next().unwrap_or_default();
            let error = texts[dice.below(texts.len())];
            let (mark, line) = match whole.system {
                System::Etcd => {
                    let package = ["auth", "grpcproxy", "gadget"][dice.below(3)];
                    (r#""caller""#, format!(r#""caller":"{package}/store.go:1","msg":"failed: {error}"}}"#))
                }
                System::Vault => (" [", format!(" [ERROR] expiration: failed to revoke lease: {error}")),
                System::Nomad => (" [", format!(" [ERROR] client.alloc_runner: prerun failed: {error}")),
                _ => (" [", format!(" [WARN]  agent: Check socket connection failed: {error}")),
            };
            if let Some((prefix, _)) = next.split_once(mark) {
                let prefix = prefix.replace("fatal", "warn").replace("panic", "warn");
                log.insert_str(place, &format!("{prefix}{line}\n"));
            }
        }
    };
    check(intrude, Gist::eq);
}

#[test]
fn another_wording_for_an_absent_peer_changes_neither_answer_nor_cause() {
    const WORDINGS: [&str; 3] = ["i/o timeout", "connect: no route to host", "lookup peer: no such host"];
    let mut wordings = WORDINGS.iter().cycle();
    let reword = |files: &mut Files, whole: &Cluster, _: &mut Dice| {
        // There the peer is not absent, and the refusal is the evidence.
        if whole.findings.iter().any(|finding| finding.example.summary.contains("loopback")) {
            return;
        }

        let wording = wordings.next().unwrap();
        for (_, text) in files {
            *text = text.replace("connect: connection refused", wording);
        }
    };
    check(reword, Gist::has_answer_of);
}

#[test]
fn a_lost_beginning_makes_no_report_surer_or_false() {
    let cut = |files: &mut Files, _: &Cluster, dice: &mut Dice| {
        for (_, text) in files {
            text.drain(..dice.place_in(&text[..text.floor_char_boundary(text.len() / 2)]));
        }
    };
    check(cut, Gist::claims_no_more_than);
}

#[test]
fn a_missing_log_makes_no_report_surer_or_false() {
    let lose = |files: &mut Files, _: &Cluster, dice: &mut Dice| {
        let (lost, _) = files[dice.below(files.len())].clone();
        files.retain(|(name, _)| !name.starts_with(&lost));
    };
    check(lose, Gist::claims_no_more_than);
}

#[test]
fn a_shifted_clock_makes_no_report_surer_or_false() {
    let shift = |files: &mut Files, whole: &Cluster, dice: &mut Dice| {
        let by = SECOND * [-40, -3, -1, 1, 3, 40][dice.below(6)];
        let member = dice.below(files.len());
        let shifted = |line: &str| {
            let (prefix, timed) = line.split_at(line.find(&format!("{}T", whole.from.day()))?);
            let (stamp, rest) = Stamp::parse(timed)?;
            let time = stamp.time + by;
            Some(format!("{prefix}{}T{}Z{rest}", time.day(), time.clock()))
        };
        files[member].1 =
            files[member].1.split_inclusive('\n').map(|line| shifted(line).unwrap_or(line.into())).collect();
    };

    // A shift that no vote gives away makes the logs end at different moments. The members' last states may
    // then be of different moments too, but not under a definite answer.
    check(shift, |after, whole| match after.can_write {
        Some(_) => after.claims_no_more_than(whole),
        None => after.answers_no_more_than(whole),
    });
}

#[test]
fn a_healthy_cluster_gets_no_cause_without_the_first_half_of_each_log() {
    let mut healthy = fixtures();
    healthy.retain(|(_, files)| present(files).standing.is_healthy);
    assert!(!healthy.is_empty());

    for (folder, mut files) in healthy {
        for (_, text) in &mut files {
            *text = text.split_inclusive('\n').skip(text.lines().count() / 2).collect();
        }
        for cluster in clusters(&files).into_iter().filter(|cluster| !cluster.is_superseded) {
            let causes = Gist::new(&cluster).causes;
            assert!(causes.iter().all(|(cause, _)| *cause == Cause::Unknown), "{folder}: {causes:?}");
        }
    }
}
