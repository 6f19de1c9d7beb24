#!/usr/bin/env python3
"""Grades the hunt: drops each condition and each step of Squall's Raft in turn, and hunts for the mistake."""

import argparse
import json
import os
import resource
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from rewrite import REACHED, rewritten

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
COPY = ROOT / "target/mutants"

# A mutant may allocate without end.
MOST_BYTES = 4 << 30


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=5000, help="seeds for each mutant")
    parser.add_argument("--every", type=int, default=1, metavar="N", help="take only every N-th mutant")
    parser.add_argument("--first", type=int, default=1, metavar="K", help="begin with the K-th mutant")
    parser.add_argument("--check", action="store_true", help="fail unless all of sample.txt are caught")
    arguments = parser.parse_args()

    texts, names = rewritten(ROOT)
    harmless, sample = listed("harmless.txt", names), listed("sample.txt", names)
    build(texts)

    # A hunt that fails the correct Raft would catch every mutant.
    outcome, finding = hunt(0, arguments.seeds)
    if outcome != "unreached":
        sys.exit(f"the hunt does not pass without a mutant: {outcome} {finding}")

    tally = Counter[str]()
    for name in sample if arguments.check else names[arguments.first - 1 :: arguments.every]:
        number = names.index(name) + 1
        outcome, finding = hunt(number, arguments.seeds)
        if name in harmless and outcome != "broke off":
            outcome = "misjudged" if outcome == "caught" else "harmless"
        tally[outcome] += 1
        print(f"{outcome:9} {number:4} {name}  {finding}".rstrip(), flush=True)

    print(", ".join(f"{count} {outcome}" for outcome, count in tally.most_common()))
    if arguments.check and set(tally) != {"caught"}:
        sys.exit("the hunt has become weaker: it used to catch all of these mutants")


def listed(file: str, names: list[str]) -> list[str]:
    """The mutants that a file names. Lines that are indented, or begin with `#`, are for people."""
    found = []
    for number, line in enumerate((HERE / file).read_text().splitlines(), 1):
        if line and not line.startswith(("#", " ")):
            if line not in names:
                sys.exit(f"{HERE / file}:{number}: the code has no such mutant; correct or remove the line")
            found.append(line)
    return found


def build(texts: dict[Path, str]) -> None:
    """Builds a copy of the project with these files replaced. Unchanged files are not built again."""
    for file in project_files(ROOT):
        path = file.relative_to(ROOT)
        copy = COPY / path
        content = texts[path].encode() if path in texts else file.read_bytes()
        if not copy.exists() or copy.read_bytes() != content:
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_bytes(content)

    # The rewritten code is not fit for lints.
    environment = {**os.environ, "RUSTC_WORKSPACE_WRAPPER": "", "CARGO_TARGET_DIR": str(COPY / "target")}
    command = ["cargo", "build", "--release", "--locked", "--quiet", "-p", "squall"]
    subprocess.run(command, cwd=COPY, env=environment, check=True)


def project_files(folder: Path) -> Iterator[Path]:
    """The files below a folder, without hidden ones and those that tools have made."""
    for path in folder.iterdir():
        if path.name.startswith(".") or path.name in ("target", "node_modules", "__pycache__"):
            continue
        if path.is_dir():
            yield from project_files(path)
        else:
            yield path


def hunt(number: int, seeds: int) -> tuple[str, str]:
    """What becomes of a mutant, and the finding if there is one."""
    command = [str(COPY / "target/release/squall"), "fuzz", "default", "--learn", "--seeds", f"0..{seeds}"]
    # The limit of time is there so that a step which never returns is a finding.
    command += ["--for", "1h", "--jobs", "1", "--max-failures", "1", "--out-limit", "0", "--json"]
    with tempfile.TemporaryDirectory() as folder:
        result = subprocess.run(
            command,
            cwd=folder,
            env={**os.environ, "MUTANT": str(number)},
            preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (MOST_BYTES, MOST_BYTES)),
            capture_output=True,
            text=True,
        )

    if result.returncode == 0:
        return "survived" if REACHED in result.stderr else "unreached", ""
    if result.returncode not in (1, 3):
        return "broke off", f"[exit code {result.returncode}]"
    finding = json.loads(result.stdout)["findings"][0]
    return "caught", f"[seed {finding['first_seed']}: {finding['signature']}]"


if __name__ == "__main__":
    main()
