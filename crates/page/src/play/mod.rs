//! The engine of the live page: a scenario and an edit in, the new scenario and its run out.
//!
//! **The scenario is the whole state.** The engine keeps nothing between questions, and runs the very text
//! that it returns. So a link, a saved file and the page show the same run. Questions and answers are JSON,
//! whether a server or a worker carries them.

mod edit;
mod lessons;
mod limits;
mod task;
#[cfg(test)]
mod tests;

use crate::packed::Effort;
use crate::{Additions, Recorder, Sheet};
use edit::Edit;
use lessons::{FREE_PLAY, LESSONS, Lesson};
use serde::{Deserialize, Serialize};
use squall_core::collections::SharedSort;
use squall_core::plan::{Action, Implementation, Integrity, Lanes, Plan, Start, Target};
use squall_core::replica::{Bug, ReadBy};
use squall_language::{adapters, scenario};
use squall_report::Report;
use squall_runner::Run;
use std::collections::BTreeMap;
use std::num::NonZeroU64;
use task::Examiner;

/// The longest question that is worth reading, in bytes.
pub const LONGEST_QUESTION: usize = 4 * limits::SCENARIO_BYTES;

/// Answers the live page.
#[derive(Clone, Debug)]
pub struct Engine {
    /// The scenario of a page that brings none.
    first: String,
    /// What all scenarios run with, whatever they name.
    implementation: Option<Implementation>,
    objection: Objection,
    /// Whether that implementation is a solution of the Raft lab.
    is_for_lab: bool,
}

/// Says why an implementation must not get a plan that is valid for it; `None` if it may.
pub type Objection = fn(&Plan) -> Option<&'static str>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Question {
    /// None for the beginning of the lesson, or the engine's first scenario.
    scenario: Option<String>,
    /// From 1.
    lesson: Option<usize>,
    edit: Option<Edit>,
}

#[derive(Serialize)]
struct Answer {
    /// The scenario for links and further questions. It names no module.
    scenario: String,
    /// The scenario to save.
    file: String,
    /// The program that runs that file.
    program: &'static str,
    digest: String,
    sheet: String,
    /// When pre-vote is switched, in nanoseconds and in order, beginning with its state at the start.
    pre_vote: Vec<(u64, bool)>,
    bug: Option<String>,
    /// The bugs that can be planted.
    bugs: Vec<String>,
    /// What each bug does, in a sentence.
    bug_meanings: BTreeMap<&'static str, &'static str>,
    /// Which of the cures are on that hold for the whole run, by the name of their edit.
    cures: BTreeMap<&'static str, bool>,
    /// Whether messages cost a node time. If not, a flood gives them a cost, and so changes the past.
    has_costs: bool,
    /// Whether clients repeat a request whose answer is late. If not, the switch for backoff has no effect.
    has_retries: bool,
    /// The kinds of edit that the implementation can't take.
    impossible: Vec<&'static str>,
    /// Each scripted request: its time, its node and whether it reads.
    requests: Vec<(u64, u32, bool)>,
    /// The titles of all lessons.
    lessons: Vec<&'static str>,
    lesson: Option<&'static Lesson>,
    /// When the task of the lesson is solved, in nanoseconds.
    solved: Option<u64>,
}

impl Default for Engine {
    /// An engine whose page opens with five idle servers.
    fn default() -> Self {
        Self { first: without_checksums(), implementation: None, objection: |_| None, is_for_lab: false }
    }
}

impl Engine {
    /// An engine whose page opens with this plan, or else with five idle servers. All runs use
    /// `implementation`, if one is given.
    ///
    /// # Errors
    /// If the first run is beyond the limits or the implementation: a message with its remedy.
    pub fn new(
        plan: Option<&Plan>,
        implementation: Option<Implementation>,
        objection: Objection,
    ) -> Result<Self, String> {
        Self { implementation, objection, ..Self::default() }.beginning_with(plan)
    }

    /// The same for a solution of the Raft lab. Its page is in the terms of the lab.
    ///
    /// # Errors
    /// As for [`Self::new`].
    pub fn for_lab(
        plan: Option<&Plan>,
        solution: Implementation,
        objection: Objection,
    ) -> Result<Self, String> {
        Self { implementation: Some(solution), objection, is_for_lab: true, ..Self::default() }
            .beginning_with(plan)
    }

    fn beginning_with(self, plan: Option<&Plan>) -> Result<Self, String> {
        let guest =
            plan.map(|it| it.cluster.implementation).filter(|it| matches!(it, Implementation::Guest(_)));
        let first = match plan {
            Some(plan) => without_module(plan),
            // Other software may not survive a corrupted message.
            None if self.implementation.and_then(Implementation::other).is_some() => FREE_PLAY.to_owned(),
            None => self.first,
        };
        let engine = Self { first, implementation: self.implementation.or(guest), ..self };
        engine.run(Question { scenario: None, lesson: None, edit: None })?;
        Ok(engine)
    }

    /// The answer to a question of the page. What is wrong with a question is an answer, too.
    pub fn answer(&self, question: &str) -> String {
        let question =
            serde_json::from_str(question).map_err(|error| format!("this is no question: {error}"));
        let answer = match question.and_then(|question| self.run(question)) {
            Ok(answer) => serde_json::to_string(&answer),
            Err(error) => serde_json::to_string(&serde_json::json!({ "error": error })),
        };
        answer.expect("numbers and texts")
    }

    fn read(&self, text: &str) -> Result<Plan, String> {
        limits::check_text(text).map_err(|limit| self.with_remedy(&limit))?;
        let (plan, _) = scenario::read_for(text, self.implementation).map_err(|errors| {
            let problem = &errors.problems()[0];
            format!("{}\nhelp: {}", problem.message(), problem.help())
        })?;
        limits::check(&plan).map_err(|limit| self.with_remedy(&limit))?;
        (self.objection)(&plan).map_or(Ok(plan), |why| Err(why.into()))
    }

    /// Adds to a limit that was exceeded what to do about it.
    fn with_remedy(&self, limit: &str) -> String {
        // `squall run` can't run a solution of the lab.
        let recording = ", or watch a recording of it: `squall run FILE --page run.html`";
        format!("{limit}\nhelp: make it smaller{}", if self.is_for_lab { "" } else { recording })
    }

    /// The kinds of edit that the implementation of this plan can't take.
    fn impossible(&self, plan: &Plan) -> Vec<&'static str> {
        let is_impossible = |name: &&str| {
            // Each switch is tried in the position that is not its default.
            let on = *name != "checksums";
            let edit = serde_json::json!({ "at": 0, "do": name, "node": 1, "from": 1, "to": 2, "on": on });
            let (edit, mut plan) = (Edit::deserialize(edit).expect("an edit"), plan.clone());
            edit.apply(&mut plan).is_err()
                || !adapters::unexpressed(&plan).is_empty()
                || (self.objection)(&plan).is_some()
        };
        [
            "time_out",
            "get",
            "hand_over",
            "add",
            "remove",
            "pre_vote",
            "flood",
            "corrupt",
            "breaker",
            "priority",
            "checksums",
        ]
        .into_iter()
        .filter(is_impossible)
        .collect()
    }

    fn run(&self, question: Question) -> Result<Answer, String> {
        // The lessons rest on the timers and options of Squall's own Raft.
        let lessons =
            if self.implementation.and_then(Implementation::other).is_none() { LESSONS } else { &[] };
        let find =
            |number: usize| lessons.get(number.wrapping_sub(1)).ok_or(format!("there is no lesson {number}"));
        let lesson = question.lesson.map(find).transpose()?;
        let text = question.scenario.or_else(|| lesson.map(Lesson::scenario));
        let mut plan = self.read(text.as_ref().unwrap_or(&self.first))?;
        if let Some(edit) = question.edit {
            edit.apply(&mut plan)?;
            plan = self.read(&without_module(&plan))?;
        }
        let mut examiner = Examiner::new(lesson.map(|it| it.goal), &plan);
        let recorder = if self.is_for_lab { Recorder::for_lab() } else { Recorder::default() };
        let (report, sheet) =
            record(&plan, recorder, &mut examiner).map_err(|limit| self.with_remedy(&limit))?;
        let implementation = plan.cluster.implementation;
        let bugs = Bug::ALL.iter().filter(|_| implementation == Implementation::Squall);
        Ok(Answer {
            scenario: without_module(&plan),
            file: scenario::write(&plan.without_sites()),
            program: implementation.program(),
            digest: report.digest.to_string(),
            sheet: sheet.packed,
            pre_vote: pre_vote(&plan),
            bug: plan.cluster.raft.bug.map(|bug| format!("{bug:?}")),
            bugs: bugs.map(|bug| format!("{bug:?}")).collect(),
            bug_meanings: bug_meanings(),
            cures: BTreeMap::from([
                ("breaker", plan.cluster.rpc.breaker.is_some()),
                ("priority", plan.cluster.cpu.lanes == Lanes::Two),
                ("checksums", plan.cluster.integrity != Integrity::Unchecked),
                ("read_index", plan.cluster.raft.reads.by == ReadBy::Index),
                ("backoff", plan.clients.as_ref().is_some_and(|clients| clients.backoff.after_silence)),
            ]),
            has_costs: plan.cluster.cpu.cost_per_frame.nanos() > 0,
            has_retries: plan.clients.as_ref().is_some_and(|clients| clients.retry_after.is_some()),
            requests: plan.requests().iter().map(|it| (it.at.nanos(), it.node.0, it.reads)).collect(),
            impossible: self.impossible(&plan),
            lessons: lessons.iter().map(|it| it.title).collect(),
            lesson,
            solved: examiner.solved(&report).map(|time| time.nanos()),
        })
    }
}

/// The five idle servers with no remedy switched on, so that each failure first shows its harm.
fn without_checksums() -> String {
    FREE_PLAY.replace("voters: 5", "voters: 5, integrity: Unchecked")
}

/// The sentences of the reference about planted bugs, by their names.
fn bug_meanings() -> BTreeMap<&'static str, &'static str> {
    let sections = scenario::vocabulary::vocabulary().filter(|section| section.name == "Bug");
    sections.flat_map(|section| section.entries.iter()).map(|entry| (entry.name, entry.about)).collect()
}

/// The text of a plan, for Squall's own Raft if it names a module.
fn without_module(plan: &Plan) -> String {
    let mut plan = plan.without_sites();
    if let Implementation::Guest(_) = plan.cluster.implementation {
        plan.cluster.implementation = Implementation::Squall;
    }
    scenario::write(&plan)
}

/// Runs a plan, unless it has more events than the page takes.
fn record(plan: &Plan, mut recorder: Recorder, examiner: &mut Examiner) -> Result<(Report, Sheet), String> {
    let most = plan.events.map_or(limits::EVENTS, |own| own.get().min(limits::EVENTS));
    let plan = &Plan { events: NonZeroU64::new(most), ..plan.clone() };
    let run = Run::new(plan).observed_by(&mut recorder).observed_by(examiner).one_of_many().judge();
    if run.outcome.events >= limits::EVENTS || recorder.has_overflowed() {
        return Err(limits::too_many_events());
    }

    let report = run.report();
    let sheet = Sheet::with_effort(plan, &report, recorder, Additions::default(), Effort::Quick);
    Ok((report, sheet))
}

fn pre_vote(plan: &Plan) -> Vec<(u64, bool)> {
    let switches = plan.faults.iter().filter_map(|fault| match (&fault.action, fault.start) {
        (Action::Configure { target: Target::All, raft }, Start::At(at))
            if raft.names.contains(&"pre_vote") =>
        {
            Some((at.nanos(), raft.options.pre_vote))
        }
        _ => None,
    });
    let mut all: Vec<_> = std::iter::once((0, plan.cluster.raft.pre_vote)).chain(switches).collect();
    all.sort_shared_by_key(|(at, _)| *at);
    all
}
