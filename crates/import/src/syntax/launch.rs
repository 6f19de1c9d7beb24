//! Finds the server that a command starts, behind programs such as `env`, `sudo` and `docker run`, and the
//! settings that it gets.

use super::script::Branch;
use super::shell::{self, Word};
use super::tokens::{Letter, Text, assignment, string};
use super::{Entry, Fate, Form, Syntax, system_of};
use std::collections::BTreeMap;
use std::rc::Rc;

const NOT_PASSED_ON: &str = "the command that starts the server does not pass this variable on";

/// Programs that run another. Each has the number of its operands before that one, and its options that take
/// a value.
const WRAPPERS: [(&str, usize, &str); 10] = [
    ("exec command nohup setsid time tini dumb-init ! CMD ENTRYPOINT", 0, "-a"),
    ("nice ionice stdbuf numactl", 0, "-n -c -N -m"),
    ("env", 0, "-u --unset -C"),
    ("sudo doas", 0, "-u -g --user"),
    ("systemd-run", 0, "-u --unit -p -E --setenv"),
    ("gosu su-exec chroot timeout taskset chrt flock su", 1, "-s -k"),
    ("runuser", 0, "-u -g"),
    ("ssh", 1, "-i -o -p -l -F -J"),
    ("sh bash dash ash zsh", 0, "-o"),
    (ENGINES, 1, ""),
];

const ENGINES: &str = "docker podman nerdctl";

/// The options of `docker run` that take no value.
const SWITCHES_OF_ENGINES: &str = "-d -i -t -it -ti -dit -itd -P --rm --detach --init --privileged --read-only --interactive --tty --replace";

/// The wrappers that begin with an empty environment, and the options that make others do so.
const CLEARING: &str = "sudo doas systemd-run ssh docker podman nerdctl";
const CLEARING_OPTIONS: &str = "- -i --ignore-environment -l --login";

/// Flags that hardly any program but a server has.
const OF_SERVERS: [&str; 9] = [
    "initial-",
    "listen-",
    "advertise-",
    "election-",
    "heartbeat-",
    "bootstrap-",
    "etcd-arg",
    "data-dir",
    "config",
];

/// Programs whose arguments are only text.
const PRINTERS: &str = "echo printf logger grep pgrep pkill sed : test [ [[";

#[derive(Clone)]
pub(super) struct Variable {
    pub(super) value: Rc<[Letter]>,
    /// The line that assigned it.
    pub(super) line: u32,
    /// Why a program that is started does not get it.
    pub(super) barrier: Option<&'static str>,
    /// The line of a condition that decides whether it is exported, with whichever value it gets later.
    pub(super) exported_if: Option<u32>,
}

pub(super) type Variables = BTreeMap<String, Variable>;

/// What a command runs.
pub(super) enum Launch {
    Server(Start),
    /// A script with its environment, as in `sh -c`.
    Script(Text, Variables),
}

/// A command that starts a server.
pub(super) struct Start {
    /// Its program and its flags.
    pub(super) entries: Vec<Entry>,
    pub(super) arguments: Vec<Text>,
    pub(super) variables: Variables,
    /// Whether both the server and all programs before it are known.
    pub(super) is_sure: bool,
    pub(super) branches: Vec<Branch>,
}

fn is_among(word: &str, list: &str) -> bool {
    list.split(' ').any(|item| item == word)
}

/// The name between a path and an image's tag, as in `bitnami/etcd:3.5`.
fn program(word: &str) -> &str {
    word.rsplit('/').next().and_then(|name| name.split([':', '@']).next()).unwrap_or(word)
}

fn is_server(word: &str) -> bool {
    system_of(program(word)).is_some() && !word.contains(['=', ' '])
}

/// Whether a word is the option `-c` of a shell, alone or among others.
pub(super) fn introduces_script(word: &str) -> bool {
    word.strip_prefix('-')
        .is_some_and(|all| all.contains('c') && all.chars().all(|one| "celuvx".contains(one)))
}

/// What a command with this environment runs, if that may be a server.
pub(super) fn launch(words: &[Text], mut variables: Variables, line: u32) -> Option<Launch> {
    let texts: Vec<String> = words.iter().map(|word| string(word)).collect();
    let mut entries = Vec::new();
    let mut at = 0;
    while let Some(row) =
        WRAPPERS.iter().find(|row| texts.get(at).is_some_and(|word| is_among(program(word), row.0)))
    {
        let wrapper = program(&texts[at]);
        at += 1 + pass_wrapper(wrapper, *row, &words[at + 1..], &mut variables, &mut entries)?;

        // `ssh` and `su` hand their command to a shell too.
        let follows_option =
            introduces_script(&texts[at - 1]) && is_among(wrapper, "sh bash dash ash zsh su flock");
        if follows_option || (wrapper == "ssh" && texts.get(at)?.contains(' ')) {
            return Some(Launch::Script(words.get(at)?.clone(), variables));
        }

        // An image may be followed by its program.
        let names_program = |word: &String| !word.starts_with(['-', '$']) && !is_among(word, "agent server");
        at += usize::from(is_among(wrapper, ENGINES) && texts.get(at + 1).is_some_and(names_program));
    }

    let first = texts.get(at).filter(|first| !first.starts_with('-') && !is_among(first, PRINTERS))?;
    let is_sure = is_server(first);
    let is_of_server = |word: &String| {
        word.starts_with('-')
            && OF_SERVERS.iter().any(|start| word.trim_start_matches('-').starts_with(start))
    };
    if !is_sure {
        // An unknown program may start a server, or be one.
        let last_flag = texts.iter().rposition(is_of_server).filter(|flag| *flag > at);
        let is_value = |at: usize| {
            texts[at - 1].starts_with("--") && texts[at - 1] != "--" && !texts[at - 1].contains('=')
        };
        let named = (at + 1..last_flag.unwrap_or(0)).find(|at| is_server(&texts[*at]) && !is_value(*at));
        let may_be_server =
            texts[0] == "exec" || (last_flag.is_some() && (at > 0 || first.contains(['/', '$'])));
        at = named.or(may_be_server.then_some(at))?;
    }

    // `consul members` and `etcd --version` start nothing.
    let name = Some(program(&texts[at])).filter(|name| system_of(name).is_some());
    let next = texts.get(at + 1).map_or("", String::as_str);
    let has_mode = is_among(next, "agent server");
    let is_other_use =
        is_among(next, "--version -version -v --help -h") || next.starts_with(char::is_alphabetic);
    if name.is_some() && is_other_use && !has_mode {
        return None;
    }

    let line = words[at].first().map_or(line, |first| first.line) as usize;
    let arguments = words[at + 1 + usize::from(has_mode)..].to_vec();
    entries.extend(name.map(|name| Entry::new(Syntax::Shell, Form::Program, "", name, line)));
    entries.extend(shell::arguments(&arguments, line, is_sure && name == Some("etcd")));
    Some(Launch::Server(Start { entries, arguments, variables, is_sure, branches: Vec::new() }))
}

/// Applies a wrapper's own arguments to the environment, and returns their number. Adds the entries for those
/// that bear on the server. `None` if it runs nothing.
fn pass_wrapper(
    wrapper: &str,
    (_, mut operands, with_value): (&str, usize, &str),
    words: &[Text],
    variables: &mut Variables,
    entries: &mut Vec<Entry>,
) -> Option<usize> {
    let is_engine = is_among(wrapper, ENGINES);
    let outer = variables.clone();
    let clear = |variables: &mut Variables| {
        variables.values_mut().for_each(|variable| _ = variable.barrier.get_or_insert(NOT_PASSED_ON));
    };
    if is_among(wrapper, CLEARING) {
        clear(variables);
    }

    let mut at = 0;
    while let Some(word) = words.get(at) {
        let text = string(word);
        let is_option = text.starts_with('-');
        if is_engine && operands > 0 && !is_option && !is_among(&text, "run create") {
            return None;
        }
        if !is_option && assignment(word).is_none() {
            let Some(left) = operands.checked_sub(1) else { break };
            operands = left;
        }

        let takes_value =
            if is_engine { !is_among(&text, SWITCHES_OF_ENGINES) } else { is_among(&text, with_value) };
        let (option, value) = match text.split_once('=') {
            Some((option, _)) if is_option => (option, &word[option.chars().count() + 1..]),
            _ if is_option && takes_value => {
                at += 1;
                (text.as_str(), &words.get(at)?[..])
            }
            _ if is_option => (text.as_str(), &[][..]),
            _ => ("", &word[..]),
        };
        at += 1;

        let line = word.first().map_or(1, |first| first.line);
        match (wrapper, option, assignment(value)) {
            (_, "" | "-e" | "--env" | "-E" | "--setenv", Some((name, value))) => {
                let line = value.first().map_or(line, |_| words[at - 1][0].line);
                variables
                    .insert(name, Variable { value: value.into(), line, barrier: None, exported_if: None });
            }
            ("sudo", "-E" | "--preserve-env", _) if value.is_empty() => variables.clone_from(&outer),
            (_, "-e" | "--env" | "--preserve-env", _) => {
                let names = string(value);
                entries.push(Entry::mention(&names, line as usize));
                let kept = names.split(',').filter_map(|name| outer.get_key_value(name));
                variables.extend(kept.map(|(name, variable)| (name.clone(), variable.clone())));
            }
            ("env", "-u" | "--unset", _) => {
                entries.push(Entry::mention(&string(value), line as usize));
                variables.entry(string(value)).and_modify(|variable| variable.barrier = Some(NOT_PASSED_ON));
            }
            ("env" | "su" | "runuser", ..) if is_among(option, CLEARING_OPTIONS) => clear(variables),
            (_, "--tmpfs" | "--env-file" | "--label" | "--volume" | "-v", _) if is_engine => {
                let key = if option.contains("-v") { "volumes" } else { &option[2..] };
                entries.push(Entry::new(Syntax::Shell, Form::Flag, key, &string(value), line as usize));
            }
            _ => {}
        }
    }
    Some(at)
}

impl Start {
    /// All that the server gets.
    pub(super) fn settings(&self) -> Vec<Entry> {
        let mut entries = self.entries.clone();
        for (name, variable) in &self.variables {
            let value = Word::new(&variable.value, variable.line as usize);
            let entry = Entry::new(Syntax::Shell, Form::Variable, name, &value.text, variable.line as usize);
            if variable.barrier.is_none() {
                let condition = value.condition.or(variable.exported_if.map(|line| line as usize));
                entries.push(Entry { fate: condition.map(Fate::Conditional), ..entry });
            } else if value.text.is_empty() {
                // `unset` also removes a variable that the script has inherited.
                entries.push(Entry { fate: Some(Fate::Replaced), ..entry });
            }
        }
        entries
    }
}
