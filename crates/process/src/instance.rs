//! One life of a node inside a child: asks it for steps, and refuses answers that break the protocol.

use crate::child::{Child, shown};
use crate::memory::Recall;
use crate::program::{Children, Lent};
use crate::protocol::{Answer, Effect, Input, Question, State};
use crate::witness::{Recording, difference};
use squall_core::ids::NodeId;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// A node may answer with this many bytes at once, and earns [`BYTES_PER_MICROSECOND`] as its time passes.
/// That bounds what it can pile up on simulated disks and links.
const MOST_BYTES: u64 = 64_000_000;
const BYTES_PER_MICROSECOND: u64 = 64;

static INSTANCES: AtomicU64 = AtomicU64::new(1);

/// An exception of the software, as text that is safe for a terminal.
pub(crate) struct Panic {
    pub(crate) message: String,
    pub(crate) traceback: Option<String>,
}

pub(crate) struct Instance {
    children: Arc<Children>,
    child: Lent,
    node: NodeId,
    number: u64,
    steps: u64,
    /// The time of the last step, and its two lines.
    now: u64,
    question: String,
    answer: String,
    /// The bytes that its answers may still have.
    credit: u64,
    recording: Option<Recording>,
    recall: Recall,
    /// Whether the child has had a step of it.
    is_in_child: bool,
}

impl Instance {
    pub(crate) fn new(children: &Arc<Children>, node: NodeId) -> Self {
        Self {
            children: Arc::clone(children),
            child: children.lend(),
            node,
            number: INSTANCES.fetch_add(1, Ordering::Relaxed),
            steps: 0,
            now: 0,
            question: String::new(),
            answer: String::new(),
            credit: MOST_BYTES,
            recording: children.witness.recording(),
            recall: children.memory.recall(),
            is_in_child: false,
        }
    }

    /// Makes a step.
    pub(crate) fn step(&mut self, now: u64, input: &Input) -> Result<(Vec<Effect>, State), Panic> {
        self.credit = MOST_BYTES.min(self.credit + (now - self.now) * BYTES_PER_MICROSECOND);
        self.now = now;
        self.steps += 1;

        let question =
            serde_json::to_string(&Question { step: self.steps, now, input }).expect("a question is JSON");
        self.answer = self.answer_to(&question);
        self.question = question;
        self.pay_for(self.answer.len());

        match serde_json::from_str(&self.answer) {
            Err(error) => self.refuse(&format!("its answer is invalid: {error}")),
            Ok(Answer { step, .. }) if step != self.steps => {
                self.refuse("its answer names another step; write one line for each input but `stop`")
            }
            Ok(Answer { panic: Some(message), traceback, .. }) => {
                let traceback = traceback.map(|text| Vec::from_iter(text.lines().map(shown)).join("\n"));
                Err(Panic { message: shown(&message), traceback })
            }
            Ok(Answer { state: Some(state), effects, .. }) => Ok((effects, state)),
            Ok(_) => self.refuse("its answer has neither `state` nor `panic`"),
        }
    }

    /// The line for the child: the number of this instance, and then the fields of a question.
    fn line(&self, question: &str) -> String {
        format!("{{\"instance\":{},{}\n", self.number, question.trim_start_matches('{'))
    }

    /// The answer from memory, or else from the child.
    fn answer_to(&mut self, question: &str) -> String {
        let skipped = match self.recall.answer(question) {
            Ok(answer) => return answer,
            Err(skipped) => skipped,
        };
        for (step, (earlier, once)) in (1..).zip(skipped) {
            if let Some(difference) = difference(&earlier, &once, &self.step_child(&earlier)) {
                self.children
                    .differ(&format!("a second run differs in step {step} of {}\n{difference}", self.node));
            }
        }
        self.step_child(question)
    }

    fn step_child(&mut self, question: &str) -> String {
        let line = self.line(question);
        let answer = self.ask(&mut self.child.lock().expect("no holder panics"), &line);
        self.is_in_child = true;
        self.recall.add(question, &answer);
        if let Some(recording) = &mut self.recording {
            recording.add(&line, &answer);
        }
        answer
    }

    /// Counts bytes that Squall may have to keep for this node.
    pub(crate) fn pay_for(&mut self, bytes: usize) {
        self.credit = self.credit.checked_sub(bytes as u64).unwrap_or_else(|| {
            self.refuse(&format!(
                "it floods Squall with more than {BYTES_PER_MICROSECOND} MB a simulated second"
            ))
        });
    }

    /// The two lines of the last step, for a message.
    pub(crate) fn last_step(&self) -> String {
        format!("  input   {}\n  answer  {}", shown(&self.line(&self.question)), shown(&self.answer))
    }

    fn ask(&self, child: &mut Child, question: &str) -> String {
        child
            .ask(question)
            .unwrap_or_else(|why| self.fail(child, &why, &format!("  input   {}", shown(question))))
    }

    fn refuse(&self, why: &str) -> ! {
        self.fail(&mut self.child.lock().expect("no holder panics"), why, &self.last_step())
    }

    fn fail(&self, child: &mut Child, why: &str, lines: &str) -> ! {
        self.children.fail(&format!(
            "in a step of {}: {}\n{lines}\n{}",
            self.node,
            shown(why),
            child.last_words()
        ))
    }

    /// Repeats recorded steps in the witness, and gives up at the first that differs.
    fn repeat(&self, recording: &Recording) {
        let mut witness = self.children.witness.child.lock().expect("no holder panics");
        let witness = witness.get_or_insert_with(|| self.children.start_another());
        for (step, (question, once)) in (1..).zip(&recording.steps) {
            if let Some(difference) = difference(question, once, &self.ask(witness, question)) {
                self.children.differ(&format!(
                    "a second process differs in step {step} of {}\n{difference}",
                    self.node
                ));
            }
        }
        witness.stop(self.number);
    }
}

impl Drop for Instance {
    fn drop(&mut self) {
        // The child has never heard of a node that ends before its first step, or has only repeated another.
        if !self.is_in_child {
            return;
        }
        self.child.lock().expect("no holder panics").stop(self.number);
        self.children.memory.keep(std::mem::take(&mut self.recall));
        self.children.witness.count(self.steps, self.recording.as_ref());
        if let Some(recording) = &self.recording {
            self.repeat(recording);
        }
    }
}
