#!/usr/bin/env python3
"""Times each feature through each interface, with a small input and with one ten times as large.

    benches/interfaces.py FOLDER [WORD..]

FOLDER has `squall` and `squall-guests`, built with all features. Words choose the rows whose titles have
them. It prints a table of processor time and peak memory, and needs Cargo, Go and Chromium.
"""

import functools
import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
EXAMPLE = ROOT / "examples/tokio-raft"
SIZES = (1, 10)

# Findings and missed goals are no failure of the benchmark.
VERDICTS = {0, 1, 3}

SCENARIO = """(format: 1, name: "load", duration: "{seconds}s", network: (transport: Tcp),
    cluster: (voters: 5, {bug} raft: (pre_vote: true, {raft})),
    clients: (count: 3, arrival: OpenLoop(rate: {rate})),
    faults: [(at: "4s", for: "3s", do: Partition(isolate: Leader))], storm: [{storm}],
    expect: [Downtime(at_most: "2s")])"""
CRASHES = '(every: "2s", for: "500ms", do: Crash(Random))'
SNAPSHOTS = "snapshot_every: 80000"


def measure(command: str) -> tuple[float, float]:
    """The processor seconds and the megabytes of a command, with those of its children."""
    with tempfile.TemporaryFile() as output:
        child = subprocess.Popen(shlex.split(command), stdout=output, stderr=output)
        _, status, usage = os.wait4(child.pid, 0)
        if os.waitstatus_to_exitcode(status) not in VERDICTS:
            output.seek(0)
            sys.exit(f"{command} failed:\n{output.read().decode()}")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1000


def after(*commands: str) -> str:
    """The last command, once the others have made its input."""
    for command in commands[:-1]:
        measure(command)
    return commands[-1]


def written(name: str, text: str) -> str:
    Path(name).write_text(text)
    return name


def scenario(seconds: int = 12, rate: int = 100, raft: str = "", storm: str = "", bug: str = "") -> str:
    return written("load.ron", SCENARIO.format(seconds=seconds, rate=rate, raft=raft, storm=storm, bug=bug))


def failing(seconds: int) -> str:
    return scenario(seconds, bug="bug: AckBeforeFlush,", storm=CRASHES.replace("Random", "All"))


def members(count: int) -> str:
    peers = ",".join(f"m{number}=http://m{number}:2380" for number in range(count))
    starts = (f"etcd --name m{number} --initial-cluster {peers} &\n" for number in range(count))
    return written("start.sh", "".join(starts))


def logs(lines: int) -> str:
    shutil.copytree(ROOT / "tests/fixtures/logs", "logs", dirs_exist_ok=True)
    with Path("logs/m1.log").open("a") as log:
        for number in range(lines):
            time = f"2026-12-26T16:00:{number * 60 / lines:09.6f}Z"
            line = {"level": "warn", "ts": time, "msg": "apply request took too long", "took": "120ms"}
            log.write(json.dumps(line) + "\n")
    return "logs"


@functools.cache
def module() -> str:
    """etcd's module, after the two long uses in which Squall optimises it."""
    build = (
        f"go build -C {ROOT}/go/etcd -trimpath -buildvcs=false -buildmode=c-shared -o {Path.cwd()}/etcd.wasm"
    )
    warm_up = "squall-guests fuzz lean --for 5s --jobs 1 --implementation etcd.wasm"
    after(f"env GOOS=wasip1 GOARCH=wasm {build}", warm_up, warm_up, "")
    return "etcd.wasm"


def build_of(target: str) -> str:
    """The command that builds tests in the example's crate, which has the test profile of the guide."""
    environment = f"env -C {EXAMPLE} CARGO_TARGET_DIR={ROOT}/target/tokio-raft"
    return f"{environment} cargo test --quiet --locked --no-run {target}"


def test(target: str, name: str, seeds: int) -> str:
    command = shlex.split(f"{build_of(target)} --message-format json-render-diagnostics")
    messages = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()
    program = next(filter(None, (json.loads(message).get("executable") for message in messages)))
    return f"env SQUALL_SEEDS=0..{seeds} SIZE={seeds} {program} {name}"


def hunt(profile: str, seeds: int, implementation: str) -> str:
    """A campaign, after one seed has filled the caches."""
    command = f"squall-guests fuzz {profile} --implementation {shlex.quote(implementation)} --jobs 1 --seeds"
    return after(f"{command} 0..1", f"{command} 0..{seeds}")


PYTHON = f"exec:env PYTHONPATH={ROOT}/kits/python python3 {ROOT}/kits/python/examples/small_raft.py"
BROWSER = "chromium --headless --no-sandbox --disable-gpu --user-data-dir=profile --dump-dom"

# Each title has the small input. The function gives the command for some multiple of it.
ROWS: dict[str, Callable[[int], str]] = {
    "`run`: 100 s": lambda size: f"squall run {scenario(100 * size)}",
    "`run`: 1,000 operations a second": lambda size: f"squall run {scenario(rate=1000 * size)}",
    "`run`: 10 minutes of that, with snapshots": lambda size: (
        f"squall run {scenario(600 * size, 1000, SNAPSHOTS)}"
    ),
    "`run`: 100 crashes, with snapshots": lambda size: (
        f"squall run {scenario(200 * size, 50, SNAPSHOTS, CRASHES)}"
    ),
    "`run`: 100 crashes, without": lambda size: f"squall run {scenario(200 * size, 50, storm=CRASHES)}",
    "`run --seeds`: 50 seeds": lambda size: f"squall run {scenario()} --jobs 1 --seeds 0..{50 * size}",
    "`run --page`: 20 s": lambda size: f"squall run {scenario(20 * size)} --page page.html",
    "that page in Chromium": lambda size: after(
        f"squall run {scenario(20 * size)} --page page.html", f"{BROWSER} page.html"
    ),
    "`explain`: 30 operations a second": lambda size: f"squall explain {scenario(rate=30 * size)} --jobs 1",
    "`advise`: the same": lambda size: f"squall advise {scenario(rate=30 * size)} --jobs 1",
    "`fuzz SCENARIO`: the same": lambda size: f"squall fuzz {scenario(rate=30 * size)} --jobs 1",
    "`fuzz default`: 100 seeds": lambda size: f"squall fuzz default --jobs 1 --seeds 0..{100 * size}",
    "`shrink`: 10 crashes": lambda size: f"squall shrink {failing(20 * size)} --jobs 1",
    "`study`: 100 seeds": lambda size: f"squall study lan-crash --fresh --jobs 1 --seeds 0..{100 * size}",
    "`compare`: 10 seeds": lambda size: (
        f"squall compare leader-crash --implementations Squall,RaftRs --jobs 1 --seeds 0..{10 * size}"
    ),
    "`diff`: 30 seeds": lambda size: after(
        f"squall run {scenario()} --seeds 0..{30 * size} --out diff-{size}",
        f"squall diff diff-{size}/load.json diff-{size}/load.json",
    ),
    "`merge`: 30 seeds": lambda size: after(
        *(f"squall fuzz default --seeds 0..{30 * size} --shard {one}/2 --out merge-{size}" for one in (1, 2)),
        f"squall merge merge-{size}",
    ),
    "`check-history`: 10,000 operations": lambda size: after(
        f"squall run {scenario(100 * size)} --history history.edn", "squall check-history history.edn"
    ),
    "`from`: 9 members": lambda size: f"squall from {members(9 * size)}",
    "`diagnose`: 100,000 lines": lambda size: f"squall diagnose {logs(100_000 * size)}",
    "`Run` in a test: 100 seeds": lambda size: test("--test library", "runs", 100 * size),
    "`Fuzzer` in a test: 100 seeds": lambda size: test("--test library", "table", 100 * size),
    "`Storm` in a test: 100 seeds": lambda size: test("--test library", "hunt", 100 * size),
    "`Storm` on tokio: 100 seeds": lambda size: test("--lib", "random_faults", 100 * size),
    "etcd's module: 30 seeds": lambda size: hunt("default", 30 * size, module()),
    "a Go package: 10 seeds": lambda size: hunt("default", 10 * size, f"go:{ROOT}/go/netrpc/example"),
    "a Python process: 5 seeds": lambda size: hunt("lean", 5 * size, PYTHON),
}


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    os.environ["PATH"] = f"{Path(sys.argv[1]).resolve()}{os.pathsep}{os.environ['PATH']}"
    words = sys.argv[2:]

    print("| Work, with the small input | Small | Large | Growth | Memory |\n|---|--:|--:|--:|--:|")
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        for title, command in ROWS.items():
            if not words or any(word in title for word in words):
                (small, less), (large, more) = (measure(command(size)) for size in SIZES)
                figures = f"{small:.2f} s | {large:.2f} s | {large / small:.1f} | {less:.0f}, {more:.0f} MB"
                print(f"| {title} | {figures} |", flush=True)

    if not words:
        seconds, _ = measure(after(f"touch {EXAMPLE}/src/simulate.rs", build_of("--lib")))
        print(f"\nAfter an edit, the tests of the tokio example compile in {seconds:.1f} s.")


if __name__ == "__main__":
    main()
