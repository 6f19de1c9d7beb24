//! How `squall-guests lab` finds the state of a faulty solution, and what it says of state that it can't
//! read. No field of the test data has the paper's name, so only behaviour tells them.

use super::lab::{assert_says, data, etcd, lab};
use std::fs;

/// One run that is quick whatever the mistake is. The head of the report does not depend on the runs.
const ONE_RUN: &str = "--seed 0 --no-shrink";

const UP_TO_THE_LOG: &str = "term=oath.epoch vote=oath.backed log=book.Pages";

#[test]
#[ignore = "volume"]
fn a_field_is_found_although_a_mistake_breaks_its_laws() {
    for (mistake, part, rest) in [
        ("vote erased at once", "elections", "base=book.Torn commit=settled"),
        ("appended twice", "log", "base=book.Torn commit=settled"),
        ("applyCh unused", "log", "commit=settled"),
        // The survey ends in a panic, after its first snapshot.
        ("snapshot not subtracted", "snapshots", "base=book.Torn commit=settled"),
    ] {
        let (_, text) = etcd(mistake, &format!("--part {part} {ONE_RUN}"));
        assert!(text.contains(&format!("Fields: {UP_TO_THE_LOG} {rest}")), "{mistake}: {text}");
        assert!(!text.contains("Not found"), "{mistake}: {text}");
    }
}

#[test]
#[ignore = "volume"]
fn what_is_not_read_is_said_with_its_loss_and_its_remedy() {
    let (_, uncounted) = etcd("empty entries not counted", &format!("--part log {ONE_RUN}"));
    let line = "Not found: log, since book.Pages has entries that the indexes of Start do not count. So your \
                log is a black box.";
    assert!(uncounted.contains(line) && uncounted.contains("Squall can read it if"), "{uncounted}");

    let (_, hidden) = etcd("", &format!("--part log --field commit=none --field base=none {ONE_RUN}"));
    assert!(hidden.contains("Not read: commit, because of --field commit=none. Reports can't"), "{hidden}");
    assert!(!hidden.contains("Not read: base"), "the part has no snapshots: {hidden}");

    let (_, voteless) = lab(&data(), &format!("skeleton {ONE_RUN}"), ("SKELETON", ""));
    assert!(voteless.contains("Not found: vote") && voteless.contains("--field vote=FIELD"), "{voteless}");
    assert!(!voteless.contains("Not found: log"), "that part is not written: {voteless}");
}

#[test]
#[ignore = "volume"]
fn a_named_field_is_used_or_refused_with_the_reason() {
    // The log is within `book`, and no snapshot shows the base of a solution that applies nothing.
    let named = format!("--field log=book --field base=rf.book.Torn --part log {ONE_RUN}");
    let (_, used) = etcd("applyCh unused", &named);
    assert!(used.contains(&format!("{UP_TO_THE_LOG} base=book.Torn")), "{used}");

    for (mistake, fields, reason) in [
        ("empty entries not counted", "log=book.Pages", "entries that the indexes of Start do not count"),
        ("", "log=image", "its type is []uint8"),
        ("", "log=queue", "it did not hold the applied commands"),
        ("", "vote=oath", "you name one of oath.backed, oath.epoch"),
        ("", "vote=oath.epoch", "it holds another part of the state"),
        ("", "base=settled", "Snapshot did not set it to its index"),
        ("", "base=book.Torn --field log=none", "the log is not read"),
        ("", "vote=id --field vote=settled", "contradicts `--field vote=id`"),
    ] {
        assert_says(&etcd(mistake, &format!("--field {fields} {ONE_RUN}")), 2, &[reason, "help:"]);
    }
}

/// A copy of the Raft on etcd's library, with these texts replaced.
fn edited(replacements: &[(&str, &str)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    fs::create_dir(folder.path().join("raft")).expect("a folder");
    for file in ["go.mod", "go.sum", "raft/calls.go", "raft/persister.go", "raft/raft.go"] {
        let mut source = fs::read_to_string(data().join("etcd").join(file)).expect("a file");
        for (old, new) in replacements {
            source = source.replace(old, new);
        }
        fs::write(folder.path().join(file), source).expect("a file");
    }
    folder
}

#[test]
#[ignore = "volume"]
fn snapshots_that_need_another_tester_are_not_tested() {
    let method =
        "func (rf *Raft) CondInstallSnapshot(a, b, c int, d []byte) bool { return true }\nfunc must(";
    let folder = edited(&[("func must(", method)]);

    let result = lab(folder.path(), &format!(". --part snapshots {ONE_RUN}"), ("MISTAKE", ""));
    assert_says(&result, 4, &["not tested: Snapshot or CondInstallSnapshot has changed parameters"]);
}

#[test]
#[ignore = "volume"]
fn a_saved_snapshot_may_be_wrapped_in_2021() {
    let folder = edited(&[
        ("Save(", "SaveStateAndSnapshot("),
        ("func must(", "var applierSnap int\nfunc must("),
        ("slices.Clone(snapshot)", "append([]byte{7}, snapshot...)"),
        ("return p.state, p.snapshot", "return p.state, p.snapshot[min(1, len(p.snapshot)):]"),
    ]);

    let result = lab(folder.path(), ". --part snapshots --seeds 1..4 --no-shrink", ("MISTAKE", ""));
    assert_says(&result, 0, &["the lab of 2021", "no failure in 3 runs"]);
}

#[test]
#[ignore = "volume"]
fn an_empty_snapshot_is_not_written_even_if_nothing_is_applied() {
    let folder = edited(&[(") Snapshot(", ") Snapshot(at int, image []byte) {}\nfunc (rf *Raft) cut(")]);

    let result = lab(folder.path(), &format!(". --part snapshots {ONE_RUN}"), ("MISTAKE", "applyCh unused"));
    assert_says(&result, 4, &["snapshots not written yet"]);
}

#[test]
#[ignore = "volume"]
fn only_an_error_that_webassembly_causes_is_blamed_on_it() {
    let folder = tempfile::tempdir().expect("a folder");
    let source = fs::read_to_string(data().join("skeleton/raft/raft.go")).expect("a file");
    fs::write(folder.path().join("raft.go"), source + "var _ = helper\n").expect("a file");

    let plain = lab(folder.path(), ".", ("A", ""));
    assert_says(&plain, 2, &["does not compile", "undefined: helper", "help: correct these errors"]);
    assert!(!plain.1.contains("module") && !plain.1.contains("WebAssembly"), "{}", plain.1);

    let native = "//go:build !wasm\n\npackage raft\n\nvar helper int\n";
    fs::write(folder.path().join("native.go"), native).expect("a file");
    let words = ["does not compile for WebAssembly", "undefined: helper", "runs as a module"];
    assert_says(&lab(folder.path(), ".", ("A", "")), 2, &words);
}

#[test]
fn a_log_that_ends_before_its_slice_is_not_read() {
    let result = etcd("dead pages", "--part log --seed 2 --no-shrink");
    let line =
        "Not found: log, since book.Pages has entries after the last one that a server tells its voters";
    assert_says(&result, 0, &[line, "no failure in 1 run"]);
}

#[test]
#[ignore = "volume"]
fn a_field_that_disagrees_with_its_server_in_a_run_is_given_up_with_its_warnings() {
    let result = etcd("settled wraps", "--part log --seed 2 --no-shrink");
    let line = "Not read: commit=settled, since a server applied index";
    assert_says(&result, 0, &[line, "no failure in 1 run"]);
    assert!(!result.1.contains("Warnings"), "{}", result.1);
}
