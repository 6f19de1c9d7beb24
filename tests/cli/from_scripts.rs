//! `squall from` states only what the server gets from a script, a unit or a container.

use super::{common, path, squall_in, stderr, stdout};
use crate::common::some_of;
use crate::fuzzer::innocents::asked_seeds;
use squall_core::rng::{Stream, below};
use std::fs;
use std::path::Path;

const TABLE: &str = "tests/cli/from_scripts.txt";

/// The messages of an import, and its comment on a timer. That is empty if the import fails.
fn import(folder: &Path, files: &[&str]) -> (String, String) {
    let output = squall_in(folder, [&["from"], files].concat());
    let messages = Vec::from_iter(stderr(&output).split_whitespace()).join(" ");
    assert!(output.status.success() || (output.status.code() == Some(2) && messages.contains("help: ")));

    let scenario = stdout(&output);
    let above = scenario.lines().take_while(|line| !line.contains("election_timeout: (")).last();
    (messages, above.unwrap_or_default().trim_start_matches([' ', '/']).into())
}

/// Each case of the table has a claim after `== `, its files, each after a line such as `-- a.sh`, and the
/// outcome after `=>`.
#[test]
fn a_setting_counts_only_if_it_reaches_the_server() {
    let table = format!("\n{}", fs::read_to_string(path(TABLE)).expect("the table"));
    let mut actual = String::new();
    for case in table.split("\n== ").skip(1) {
        let (case, _) = case.split_once("=>").expect("an outcome");
        let folder = tempfile::tempdir().expect("a folder");
        let mut names = Vec::new();
        for (name, text) in case.split("\n-- ").skip(1).map(|file| file.split_once('\n').expect("a name")) {
            fs::write(folder.path().join(name), text).expect("written");
            names.push(name);
        }

        let (messages, timer) = import(folder.path(), &names);
        let warnings = messages.split("warning: ").filter(|warning| !warning.contains("count the servers"));
        let lines = warnings.chain([timer.as_str()]).map(str::trim).filter(|line| !line.is_empty());
        actual += &format!("== {case}=>\n{}\n\n", Vec::from_iter(lines).join("\n"));
    }
    common::generated(TABLE, &actual);
}

/// Commands that may bear on the timeout. `#` stands for a new number, and `@` for further commands.
const COMMANDS: [&str; 38] = [
    "V=#",
    "export V=#",
    "export V=\"#\" B=1",
    "V=#; export V",
    "export V=$T",
    "unset V",
    "set -a",
    "set +a",
    "T=#",
    "T='#'",
    "T=$(echo #)",
    "T=${T:-#}",
    "V=# true",
    "OPTIONS=\"--F #\"",
    "OPTIONS=\"$OPTIONS --F=$T\"",
    "OPTIONS='--debug\n  --F=#'",
    "OPTIONS=",
    "set -- --F #",
    "echo etcd --F # >/dev/null",
    "true ## it's V=#",
    ": <<EOF\nexport V=#\nEOF",
    "@\n@",
    "@\n@",
    "{ @\n}",
    "( @\n)",
    "{ @\n} | cat",
    "{ @\n} &\nwait",
    "if [ -n \"$ONE\" ]; then\n@\nfi",
    "if test \"$ONE\"\nthen @\nelif [ \"$TWO\" ]; then @\nelse\n@\nfi",
    "[ \"$ONE\" ] && { @\n}",
    "[ \"$TWO\" ] || { @\n}",
    "[ \"$ONE\" ] && export V=# || T=#",
    "case $TWO in\n1) @\n;;\n*) @\n;;\nesac",
    "for n in $ONE; do @\ndone",
    "f#() {\n@\n}",
    "g() { local T=#\n[ \"$ONE\" ] && return\nexport V=$T\n}\ng",
    "if [ \"$TWO\" ]; then @\nSTART\nexit\nfi",
    "eval 'T=#'",
];

const STARTS: [&str; 16] = [
    "etcd",
    "exec etcd",
    "exec etcd $OPTIONS",
    "etcd $OPTIONS --F #",
    "etcd --F=# $OPTIONS >&1 2>&1",
    "exec etcd \"$@\"",
    "etcd \\\n  --F \"$T\"",
    "etcd --debug \\\n## --name a \\\n  --F #",
    "etcd --debug \\\n\n  --F #",
    "etcd --debug `## slow` --F #",
    "V=# etcd",
    "env V=# etcd",
    "env -u V etcd",
    "env -i PATH=\"$PATH\" etcd",
    "sh -c \"etcd $OPTIONS\"",
    "start() { etcd --F \"$1\"; }\nstart #",
];

/// Prints the timeout that etcd would have, or `refused`.
const STUB: &str = r#"#!/bin/sh
value=${ETCD_ELECTION_TIMEOUT:-1000}
while [ $# -gt 0 ]; do
    case $1 in
        --election-timeout=*) value=${1#*=} ;;
        --election-timeout) value=$2; shift ;;
    esac
    shift
done
echo "got ${value:-refused}"
"#;

/// A text with its marks filled in. `##` is the sign of a comment.
fn drawn(pattern: &str, depth: usize, draw: &mut dyn FnMut(usize) -> usize) -> String {
    let pattern = pattern.replace("START", STARTS[draw(STARTS.len())]).replace("##", "§").replace("$@", "$€");
    let mut text = String::new();
    for letter in pattern.replace("--F", "--election-timeout").chars() {
        match letter {
            'V' => text += "ETCD_ELECTION_TIMEOUT",
            '#' => text += &(1100 + 10 * draw(4000)).to_string(),
            '§' => text.push('#'),
            '€' => text.push('@'),
            '@' => {
                let simple = COMMANDS.iter().position(|command| command.contains('@')).expect("one");
                text +=
                    &drawn(COMMANDS[draw(if depth < 2 { COMMANDS.len() } else { simple })], depth + 1, draw);
            }
            _ => text.push(letter),
        }
    }
    text
}

/// What the stub gets under `sh`, for each outcome of the script's conditions.
#[cfg(unix)]
fn real_values(folder: &Path) -> Vec<String> {
    let mut values = Vec::new();
    for (one, two) in [("", ""), ("", "1"), ("1", ""), ("1", "1")] {
        let search = format!("{}:/usr/bin:/bin", folder.display());
        let mut shell = crate::common::command("/bin/sh");
        shell.arg(folder.join("a.sh")).env_clear().envs([("PATH", &*search), ("ONE", one), ("TWO", two)]);
        let printed = stdout(&shell.output().expect("sh runs"));
        values.extend(printed.lines().filter_map(|line| line.strip_prefix("got ")).map(String::from));
    }
    values
}

#[test]
#[cfg(unix)]
fn a_timer_that_is_stated_is_the_one_that_sh_passes_on() {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("stub"), STUB).expect("written");

    // A file that this process has just written may still be open in another test's child, and so can't run.
    let installed =
        crate::common::command("install").args(["stub", "etcd"]).current_dir(folder.path()).status();
    assert!(installed.expect("install runs").success());

    let (mut stated, mut doubted) = (0, 0);
    for seed in asked_seeds().unwrap_or_else(|| some_of(0..600)) {
        let mut stream = Stream::new(seed, "scripts", 0, 0);
        let mut draw = |bound: usize| below(stream.word(), bound as u64) as usize;
        let script =
            format!("#!/bin/sh\n{}", drawn("T=#\nOPTIONS=\nset --\n@\n@\n@\nSTART\n@\n", 0, &mut draw));
        fs::write(folder.path().join("a.sh"), &script).expect("written");

        let (messages, timer) = import(folder.path(), &["--system", "etcd", "a.sh"]);
        let real = real_values(folder.path());
        let case = format!("seed {seed}:\n{script}\n{messages}\n{timer}\n{real:?}");
        match timer.strip_prefix("election-timeout = ").filter(|_| !timer.contains("assumed")) {
            Some(value) => {
                assert!(real.iter().all(|real| *real == value.trim_end_matches(" (default)")), "{case}");
                stated += 1;
            }
            None => {
                assert!(messages.contains("a.sh:"), "{case}");
                doubted += 1;
            }
        }
    }
    println!("{stated} stated, {doubted} in doubt");
    assert!(3 * stated > doubted, "doubt must not stand in for an answer");
}
