//! One page that teaches Raft by recorded runs.

use anyhow::anyhow;
use squall_core::time::{Duration, Time};
use squall_language::scenario::{self, shipped};
use squall_page::{Lesson, Recorder};
use squall_render::run_page::sheet;
use squall_runner::Run;

/// A scenario that comes with Squall, how much of it is shown, and what it teaches.
const LESSONS: [(&str, Duration, Lesson); 10] = [
    (
        "cold-start",
        Duration::from_millis(600),
        Lesson::new(
            "Electing a leader",
            "Raft keeps the same log of commands on several nodes. One of them leads, and all commands go through it. At first \
             nobody leads. Press Play and see how they agree on one.",
        ),
    ),
    (
        "elections/split-votes",
        Duration::from_secs(1),
        Lesson::new(
            "A split vote",
            "Here all timers run out at nearly the same time. Each node votes for itself, nobody has a majority, and they have to \
             try again. That is why timers are random.",
        ),
    ),
    (
        "steady-load",
        Duration::from_millis(400),
        Lesson::new(
            "Copying the log",
            "Clients send commands to the leader, which copies them to the others. An entry that a majority has on disk is \
             committed: it will never be lost. Watch the logs of the nodes.",
        ),
    ),
    (
        "elections/figure-7",
        Duration::from_secs(1),
        Lesson::new(
            "Logs that differ",
            "Crashes have left the logs in disorder, as in figure 7 of the Raft paper. A node can win only if its log is at \
             least as complete as those of a majority. The new leader then makes all others like its own.",
        ),
    ),
    (
        "bugs/commit-old-term-by-count",
        Duration::from_millis(700),
        Lesson::new(
            "When a majority is not enough",
            "Figure 8 of the Raft paper, with a mistake built in: the leader commits an entry of an earlier term as soon as a \
             majority has it. See how a committed entry is lost, and follow the causes back.",
        ),
    ),
    (
        "majority-partition",
        Duration::from_secs(15),
        Lesson::new(
            "A network in two parts",
            "The leader is cut off with a minority. It still thinks that it leads, but can commit nothing. The majority elects \
             another one, and goes on.",
        ),
    ),
    (
        "core/deaf-pre-vote",
        Duration::from_secs(10),
        Lesson::new(
            "Asking before an election",
            "One node hears nobody, so its timer runs out again and again. With pre-votes it first asks whether it could win, \
             and disturbs nobody.",
        ),
    ),
    (
        "membership/grow",
        Duration::from_secs(6),
        Lesson::new(
            "Adding nodes",
            "A cluster of three becomes one of five while clients use it. Two spares wait to be added. Each first gets the log, and only then a vote.",
        ),
    ),
    (
        "membership/late-learner",
        Duration::from_secs(34),
        Lesson::new(
            "Snapshots",
            "Logs can't grow for ever. A node saves its state as a snapshot and drops the old entries. A follower that \
             is too far behind gets the snapshot instead.",
        ),
    ),
    (
        "reads/deposed-leader-index",
        Duration::from_secs(10),
        Lesson::new(
            "Reading the truth",
            "A leader that is cut off does not know that another one writes. So before it answers a read it asks a majority \
             whether it still leads. Cut off, it gets no answer, and gives none.",
        ),
    ),
];

/// Runs the scenario of each lesson, and returns the HTML page with them all.
pub(crate) fn page() -> anyhow::Result<String> {
    let mut sheets = Vec::new();
    for (name, length, lesson) in LESSONS {
        let text =
            shipped::find(name).first().map(|file| file.text).ok_or_else(|| anyhow!("{name} is missing"))?;
        let (plan, _) = scenario::read(text).map_err(|errors| anyhow!("{name}: {errors}"))?;

        let end = Time::ZERO + length.min(plan.duration);
        let mut recorder = Recorder::default();
        let mut run = Run::new(&plan).until(end).observed_by(&mut recorder).judge();
        run.outcome.file = Some(name.into());
        sheets.push(sheet(&plan, &run.report(), recorder, Some(lesson)));
    }
    Ok(squall_page::render("Learn Raft", &sheets))
}
