"""Designs that differ from the paper's, but are safe, pass."""

import shlex
from pathlib import Path

import pytest
from program import ask_each_node, squall

LAWFUL = shlex.join(["python3", str(Path(__file__).with_name("lawful.py"))])


@pytest.mark.parametrize(
    "habits",
    [
        "Forwards IgnoresCandidates HasNoNoOp VotesOnlyOnce",
        "CutsWhenRefusing GivesUp WaitsInEachTerm SkipsTerms",
    ],
)
def test_a_hunt_accuses_no_lawful_habit(habits: str) -> None:
    squall("fuzz lean --seeds 1..8 --jobs 1", f"{LAWFUL} {habits}", code=0)


def test_a_follower_answers_for_the_commands_that_it_has_forwarded() -> None:
    ask_each_node()
    squall("run test.ron", f"{LAWFUL} Forwards", code=0)
