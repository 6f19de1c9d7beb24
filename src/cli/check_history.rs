//! `squall check-history`: whether a history of operations is linearizable.

use super::numbers::whole;
use super::options::Printed;
use super::{Failure, Output, Status, answer};
use crate::run::check_history::{Keys, Otherwise, Stated, word};
use serde::Serialize;
use squall_core::history::assumptions::{Assumptions, FailedCas, NilRead};
use squall_core::history::ruling::Rules;
use squall_core::history::{BUDGET, Judgement};
use squall_language::scenario::{Errors, Problem, Warning};
use squall_render::json_document::JsonDocument;
use squall_render::problems;
use squall_traces::history::mistake::Mistake;
use squall_traces::history::read::{Transcript, transcribe};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Arguments of `squall check-history`.
#[derive(Debug, clap::Args)]
#[command(after_help = FORMS)]
pub(super) struct Arguments {
    /// A file with the operations of clients, from Jepsen or as JSON.
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Initial value of every key, written as in the history; by default nothing.
    #[arg(long, value_name = "VALUE", allow_hyphen_values = true)]
    initial: Option<String>,
    /// What reading nil means: the key held nothing (the default), or its value is unknown.
    #[arg(long, value_name = "MEANING")]
    nil: Option<Nil>,
    /// What a failed cas means: it had no effect, for whatever reason (the default), or the key held a value
    /// other than the expected one.
    #[arg(long, value_name = "MEANING")]
    failed_cas: Option<Failed>,
    #[command(flatten)]
    printed: Printed,
    /// Maximum number of steps when searching for a valid order of one key; beyond it the verdict is
    /// undecided.
    #[arg(long, value_name = "STEPS", value_parser = whole, default_value_t = BUDGET)]
    budget: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Nil {
    Nothing,
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Failed {
    NoEffect,
    Mismatch,
}

const FORMS: &str = "\
Squall recognises these formats by the beginning of the file:
  Jepsen's EDN    {:process 0, :type :invoke, :f :write, :value 1}
                  With independent keys, each value is [key value].
  Jepsen's log    INFO jepsen.util - 4 :invoke :read nil
                  The lines of history.txt are read too.
  JSON            One object per line, or an array of objects.
                  `squall run FILE --history OUT` writes this format.";

/// The longest history that is read, in bytes.
const MAX_BYTES: u64 = 256 << 20;

/// The verdicts for the JSON document.
#[derive(Serialize)]
struct Verdicts<'a> {
    keys: &'a Keys,
    #[serde(flatten)]
    otherwise: Option<&'a Otherwise>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<problems::Told>,
}

pub(super) fn check_history(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let name = arguments.file.display().to_string();
    let (text, transcript) = match understood(&arguments.file, &name, output) {
        Ok(understood) => understood,
        Err(refused) if arguments.printed.is_json() => {
            answer::note_error(&refused.failure.to_string());
            answer::give(document(&name, answer::NO_HISTORY, &refused));
            return Ok(Status::BadInput);
        }
        Err(refused) => return Err(refused.failure),
    };

    let rules = arguments.rules(&transcript);
    let keys = Keys::judge(&rules, &transcript, &text);
    let examined = keys.has_completed_operation();
    let verdict = keys.verdict();
    let status = match verdict {
        Judgement::Linearizable if examined => Status::Held,
        Judgement::Linearizable | Judgement::Undecided => Status::Vacuous,
        Judgement::NotLinearizable => Status::Unsafe,
    };
    let said = if examined { word(verdict) } else { "vacuous: no operation completed" };
    let otherwise =
        if examined { Otherwise::find(arguments.stated(), &rules, &transcript, verdict) } else { None };

    let warnings: Vec<Problem> = transcript.warnings.into_iter().map(problem).collect();
    if arguments.printed.is_json() {
        let warnings = warnings.iter().map(|warning| problems::Told::new(&text, warning)).collect();
        let verdicts = Verdicts { keys: &keys, otherwise: otherwise.as_ref(), warnings };
        answer::give(document(&name, said, &verdicts));
    } else {
        for warning in warnings.into_iter().map(Warning::of) {
            output.warn(&name, &text, &warning);
        }
        let condition = otherwise.map_or(String::new(), |otherwise| format!(", {otherwise}"));
        output.print(keys.text(arguments.budget) + &format!("verdict: {said}{condition}\n"))?;
    }
    Ok(status)
}

impl Arguments {
    const fn stated(&self) -> Stated {
        Stated {
            initial: self.initial.is_some(),
            nil: self.nil.is_some(),
            failed_cas: self.failed_cas.is_some(),
        }
    }

    /// The rules by which this history is judged.
    fn rules(&self, transcript: &Transcript) -> Rules {
        let values = &transcript.values;
        let assumptions = Assumptions {
            initial: self.initial.as_ref().map_or(values.nil(), |value| values.state(value)),
            nil_read: if self.nil == Some(Nil::Unknown) { NilRead::Unknown } else { NilRead::Nothing },
            failed_cas: match self.failed_cas {
                Some(Failed::Mismatch) => FailedCas::Mismatch,
                Some(Failed::NoEffect) | None => FailedCas::NoEffect,
            },
        };
        let (nil, counts_writes) = (values.nil(), transcript.counts_writes);
        Rules { assumptions, nil, counts_writes, budget: self.budget }
    }
}

/// The JSON document about a file.
fn document(file: &str, verdict: &str, rest: &impl Serialize) -> JsonDocument {
    #[derive(Serialize)]
    struct Document<'a, T> {
        file: &'a str,
        verdict: &'a str,
        #[serde(flatten)]
        rest: &'a T,
    }
    JsonDocument::new(&Document { file, verdict, rest })
}

/// Why a file can't be read as a history, as text and for the JSON document.
#[derive(Serialize)]
struct Refused {
    #[serde(skip)]
    failure: Failure,
    errors: Vec<problems::Told>,
    /// Number of errors that are not listed.
    more: usize,
}

/// The text of a file and the history in it.
fn understood(path: &Path, name: &str, output: &Output) -> Result<(Arc<str>, Transcript), Refused> {
    let bad = |line: Option<usize>, message: String| {
        let place = line.map_or(String::new(), |line| format!("{name}: line {line}: "));
        let failure = Failure::bad_input(format!("{place}{message}"));
        output.annotations.bad_file(name, &message);
        Refused { failure, errors: vec![problems::Told::of_file(message, line)], more: 0 }
    };
    let text = output.files.text(path, MAX_BYTES, "history").map_err(|error| match error.line {
        None => bad(None, error.to_string()),
        line => bad(line, "expected text in UTF-8, found something else".into()),
    })?;
    let mistakes = match transcribe(&text) {
        Ok(transcript) => return Ok((text, transcript)),
        Err(mistakes) => mistakes,
    };
    let problems = mistakes.first.into_iter().map(problem).collect();
    let errors = Errors::of_text(problems, mistakes.more).ok_or_else(|| bad(None, "no history".into()))?;
    let (told, more) = problems::Told::errors(&text, &errors);
    Err(Refused { failure: output.reject(name, &text, &errors), errors: told, more })
}

fn problem(mistake: Mistake) -> Problem {
    let Mistake { place, message, help, beside, .. } = mistake;
    let beside = beside.map(|(place, label)| (place.start..place.end, label.to_owned()));
    Problem::of_text(Some(place.start..place.end), message, help, beside)
}
