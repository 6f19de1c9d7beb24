#!/usr/bin/env python3
"""Plants classic mistakes in the example on net/rpc, one at a time, and hunts each with the guide's commands.

    benches/go-mistakes.py SQUALL_GUESTS [NAME..]

The commands run in the guide's order, on one core, and stop at the first failure. All of them together get a
minute for a mistake, with the builds. The exit code is 1 if more than one mistake is missed.
"""

import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
SECONDS = 60

# The name of each mistake, and its edits: a file, a text that it has once, and the replacement.
MISTAKES = {
    # Elections
    "votes-twice": [("election.go", "&& isFree &&", "&& (isFree || true) &&")],
    "votes-for-any-log": [("election.go", "&& isUpToDate {", "&& (isUpToDate || true) {")],
    "longer-log-wins": [
        ("election.go", "request.LastTerm > lastTerm ||", "lastTerm < 0 ||"),
        ("election.go", "request.LastTerm == lastTerm && ", ""),
    ],
    "counts-stale-votes": [("election.go", " && request.Term == node.currentTerm {", " {")],
    "half-is-a-quorum": [("raft.go", "2*count > len", "2*count >= len")],
    "counts-votes-only-at-replies": [("election.go", "\t}\n\tnode.countVotes()\n}", "\t}\n}")],
    "heartbeat-erases-vote": [
        ("replication.go", "node.role = follower", "node.role, node.votedFor = follower, nobody")
    ],
    # Replication
    "commits-earlier-terms": [
        ("replication.go", " && node.log[index].Term == node.currentTerm", ""),
        ("replication.go", '\tnode.add("")\n', ""),
    ],
    "ignores-previous-term": [("replication.go", " || node.log[index].Term != request.PreviousTerm", "")],
    "always-truncates": [
        (
            "replication.go",
            "\tfor _, entry := range request.Entries {",
            "\tnode.log = node.log[:index+1]\n\tnode.store.entries = min(node.store.entries, index+1)\n"
            "\tfor _, entry := range request.Entries {",
        )
    ],
    "commits-beyond-request": [
        ("replication.go", "min(request.Commit, index)", "min(request.Commit, node.lastIndex())")
    ],
    "obeys-stale-leader": [("replication.go", "if request.Term < node.currentTerm {", "if false {")],
    # Persistence
    "vote-not-saved": [("election.go", "\tnode.save()\n\treply.Term", "\treply.Term")],
    "entries-not-saved": [("replication.go", "\tnode.save()\n\tnode.commit(min", "\tnode.commit(min")],
    "truncation-not-saved": [("replication.go", "node.store.entries = min(node.store.entries, index)", "")],
}


def commands_of_guide() -> list[list[str]]:
    """The arguments of the commands that the guide shows for the example."""
    guide = (ROOT / "docs/net-rpc.md").read_text()
    lines = re.findall(r"^squall (.*) --implementation go:go/netrpc/example", guide, re.MULTILINE)
    return [re.sub(r" --for \S+", "", line).split() for line in lines]


def plant(edits: list[tuple[str, str, str]], folder: Path) -> None:
    shutil.copytree(ROOT / "go/netrpc/example", folder)
    for name, old, new in edits:
        text = (folder / name).read_text()
        assert text.count(old) == 1, f"{name} does not have this once: {old}"
        (folder / name).write_text(text.replace(old, new))


def hunt(program: str, folder: str) -> tuple[str | None, str, float]:
    """The command that finds a failure, the failure, and the seconds until then."""
    began, commands = time.monotonic(), commands_of_guide()
    for place, command in enumerate(commands):
        # A campaign gets its share of the time that is left.
        share = (SECONDS - (time.monotonic() - began)) / (len(commands) - place)
        limits = ["--for", f"{max(1, share - 3):.0f}s", "--max-failures", "1"] if command[0] == "fuzz" else []
        arguments = [program, *command, *limits, "--jobs", "1", "--quiet", "--implementation", "go:raft"]
        ended = subprocess.run(arguments, cwd=folder, capture_output=True, text=True)

        if ended.returncode in (1, 3):
            failure = re.search(r"(?:Violation of |failures?\n  )([\w ]+?)(?: at|[:(])", ended.stdout)
            return command[1], failure[1] if failure else "failed", time.monotonic() - began
        # A campaign whose time ends too soon has no verdict, and the next command may still find the mistake.
        if ended.returncode not in (0, 4):
            sys.exit(f"{' '.join(arguments)}\n{ended.stdout}{ended.stderr}")
    return None, "missed", time.monotonic() - began


def main() -> None:
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(MISTAKES):
        sys.exit(f"{__doc__}\nThe names are: {', '.join(MISTAKES)}")
    program, names = Path(sys.argv[1]).resolve(), sys.argv[2:] or list(MISTAKES)

    print("| Mistake | Found by | Failure | Seconds |\n|---|---|---|--:|")
    found = 0
    for name in names:
        with tempfile.TemporaryDirectory() as folder:
            plant(MISTAKES[name], Path(folder) / "raft")
            command, failure, seconds = hunt(str(program), folder)
        found += command is not None and seconds <= SECONDS
        print(f"| {name} | {command or ''} | {failure} | {seconds:.0f} |", flush=True)

    print(f"\n{found} of {len(names)} were found within {SECONDS} s.")
    sys.exit(len(names) - found > 1)


if __name__ == "__main__":
    main()
