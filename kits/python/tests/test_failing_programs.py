"""A program that fails gets a message in bounded time, and does not outlive Squall."""

import os
import select
import signal
import subprocess
import time
from pathlib import Path

import pytest
from program import NODE, edit, squall

HELLO = """echo '{"squall": 1, "package": "test"}' >&0; read line; """
ANSWER = """'{"step": 1, "state": {"role": "follower", "term": 0, "commit": 0, "wake": 9}}'"""


@pytest.mark.parametrize(
    ("script", "told"),
    [
        ("exit 3", "failed at its start: it has ended (exit status: 3)"),
        ("""echo '{"squall": 2, "new": 1}' >&0; sleep 60""", "speaks version 2"),
        (HELLO + "exit 3", "in a step of n1: it has ended (exit status: 3)"),
        (HELLO + "sleep 60", "no whole line within 2s"),
        (HELLO + "while sleep 0.1; do printf x >&0; done", "no whole line within 2s"),
        (HELLO + "cat /dev/zero >&0", "more than 16 MiB"),
        (HELLO + "echo nonsense >&0; sleep 60", "its answer is invalid"),
        (HELLO + f"yes {ANSWER} >&0", "names another step"),
    ],
)
def test_a_failure_is_named(script: str, told: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SQUALL_STEP_TIMEOUT", "2s" if "within" in told else "60s")
    text = squall("run test.ron", "seq 100000; " + script, code=2)
    assert told in text
    assert "Its last output: 99941" in text


def test_a_busy_child_and_its_children_end_when_squall_is_killed() -> None:
    os.mkfifo("alive")
    command = f"exec:{HELLO} exec 3>alive; sleep 60 & sleep 60"
    line = [os.environ["SQUALL"], "run", "test.ron", "--implementation", command]
    with subprocess.Popen(line) as program, open("alive") as alive:
        program.kill()
        # The pipe ends when the last process that has it open does.
        assert select.select([alive], [], [], 20)[0]


@pytest.mark.parametrize("arguments", ["run test.ron", "fuzz lean"])
@pytest.mark.parametrize("script", ["exit 3", HELLO + "exit 3"])
def test_a_child_that_dies_is_an_error_in_ci(
    arguments: str, script: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    squall("run test.ron --junit j.xml", None, code=0)
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    monkeypatch.delenv("GITHUB_STEP_SUMMARY", raising=False)
    assert "::error " in squall(f"{arguments} --junit j.xml", script, code=2)
    cases = Path("j.xml").read_text()
    assert 'errors="1"' in cases and "exit status: 3" in cases

    squall(f"{arguments} --junit=node.py", script, code=2)
    assert "class Raft" in Path("node.py").read_text()


def test_a_command_that_is_killed_leaves_no_older_results() -> None:
    squall("run test.ron --junit j.xml", None, code=0)
    squall("run test.ron --junit j.xml", HELLO + "kill -KILL $PPID", code=-signal.SIGKILL)
    assert 'errors="1"' in Path("j.xml").read_text()


@pytest.mark.parametrize(
    ("arguments", "stop"), [("fuzz lean", signal.SIGINT), ("run test.ron --seeds 0..2", signal.SIGTERM)]
)
def test_a_signal_stops_a_run_that_would_take_minutes(arguments: str, stop: signal.Signals) -> None:
    edit("wake=self.timer", "wake=self.host.now + 1e-4 if self.commit else self.timer")
    edit("    def wake(self) -> None:", SLOW)
    line = [os.environ["SQUALL"], *arguments.split(), "--jobs", "1", "--implementation", f"exec:{NODE}"]
    with subprocess.Popen(line) as program:
        try:
            while not Path("slow").exists() and program.poll() is None:
                time.sleep(0.02)
            program.send_signal(stop)
            assert program.wait(20) == 6
        finally:
            program.kill()


SLOW = """
    def wake(self):
        if self.host.now < self.timer:
            open("slow", "w").close()
            return __import__("time").sleep(0.002)"""
