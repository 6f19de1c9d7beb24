//! What each fault and each defence did in a run.
//!
//! A run passes also if its fault hits nothing, or if its defence never comes into play. So the report of a
//! run calls these *idle*, and a hunt names what was idle in all its runs. Both ask this module.
//!
//! To take effect is to act, not to harm or to help. Only a comparison of runs shows that.

mod defences;
mod faults;
mod features;

pub use features::Feature;

use serde::{Serialize, Serializer};
use squall_core::plan::{Plan, Transport};
use squall_core::trace::{Act, ActionKind};
use squall_judges::format::{count, counted};
use squall_judges::{Assessment, Metrics};

/// What a fault, a storm or a defence did.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Effect {
    /// The id or the place of a fault, or the name of a defence.
    pub name: String,
    /// The kind of fault; none for a defence.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub action: Option<ActionKind>,
    /// False if it was idle.
    pub took_effect: bool,
    /// What it did, or else why it was idle.
    pub text: String,
    /// The numbers of its acts.
    #[serde(serialize_with = "by_key")]
    pub counts: Vec<(Act, u64)>,
}

impl Effect {
    /// The names of all defences, in the order of reports.
    pub fn names_of_defences() -> impl Iterator<Item = &'static str> {
        defences::ALL.iter().map(|defence| defence.name)
    }

    /// Something with this name that had no effect, and why.
    pub fn idle(name: String, why: &str) -> Self {
        Self { name, action: None, took_effect: false, text: why.into(), counts: Vec::new() }
    }

    /// Adds what the same fault or defence did in another run.
    pub fn add(&mut self, other: &Self) {
        for &(act, number) in &other.counts {
            match self.counts.iter_mut().find(|(own, _)| *own == act) {
                Some((_, sum)) => *sum += number,
                None => self.counts.push((act, number)),
            }
        }
        self.text =
            Some(in_words(&self.counts)).filter(|text| !text.is_empty()).unwrap_or("took effect".into());
    }

    /// Its name, and the kind of a fault: `spike (flood)`.
    pub fn title(&self) -> String {
        match self.action {
            Some(action) if action.name() != self.name => format!("{} ({action})", self.name),
            _ => self.name.clone(),
        }
    }
}

/// The effects of a run's faults in the order of the plan, and then those of its defences.
pub(super) fn of_run(plan: &Plan, metrics: &Metrics, run: &Assessment) -> Vec<Effect> {
    let faults = faults::of_run(plan, metrics, run);
    let mut effects: Vec<Effect> = faults.iter().map(|fault| fault.effect(run.end())).collect();
    effects.extend(defences::ALL.iter().filter_map(|defence| defence.effect(plan, &metrics.acts)));
    effects.extend(of_blank_disks(metrics));
    effects
}

/// Says that software was kept from a blank disk. Otherwise its own defence would seem to have worked.
fn of_blank_disks(metrics: &Metrics) -> Option<Effect> {
    let starts = metrics.acts.unclaimed(Act::KeptSilent);
    (starts > 0).then(|| Effect {
        name: "blank disk".into(),
        action: None,
        took_effect: false,
        text: "the implementation was not started from it: Squall kept its node silent, so only the other nodes \
               were tested; `Amnesia` starts it"
            .into(),
        counts: vec![(Act::KeptSilent, starts)],
    })
}

fn skipped(why: &str) -> String {
    format!("skipped, since {why}")
}

fn by_key<S: Serializer>(counts: &[(Act, u64)], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_map(counts.iter().map(|(act, number)| (act.key(), number)))
}

/// Numbers of acts in words: `12 invalid messages rejected, none accepted`.
fn in_words(counts: &[(Act, u64)]) -> String {
    in_words_over(Transport::Datagrams, counts)
}

/// The same for the acts of faults, which may hit the packets of this transport instead of messages.
fn in_words_over(transport: Transport, counts: &[(Act, u64)]) -> String {
    let mut parts = Vec::new();
    let mut last_noun = "";
    for &(act, number) in counts {
        // A second number of the same things needs no noun, and is worth saying even if it is 0.
        let (noun, fate) = act.words();
        let noun = match act {
            Act::Cut | Act::Lost if transport.is_tcp() => "packet",
            Act::Corrupted | Act::Misdirected if transport == Transport::Tcp => "packet",
            _ => noun,
        };
        let amount = match (number, noun == last_noun) {
            (0, false) => continue,
            (0, true) => "none".to_owned(),
            (_, true) => count(number),
            (_, false) => counted(number, noun),
        };
        parts.push(format!("{amount} {fate}").trim_end().to_owned());
        last_noun = noun;
    }
    parts.join(", ")
}
