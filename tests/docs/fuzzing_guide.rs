//! Follows the tutorial of the guide to fuzzing outside the clone, and holds what it says against the output.

use crate::common::path;
use std::fs;

#[test]
fn the_tutorial_says_what_its_commands_print() {
    let guide = fs::read_to_string(path("docs/fuzzing.md")).expect("the guide");
    let (_, tutorial) = guide.split_once("## From a failing seed to its cause").expect("the tutorial");
    let tutorial = tutorial.split("\n## ").next().expect("its text");
    let folder = tempfile::tempdir().expect("a folder");
    let run = |command: &str| {
        let arguments = command.split('#').next().expect("a command").split_whitespace().skip(1);
        let mut squall = crate::common::program();
        let output = squall.args(arguments).current_dir(folder.path()).output().expect("it runs");
        assert!(matches!(output.status.code(), Some(0 | 1)), "{command}: {output:?}");
        String::from_utf8_lossy(&output.stdout).split_whitespace().collect::<Vec<_>>().join(" ")
    };
    let commands = tutorial.lines().map(str::trim).filter(|line| line.starts_with("squall "));
    let outputs: Vec<(&str, String)> = commands.map(|command| (command, run(command))).collect();
    let output_of =
        |option: &str| &outputs.iter().find(|(command, _)| command.contains(option)).expect(option).1;

    let shown = tutorial
        .split("```text\n")
        .skip(1)
        .flat_map(|block| block.split("```").next().expect("a block").lines());
    for line in shown.map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")) {
        assert!(outputs.iter().any(|(_, output)| output.contains(&line)), "no command prints: {line}");
    }
    let records = run("squall run small.ron --full");
    let place = |words: &str| {
        assert!(tutorial.contains(&format!("`{words}`")), "{words}");
        records.rfind(words).expect(words)
    };
    assert!(!records[place("n2 appended entry 1")..place("n2 sent AppendEntriesReply")].contains("flushed"));
    assert!(output_of("--focus").contains("n2 sent AppendEntriesReply"));
    assert!(output_of("--at").contains("n2 up follower 1 n1 n1 1 t1 0 0 1 write"), "{}", output_of("--at"));
}
