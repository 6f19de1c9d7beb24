#!/usr/bin/env python3
"""Plants classic mistakes in a copy of the Raft on tokio, one at a time, and hunts each as the guide does.

    benches/tokio-mistakes.py [NAME..]

Each hunt has the profile `default`, one job and a minute. The time is processor time. It includes shrinking,
but not the build. The exit code is 1 if more than one mistake is missed.
"""

import json
import os
import re
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
SECONDS = 60
TEST = "simulate::it_survives_random_faults"

# The name of each mistake, and its edits: a file in src/server, a text that it has once, and the replacement.
MISTAKES = {
    # Elections
    "votes-twice": [("election.rs", "&& is_free &&", "&& (is_free || true) &&")],
    "votes-for-any-log": [("election.rs", "&& is_up_to_date;", "&& (is_up_to_date || true);")],
    "longer-log-wins": [("election.rs", "last >= self.last()", "last.1 >= self.last().1")],
    "counts-stale-votes": [("mod.rs", "granted: true, .. } if is_current", "granted: true, .. }")],
    "half-is-a-quorum": [("mod.rs", "2 * count > self", "2 * count >= self")],
    # Replication
    "commits-earlier-terms": [
        ("replication.rs", " && self.term_at(replicated) == self.term", ""),
        ("replication.rs", "self.append(String::new());", ""),
    ],
    "ignores-previous-term": [
        ("replication.rs", "if own_term != previous_term {", "if false && own_term != previous_term {")
    ],
    "always-truncates": [("replication.rs", "if same < entries.len() {", "if true {")],
    "commits-beyond-request": [("replication.rs", "commit.min(index)", "commit.min(self.log.len())")],
    "obeys-stale-leader": [("replication.rs", "if term < self.term {", "if false {")],
    # Persistence
    "vote-not-saved": [
        ("election.rs", "self.promise(term, Some(candidate));", "self.vote = Some(candidate);")
    ],
    "answers-before-sync": [("mod.rs", "if std::mem::take(", "self.send_replies();\nif std::mem::take(")],
}


def replace_once(file: Path, old: str, new: str) -> None:
    text = file.read_text()
    assert text.count(old) == 1, f"{file.name} does not have this once: {old}"
    file.write_text(text.replace(old, new))


def plant(edits: list[tuple[str, str, str]], folder: Path) -> None:
    """Makes a copy of the example with these edits, whose hunt ends only by time."""
    ignored = shutil.ignore_patterns("target")
    shutil.copytree(
        ROOT / "examples/tokio-raft", folder, ignore=ignored, copy_function=shutil.copy, dirs_exist_ok=True
    )
    manifest = folder / "Cargo.toml"
    manifest.write_text(manifest.read_text().replace('"../..', f'"{ROOT}'))

    # Under the example's name, Cargo would take the copy's build for that of the example.
    for file in (manifest, folder / "Cargo.lock"):
        replace_once(file, 'name = "tokio-raft"', 'name = "tokio-raft-mistaken"')

    replace_once(
        folder / "src/simulate.rs", 'fuzz("default", 0..1000)', 'jobs(1).fuzz("default", 0..1_000_000)'
    )
    for name, old, new in edits:
        replace_once(folder / "src/server" / name, old, new)


def processor_seconds() -> float:
    times = os.times()
    return times.children_user + times.children_system


def build(folder: Path) -> str:
    """The program with the tests of the crate in this folder."""
    environment = {"CARGO_TARGET_DIR": str(ROOT / "target/tokio-raft"), **os.environ}
    command = ["cargo", "test", "--lib", "--locked", "--no-run"]
    command += ["--message-format", "json-render-diagnostics"]
    built = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    if built.returncode != 0:
        sys.exit(built.stderr)
    programs: list[str | None] = [json.loads(line).get("executable") for line in built.stdout.splitlines()]
    return next(filter(None, programs))


def hunt(program: str, folder: Path) -> tuple[str | None, str, float]:
    """The first failing seed, its failure, and the seconds until the test ends."""

    def limit_time() -> None:
        resource.setrlimit(resource.RLIMIT_CPU, (SECONDS, SECONDS))

    began = processor_seconds()
    command = [program, "--exact", TEST]
    ended = subprocess.run(
        command, cwd=folder, preexec_fn=limit_time, capture_output=True, text=True, check=False
    )
    seconds = processor_seconds() - began
    if failure := re.search(r"seed (\d+) of default fails by (.+?)\. The smallest", ended.stdout):
        return failure[1], failure[2], seconds
    if -ended.returncode not in (signal.SIGKILL, signal.SIGXCPU):
        sys.exit(ended.stdout + ended.stderr)
    return None, "missed", seconds


def main() -> None:
    if not set(sys.argv[1:]) <= set(MISTAKES):
        sys.exit(f"{__doc__}\nThe names are: {', '.join(MISTAKES)}")
    names = sys.argv[1:] or list(MISTAKES)

    print("| Mistake | Seed | Failure | Seconds |\n|---|--:|---|--:|")
    found = 0
    with tempfile.TemporaryDirectory() as folder:
        for name in names:
            plant(MISTAKES[name], Path(folder))
            seed, failure, seconds = hunt(build(Path(folder)), Path(folder))
            found += seed is not None
            print(f"| {name} | {seed or ''} | {failure} | {seconds:.0f} |", flush=True)

    print(f"\n{found} of {len(names)} were found within {SECONDS} s.")
    sys.exit(len(names) - found > 1)


if __name__ == "__main__":
    main()
