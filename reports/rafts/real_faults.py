#!/usr/bin/env python3
"""Fuzzes four libraries, and renews the figures in real-faults.md.

    reports/rafts/real_faults.py SQUALL_GUESTS [FIRST_SEED]

It needs Go, and a squall-guests built with --all-features. It takes 20 processor minutes, on all
cores. The findings stay in target/squall/real-faults.
"""

import json
import os
import re
import shutil
import statistics
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
REPORT = ROOT / "reports/rafts/real-faults.md"
WORK = ROOT / "target/squall/real-faults"

# Each library has a section in the report. Its number of seeds takes about two processor minutes, with
# the examination of the findings. A limit of real time would give fewer runs on a busy machine.
LIBRARIES = {
    "etcd": ("etcd.wasm", 2200),
    "HashiCorp": ("hashicorp.wasm", 620),
    "raft-rs": ("RaftRs", 10_000),
    "openraft": ("OpenRaft", 1800),
}
RANGES = 3
SEEDS_OF_RANGE = 1_000_000


@dataclass
class Campaign:
    runs: int
    seconds: float
    # For each finding its symptoms, followed by its scenario.
    findings: list[str]


def fuzz(program: Path, library: str, first: int) -> Campaign:
    implementation, runs = LIBRARIES[library]
    name = f"{library}-{first}"
    seeds = f"{first}..{first + runs}"
    command = [str(program), "fuzz", "--implementation", implementation, "--seeds", seeds]
    command += ["--jobs", "1", "--quiet", "--json", "--out", name, "--save-baseline", f"{name}-known.json"]

    with (WORK / f"{name}.json").open("w+") as output:
        _, status, usage = os.wait4(subprocess.Popen(command, cwd=WORK, stdout=output).pid, 0)
        if status != 0:
            sys.exit(f"this failed in {WORK}: {' '.join(command)}")
        output.seek(0)
        result = json.load(output)

    findings = [
        json.dumps(finding["symptoms"]) + (WORK / finding["smallest"]["file"]).read_text()
        for finding in result["findings"]
    ]
    return Campaign(result["runs"], usage.ru_utime + usage.ru_stime, findings)


def has_mark(finding: str, mark: str) -> bool:
    """A mark has words in backticks, as in "`a` `b`, or `c` without `d`"."""

    def fits(choice: str) -> bool:
        wanted, unwanted = (re.findall(r"`(.+?)`", part) for part in choice.partition(" without ")[::2])
        has = [word in finding for word in wanted]
        return bool(has) and all(has) and not any(word in finding for word in unwanted)

    return any(map(fits, mark.split(", or ")))


def found(rows: list[list[str]], campaign: Campaign) -> list[bool]:
    """Whether each row has a finding of its own. A finding goes to the first row whose mark it has."""
    places = {
        next((place for place, row in enumerate(rows) if has_mark(finding, row[-3])), None)
        for finding in campaign.findings
    }
    return [place in places for place in range(len(rows))]


def renew_section(report: str, library: str, campaigns: list[Campaign]) -> tuple[str, int, list[int]]:
    """The report with the library's results, its number of faults, and how many each campaign found."""
    table = re.search(rf"^## {library}\n.*?^\|---[^\n]*\n((?:\|[^\n]*\n)+)", report, re.DOTALL | re.MULTILINE)
    assert table, f"the report has no table for {library}"
    rows = [line.split("|")[1:-1] for line in table[1].splitlines()]
    results = [found(rows, campaign) for campaign in campaigns]

    for row, times in zip(rows, map(sum, zip(*results, strict=True)), strict=True):
        row[-2] = f" {times} "
    lines = "".join(f"|{'|'.join(row)}|\n" for row in rows)
    return report[: table.start(1)] + lines + report[table.end(1) :], len(rows), list(map(sum, results))


def renew(report: str, campaigns: dict[str, list[Campaign]]) -> str:
    lines, faults_in_all, found_in_all = [], 0, [0] * RANGES
    for library, own in campaigns.items():
        report, faults, counts = renew_section(report, library, own)
        faults_in_all += faults
        found_in_all = [before + count for before, count in zip(found_in_all, counts, strict=True)]

        findings = [len(campaign.findings) for campaign in own]
        runs = statistics.median(campaign.runs for campaign in own)
        seconds = statistics.median(campaign.seconds for campaign in own)
        lines.append(
            f"| {library} | {faults} | {listed(counts)} | {listed(findings)} | {runs:,} | {seconds:.0f} s |\n"
        )
    lines.append(f"| all | {faults_in_all} | {listed(found_in_all)} | | | |\n")

    summary = r"(^\| Library \|[^\n]*\n[^\n]*\n)(?:\|[^\n]*\n)*"
    return re.sub(summary, lambda head: head[1] + "".join(lines), report, count=1, flags=re.MULTILINE)


def listed(numbers: list[int]) -> str:
    return ", ".join(map(str, numbers))


def prepare(program: Path) -> None:
    """Builds the modules, and lets Squall optimise them, which it does in their second long use."""
    shutil.rmtree(WORK, ignore_errors=True)
    WORK.mkdir(parents=True)
    for name in ["etcd", "hashicorp"]:
        module = WORK / f"{name}.wasm"
        build = ["go", "build", "-trimpath", "-buildvcs=false", "-buildmode=c-shared", "-o", str(module), "."]
        for_module = os.environ | {"GOOS": "wasip1", "GOARCH": "wasm"}
        subprocess.run(build, cwd=ROOT / "go" / name, env=for_module, check=True)

        warm_up = [str(program), "fuzz", "lean", "--implementation", module.name, "--for", "5s"]
        warm_up += ["--jobs", "1", "--quiet", "--out", "warm-up", "--save-baseline", f"{name}-lean.json"]
        for _ in range(2):
            subprocess.run(warm_up, cwd=WORK, stdout=subprocess.DEVNULL, check=True)


def main() -> None:
    if len(sys.argv) not in (2, 3) or not all(argument.isdigit() for argument in sys.argv[2:]):
        sys.exit(__doc__)
    program = Path(sys.argv[1]).resolve()
    first = int(sys.argv[2]) if sys.argv[2:] else SEEDS_OF_RANGE
    prepare(program)

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        starts = [first + number * SEEDS_OF_RANGE for number in range(RANGES)]
        begun = {name: [pool.submit(fuzz, program, name, start) for start in starts] for name in LIBRARIES}
        campaigns = {name: [campaign.result() for campaign in own] for name, own in begun.items()}
    REPORT.write_text(renew(REPORT.read_text(), campaigns))


if __name__ == "__main__":
    main()
