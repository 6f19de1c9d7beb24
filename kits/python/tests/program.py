"""Runs the program that the variable SQUALL names. `.ci/kits` sets it."""

import os
import shlex
import subprocess
from pathlib import Path

KITS = Path(__file__).parents[2]
EXAMPLES = KITS / "python/examples"
NODE = "python3 node.py"


def squall(arguments: str, command: str | None = NODE, *, code: int) -> str:
    """The output, with single blanks between its words. The program has to exit with `code`."""
    named = ["--implementation", f"exec:{command}"] if command else []
    line = [os.environ["SQUALL"], *shlex.split(arguments), *named]
    result = subprocess.run(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
    assert result.returncode == code, result.stdout
    return " ".join(result.stdout.split())


def edit(old: str, new: str) -> None:
    """Changes the Raft in the test's folder."""
    text = Path("node.py").read_text()
    assert old in text
    Path("node.py").write_text(text.replace(old, new))


def scenario(fields: str, voters: int = 3, flush: str = "1ms") -> None:
    """Writes `test.ron`."""
    Path("test.ron").write_text(f"""(
        format: 1, name: "test", duration: "2s", clients: (count: 2, arrival: OpenLoop(rate: 30)),
        cluster: (voters: {voters}, first_leader: 1, disk: (flush: Constant("{flush}"))), {fields})""")


def ask_each_node() -> None:
    """Writes a `test.ron` in which each node has to serve writes and reads of one key that overlap."""
    asked = [(node, do) for do in ["Get", "Put", "Get"] * 4 for node in [1, 2, 3]]
    requests = (
        f'(at: "{1000 + 7 * at}ms", node: {node}, do: {do}, key: 0)' for at, (node, do) in enumerate(asked)
    )
    Path("test.ron").write_text(f"""(
        format: 1, name: "test", duration: "2s", cluster: (voters: 3),
        clients: (count: 1, arrival: OpenLoop(rate: 1), requests: [{", ".join(requests)}]),
        expect: [Availability(at_least: 1, during: Between("1s", "1400ms"))])""")
