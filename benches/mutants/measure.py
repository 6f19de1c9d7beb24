#!/usr/bin/env python3
"""Grades the hunt: drops each condition and step of Raft and the defences in turn, and hunts for it."""

import argparse
import os
import random
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from rewrite import REACHED, rewritten

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
COPY = ROOT / "target/mutants"
DRIVER = COPY / "target/release/squall-mutants"

# The crates that runs go through.
HOT_CRATES = ("squall-core", "squall-judges", "squall-runner", "squall-fuzzer")

# A mutant may allocate without end.
MOST_BYTES = 4 << 30

# The outcomes of a hunt that passes: the mutant changed a run, took effect but changed no run, or never
# took effect.
PASSED = ("survived", "unchanged", "unreached")

# The exit codes of the driver, besides 0.
FAILED, NO_VERDICT = 1, 4

# The limit of a hunt that is to end by its other limit.
ENDLESS_SEEDS, ENDLESS_SECONDS = 1 << 32, 3600

# The beginning of a line that names a mutant in a scenario.
MARK = "// Mutant: "


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=30, help="the time for each mutant")
    parser.add_argument("--seeds", type=int, help="the seeds for each mutant, in place of a time")
    parser.add_argument("--jobs", type=int, default=1, help="the number of hunts at once")
    parser.add_argument("--only", default="", metavar="TEXT", help="take those with this in their names")
    parser.add_argument("--harmless", action="store_true", help="hunt for the harmless ones too")
    parser.add_argument("--draw", type=int, nargs=2, metavar=("N", "SEED"), help="take N at random")
    parser.add_argument("--check", action="store_true", help="fail unless all of sample.txt are caught")
    arguments = parser.parse_args()

    texts, names = rewritten(ROOT)
    harmless, sample = listed("harmless.txt", names), listed("sample.txt", names)
    build(texts, is_for_few_runs=arguments.check)
    check_harmful(names, harmless)

    limit = (arguments.seeds, ENDLESS_SECONDS) if arguments.seeds else (ENDLESS_SEEDS, arguments.seconds)

    # A hunt that fails the correct Raft would catch every mutant.
    outcome, correct_runs = hunt(0, limit)
    if outcome != "unreached":
        sys.exit(f"the hunt does not pass without a mutant: {outcome} {correct_runs}")

    def judge(name: str) -> tuple[str, str]:
        if name in harmless and not arguments.harmless:
            return "harmless", ""
        outcome, finding = hunt(names.index(name) + 1, limit)
        if outcome == "survived" and finding == correct_runs:
            outcome = "unchanged"
        if outcome in PASSED:
            finding = ""
        if name in harmless and outcome != "unfounded":
            return "harmless" if outcome in PASSED else "misjudged", finding
        return outcome, finding

    chosen = [name for name in (sample if arguments.check else names) if arguments.only in name]
    if not chosen:
        sys.exit(f"no mutant has {arguments.only!r} in its name")

    if arguments.draw:
        size, seed = arguments.draw
        chosen = [name for name in chosen if arguments.harmless or name not in harmless]
        random.Random(seed).shuffle(chosen)
        chosen = chosen[:size]

    tally = Counter[str]()
    with ThreadPoolExecutor(arguments.jobs) as pool:
        for name, (outcome, finding) in zip(chosen, pool.map(judge, chosen), strict=True):
            tally[outcome] += 1
            print(f"{outcome:9} {names.index(name) + 1:4} {name}  {finding}".rstrip(), flush=True)
    print(", ".join(f"{count} {outcome}" for outcome, count in tally.most_common()))

    if tally["unfounded"] > 0:
        sys.exit("a finding fails without its mutant too: its scenario lacks a premise")
    if arguments.check and set(tally) != {"caught"}:
        sys.exit("the hunt has become weaker: it used to catch all of these mutants")
    if tally["misjudged"] > 0:
        sys.exit("a mutant that the hunt catches is not harmless; remove it from harmless.txt")


def listed(file: str, names: list[str]) -> list[str]:
    """The mutants that a file names. Lines that are indented, or begin with `#`, are for people."""
    found = []
    for number, line in enumerate((HERE / file).read_text().splitlines(), 1):
        if line and not line.startswith(("#", " ")):
            if line not in names:
                sys.exit(f"{HERE / file}:{number}: the code has no such mutant; correct or remove the line")
            found.append(line)
    return found


def check_harmful(names: list[str], harmless: list[str]) -> None:
    """Each scenario in harmful/ has to pass, and to fail with each mutant that its first lines name."""
    scenarios = sorted((HERE / "harmful").glob("*.ron"))
    if not scenarios:
        sys.exit(f"{HERE / 'harmful'} has no scenario")

    for scenario in scenarios:
        lines = scenario.read_text().splitlines()
        mutants = [line.removeprefix(MARK) for line in lines if line.startswith(MARK)]
        if not mutants or any(name not in names or name in harmless for name in mutants):
            sys.exit(f"{scenario}:1: name mutants that the code has, and that harmless.txt does not list")

        for number in [0] + [names.index(name) + 1 for name in mutants]:
            result = drive(number, "run", scenario, 3)
            has_to_pass = number == 0
            if (result.returncode == 0) != has_to_pass:
                sys.exit(f"{scenario} ends with the code {result.returncode} with MUTANT={number}")


def build(texts: dict[Path, str], is_for_few_runs: bool) -> None:
    """Builds the driver in a copy of the project with these files replaced, unless nothing has changed."""
    for file in project_files(ROOT):
        path = file.relative_to(ROOT)
        copy = COPY / path
        content = texts[path].encode() if path in texts else file.read_bytes()
        if not copy.exists() or copy.read_bytes() != content:
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_bytes(content)

    # A module that has moved must not be found twice.
    for copy in project_files(COPY):
        if copy.suffix == ".rs" and not (ROOT / copy.relative_to(COPY)).exists():
            copy.unlink()

    environment = {**os.environ, "CARGO_TARGET_DIR": str(COPY / "target")}
    command = ["cargo", "build", "--release", "--locked", "--quiet", "-p", "squall-mutants"]

    # Full optimisation would take longer than the runs that it shortens.
    if is_for_few_runs:
        command += [f"--config=profile.release.package.{crate}.opt-level=1" for crate in HOT_CRATES]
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


def hunt(number: int, limit: tuple[int, int]) -> tuple[str, str]:
    """What becomes of a mutant within these seeds and seconds, and its finding or the digest of its runs."""
    began = time.monotonic()
    result = drive(number, "hunt", *limit)
    took = f"{time.monotonic() - began:.1f} s"

    if result.returncode == 0:
        return "survived" if REACHED in result.stderr else "unreached", result.stdout
    # Rust can't catch a stack overflow, so an endless recursion ends the whole program.
    if result.returncode == -signal.SIGABRT:
        return "crashed", f"[{took}: {result.stderr.strip().splitlines()[-1]}]"
    # One run has used up the time, or no run has shown anything.
    if result.returncode == NO_VERDICT:
        return "stalled", f"[{took}]"
    if result.returncode != FAILED:
        sys.exit(f"the hunt for mutant {number} ended with the code {result.returncode}:\n{result.stderr}")

    # A finding that also fails the correct Raft says nothing about the mutant. An endless step has no
    # scenario.
    finding, _, scenario = result.stdout.partition("\n")
    outcome = "unfounded" if scenario and fails_without_mutant(scenario) else "caught"
    return outcome, f"[{took}, {finding}]"


def fails_without_mutant(scenario: str) -> bool:
    with tempfile.NamedTemporaryFile("w", suffix=".ron") as file:
        file.write(scenario)
        file.flush()
        result = drive(0, "run", file.name)

    if result.returncode not in (0, FAILED, NO_VERDICT):
        sys.exit(f"a finding can't be replayed:\n{result.stderr}")
    return result.returncode == FAILED


def drive(mutant: int, *arguments: object) -> subprocess.CompletedProcess[str]:
    """Calls the driver with the mutant of this number. With 0 its Raft is correct."""
    return subprocess.run(
        ["sh", "-c", f'ulimit -v {MOST_BYTES // 1024}; exec "$@"', "sh", DRIVER, *map(str, arguments)],
        env={**os.environ, "MUTANT": str(mutant)},
        capture_output=True,
        text=True,
    )


if __name__ == "__main__":
    main()
