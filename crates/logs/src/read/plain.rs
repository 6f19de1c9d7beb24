//! Lines without a level: what a program prints beside its log, what it hands to syslog, and what systemd,
//! the kernel or a container runtime say about it.

use super::entry::{Entry, Style};
use super::meaning::{Banner, Meaning};
use super::programs::Program;
use crate::diagnosis::Level;
use crate::event::Fact;
use crate::text::{begins, scan};

/// Programs that log about the processes of others.
const SUPERVISORS: [&str; 7] = ["systemd", "kernel", "kubelet", "containerd", "dockerd", "crio", "podman"];

/// Words that tell of trouble, in lower case. Each also stands for the words that begin with it.
const TROUBLE: [&str; 30] = [
    "alarm",
    "blocked",
    "can't",
    "cannot",
    "conflict",
    "corrupt",
    "couldn't",
    "denied",
    "error",
    "exceed",
    "fail",
    "fatal",
    "invalid",
    "kill",
    "lost",
    "mismatch",
    "missing",
    "must",
    "no",
    "not",
    "oom",
    "panic",
    "refus",
    "reject",
    "slow",
    "timed",
    "too",
    "unable",
    "unexpected",
    "unknown",
];

/// Words of up to this length count only if they stand alone.
const SHORT_WORD: usize = 3;

/// Lines after `==> ` that are no failure.
const NOTICES: [&str; 15] = [
    "No configuration files",
    "Starting",
    "Loaded",
    "Log data",
    "Joining",
    "WARNING",
    "Caught signal",
    "Gracefully",
    "Reloading",
    "Newer",
    "Failed to check for updates",
    "Consul agent",
    "Nomad agent",
    "Vault ",
    "OpenBao ",
];

/// How programs begin the message with which they refuse to start.
const REFUSALS: [&str; 6] = [
    "Error ",
    "Error: ",
    "error loading configuration",
    "flag provided but not defined",
    "invalid value \"",
    "Failed to lock memory",
];

/// Adds what a line without a level says. `program` is the one that syslog names.
pub(super) fn add_to<'a>(meaning: &mut Meaning<'a>, entry: &'a Entry<'_>, program: &str) {
    let text = entry.whole;
    let is_logged = meaning.system.is_some();
    let called = Program::called(program).filter(|program| program.name.is_none());
    meaning.system = meaning.system.or(called.map(|program| program.system));

    // etcd's errors begin in lower case, like those that end other programs.
    let may_be_printed = !is_logged && meaning.is_empty();
    if text.starts_with("panic: ") || text.starts_with("fatal error: ") {
        meaning.level = Level::Fatal;
        meaning.add(Fact::Panicked, None);
    } else if entry.is_continuation {
        meaning.level = Level::Warning;
    } else if may_be_printed && is_refusal(text) {
        meaning.level = Level::Fatal;
        meaning.banner = Some(Banner::Failure);
        meaning.add(Fact::StartFailed, None);
    } else if is_stack_trace(text) {
        meaning.is_complaint = false;
        meaning.function = failed_function(text);
    } else if (may_be_printed && banner(text, meaning).is_some()) || is_help(entry) {
        meaning.is_complaint = false;
    } else if has_trouble(text) {
        meaning.level = Level::Warning;
    } else if !meaning.is_complaint && meaning.is_empty() && !entry.is_indented {
        // Whatever else a program says may be its last words.
        meaning.is_complaint = true;
        meaning.is_remark = true;
    }

    if meaning.system.is_none() && (meaning.level > Level::Info || is_stack_trace(text)) {
        meaning.hint = Program::named_in(text);
    }
}

/// The title in a line such as `==> etcd [0123] <==`, with which `minikube logs` and `tail` begin a section.
pub(super) fn title_of_section(line: &str) -> Option<&str> {
    const LONGEST: usize = 300;

    let title = line.trim_end().strip_suffix(" <==")?.trim_start_matches(['*', ' ']).strip_prefix("==> ")?;
    (title.len() <= LONGEST).then_some(title)
}

fn is_refusal(text: &str) -> bool {
    match text.strip_prefix("==> ") {
        // `tail` puts the name of each file between arrows.
        Some(text) => !text.ends_with("<==") && !NOTICES.iter().any(|notice| text.starts_with(notice)),
        None => REFUSALS.iter().any(|words| text.starts_with(words)),
    }
}

fn is_stack_trace(text: &str) -> bool {
    let has_arguments = text.contains("(0x") || text.contains("{0x");
    let is_one_word = !text.contains(' ');
    let is_function = is_one_word && (text.ends_with(')') || text.contains(".com/") || text.contains(".io/"));
    let is_file = text.contains(".go:") && text.split(' ').count() <= 5;
    has_arguments
        || is_function
        || is_file
        || text.starts_with("goroutine ")
        || text.starts_with("created by ")
}

/// The function in a line of a stack trace, unless that only passes a panic on.
fn failed_function(text: &str) -> Option<&str> {
    const MESSENGERS: [&str; 6] = ["runtime.", "runtime/", "log.", "zap", "capnslog.", "Logger)."];

    let (path, _) = text.strip_suffix(')')?.rsplit_once('(')?;
    let function = path.rsplit_once("/vendor/").map_or(path, |(_, function)| function);
    let is_messenger = MESSENGERS.iter().any(|part| function.contains(part));
    (function.contains('.') && !function.contains(' ') && !is_messenger).then_some(function)
}

/// Whether it is a line of the help that a program prints after a wrong flag. Those are indented by spaces.
fn is_help(entry: &Entry<'_>) -> bool {
    let is_sentence = entry.whole.starts_with(char::is_uppercase) || entry.whole.starts_with('-');
    entry.is_indented && is_sentence
}

/// Reads the lines that HashiCorp's programs print above their log.
fn banner<'a>(text: &'a str, meaning: &mut Meaning<'a>) -> Option<()> {
    if let Some(notice) = text.strip_prefix("==> ").filter(|notice| !notice.ends_with("<==")) {
        let is_start = notice.starts_with("Starting ") || notice.ends_with(" server configuration:");
        if is_start {
            let program = Program::named_in(notice)?;
            meaning.system = Some(program.system);
            meaning.program = program.name;
            meaning.banner = Some(Banner::Start);
        } else if notice.ends_with("shutdown triggered") {
            meaning.banner = Some(Banner::Shutdown);
        } else if matches!(notice, "Caught signal: terminated" | "Caught signal: interrupt") {
            meaning.add(Fact::Signalled, None);
        }
        return Some(());
    }

    let (key, value) = text.split_once(": ")?;
    match key {
        "Version" => {
            let version = value.split([' ', ',', '\'']).map(|word| word.trim_start_matches('v'));
            let mut version = version.filter(|word| word.starts_with(|letter: char| letter.is_ascii_digit()));
            meaning.settings.version = version.next().map(str::to_owned);
        }
        "Node name" => meaning.banner_name = Some(value.trim_matches('\'')),
        "Cluster Address" => meaning.banner_name = Some(value),
        "Advertise Addrs" => meaning.banner_name = scan(value, "*RPC: *;").map(|[_, address]| address),
        _ => return None,
    }
    Some(())
}

/// Whether a text has a word that tells of trouble.
fn has_trouble(text: &str) -> bool {
    let words =
        text.split(|letter: char| !letter.is_ascii_alphabetic() && !matches!(letter, '\'' | '_' | '='));
    for word in words.filter(|word| !word.contains('_')) {
        let fits = |trouble: &&str| {
            begins(word, trouble) && (trouble.len() > SHORT_WORD || word.len() == trouble.len())
        };
        if TROUBLE.iter().any(fits) {
            return true;
        }
    }
    false
}

/// Whether a line of level info may be a complaint all the same. Some programs log their gravest news so.
pub(super) fn tells_of_trouble(entry: &Entry<'_>) -> bool {
    const BEGINNINGS: [&str; 9] = [
        "fail",
        "error",
        "reject",
        "unable",
        "cannot",
        "alarm",
        "forcing restart",
        "finished defrag",
        "security barrier not",
    ];
    // Without their first letters, the words are found in either case, as in "EventMemberFailed".
    let message = &*entry.message;
    let has_word = entry.style != Style::Bare && (message.contains("ailed") || message.contains("rror"));
    entry.error().is_some() || has_word || BEGINNINGS.iter().any(|words| begins(message, words))
}

pub(super) fn is_supervisor(program: &str) -> bool {
    // systemd puts the name of a program in parentheses while it prepares the start.
    SUPERVISORS.contains(&program) || (program.starts_with('(') && program.ends_with(')'))
}

/// What a supervisor says, if it is trouble with the process of a member. The line joins that member's.
pub(super) fn reported<'a>(source: &str, entry: &'a Entry<'_>) -> Option<Meaning<'a>> {
    // Docker has a Raft of its own.
    if entry.fields.get("node.id").is_some() {
        return None;
    }

    let text = entry.whole;
    let is_exit = text.contains("Main process exited") || text.contains("main process exited");
    let is_trouble = is_exit || text.contains("too quickly") || text.contains("BackOff") || has_trouble(text);
    // systemd follows the reason with this line, which has only the description of the unit.
    if text.starts_with("Failed to start ") {
        return None;
    }
    let mut words = text.split(|letter: char| !letter.is_ascii_alphanumeric());
    let name = words.find(|word| Program::called(word).is_some()).filter(|_| is_trouble)?;
    let program = Program::called(name)?;

    let mut meaning = Meaning::new(Some(program.system));
    let host = source.rsplit_once(' ').map_or("", |(host, _)| host);
    meaning.source = Some(format!("{host} {name}").trim_start().to_owned());
    meaning.program = program.name;
    meaning.is_reported = true;
    meaning.is_complaint = true;
    meaning.level = Level::Error;
    meaning.is_error_exit = is_exit && text.contains("code=exited") && !text.contains("status=0");

    // systemd logs no exit of a process that ends at its own SIGTERM. By `src/core/service.c` and `unit.c`.
    let is_start_timeout = text.contains(" operation timed out") && !text.contains("eload");
    let has_failed = ["Failed with result", "entered failed state"].iter().any(|words| text.contains(words));
    if is_exit || is_start_timeout || has_failed || text.contains("Killed process") {
        meaning.add(Fact::Fatal, None);
    }
    Some(meaning)
}
