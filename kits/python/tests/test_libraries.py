"""The worked examples: known faults are found, and mended ones are not."""

import os
import shlex

import pytest
from program import EXAMPLES, KITS, squall

PYSYNCOBJ = shlex.join(["python3", str(EXAMPLES / "pysyncobj_node.py")])
# The optimising compiler would take most of the time of such short runs.
MICRORAFT = shlex.join(
    ["java", "-XX:TieredStopAtLevel=1", "-jar", str(KITS / "jvm/microraft/target/microraft.jar")]
)


def run(finding: str) -> str:
    return shlex.join(["run", str(KITS / f"findings/{finding}.ron")])


def test_pysyncobj_has_mended_its_commits(monkeypatch: pytest.MonkeyPatch) -> None:
    squall("run test.ron", PYSYNCOBJ, code=0)
    squall(run("pysyncobj-older-term"), PYSYNCOBJ, code=0)

    monkeypatch.setenv("PYTHONPATH", os.environ["OLD_PYSYNCOBJ"])
    assert "term and vote" in squall("run test.ron", PYSYNCOBJ, code=1)
    assert "commit order" in squall("fuzz lean --max-failures 1 --jobs 1", PYSYNCOBJ, code=1)
    assert "by counting its copies" in squall(
        run("pysyncobj-older-term"), PYSYNCOBJ + " 'commit order'", code=1
    )
    assert "set aside: term and vote" in squall(
        "run test.ron", PYSYNCOBJ + " 'term and vote' 'commit order'", code=0
    )


def test_pysyncobj_leaves_a_follower_behind() -> None:
    squall(run("pysyncobj-never-catches-up"), PYSYNCOBJ, code=3)
    squall(run("pysyncobj-never-catches-up"), code=0)


def test_microraft_answers_nobody() -> None:
    assert "sends a message to null" in squall(run("microraft-answer-to-nobody"), MICRORAFT, code=1)


def test_microraft_reads_and_restores_snapshots() -> None:
    with open("test.ron", "w") as file:
        file.write("""(
            format: 1, name: "test", duration: "4s", strict: (steps: true),
            cluster: (voters: 3, raft: (snapshot_every: 300, read: Index)),
            clients: (count: 2, arrival: OpenLoop(rate: 40), mix: (put: 0.7, get: 0.3), timeout: "200ms"),
            faults: [(at: "1s", for: "1500ms", do: Crash(Leader))],
            settle: (from: "3s", core: All),
            expect: [Settled(within: "900ms"), Sometimes(SnapshotInstalled)],
        )""")
    squall("run test.ron", MICRORAFT, code=0)
