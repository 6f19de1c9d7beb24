//! `squall lab` without guests: it hands over to `squall-guests`, or says how to get that.
#![cfg(unix)]

use std::os::unix::fs::symlink;
use std::process::Command;

#[test]
fn lab_is_handed_to_the_program_with_guests() {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a folder");
    let alone = folder.path().join("squall");
    std::fs::hard_link(env!("CARGO_BIN_EXE_squall"), &alone).expect("a link");
    let lab = || {
        Command::new(&alone)
            .args(["lab", "my raft", "--part", "3B"])
            .env("PATH", "")
            .output()
            .expect("it runs")
    };
    let missing = lab();
    let message = String::from_utf8_lossy(&missing.stderr);
    assert!(
        missing.status.code() == Some(2) && message.contains("cargo install --locked --path crates/guests"),
        "{message}"
    );

    symlink("/bin/echo", folder.path().join("squall-guests")).expect("a link");
    assert_eq!(String::from_utf8_lossy(&lab().stdout), "lab my raft --part 3B\n");
}
