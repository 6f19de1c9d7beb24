"""The guide's Raft passes, and mistakes in it get the right name."""

import re
from pathlib import Path

import pytest
from program import edit, scenario, squall


def test_a_correct_raft_passes() -> None:
    squall("run test.ron --check-determinism", code=0)
    squall("fuzz lean --seeds 0..10 --jobs 2", code=0)


def test_the_printed_commands_lead_from_a_failure_to_its_fix() -> None:
    correct = Path("node.py").read_text()
    edit(" and is_up_to_date", "")
    found = squall("fuzz lean --max-failures 1 --jobs 1", code=1)

    hunt = printed(r"replay:? squall (fuzz .*? --seeds \S+)", found)
    assert "leader completeness" in squall(hunt, None, code=1)
    explain = printed(r"squall (explain .*?) shrink it", found)
    assert "leader completeness" in squall(explain + " --trials 0", None, code=0)
    squall(printed(r"squall (shrink .* small.ron)", found) + " --runs 10", None, code=0)

    replay = printed(r"replay: squall (run .*?node.py')", squall("run small.ron", code=1))
    digest = printed(r"// (digest: \w+)", Path("small.ron").read_text())
    assert digest in squall(replay, None, code=1)

    Path("node.py").write_text(correct)
    squall(replay, None, code=0)
    squall(hunt, None, code=0)


def printed(pattern: str, output: str) -> str:
    """The first group of a pattern that has to be in the output."""
    found = re.search(pattern, output)
    assert found, output
    return found[1]


def test_an_edited_program_inherits_no_results() -> None:
    shard = "fuzz lean --seeds 2..3 --shard 1/1 --out results"
    squall(shard, code=0)
    assert "1 of them are there already" in squall(shard, code=0)

    Path("node.py").write_text(Path("node.py").read_text() + "# edited\n")
    assert "different builds" in squall(shard, code=2)
    assert "another build" in squall("merge results", code=2)


def test_no_file_starts_a_program() -> None:
    command = "touch started; python3 node.py"
    squall("resolve test.ron --out script.ron", command, code=0)
    squall("fuzz lean --seeds 2..3 --shard 1/1 --out results", command, code=0)
    Path("started").unlink()

    for arguments in ["run script.ron", "check script.ron", "explain script.ron", "merge results"]:
        assert "only the command line can start" in squall(arguments, None, code=2)
    squall("merge results", code=2)
    squall("run script.ron", code=0)
    assert not Path("started").exists()
    squall("merge results", command, code=0)


@pytest.mark.parametrize("voters", [1, 3])
def test_a_sync_blocks_the_node(voters: int) -> None:
    crashes = (f'(at: "{at}ms", for: "1ms", do: Crash(All))' for at in [10, 700, 1300])
    scenario(f"faults: [{', '.join(crashes)}]", voters, flush="20ms")
    squall("run test.ron", code=0)
    edit("self.host.sync()", "pass")
    squall("run test.ron", code=1)


def test_the_help_for_a_scenario_that_was_not_run_quotes_the_command() -> None:
    text = squall("run test.ron handed-over-first", code=2)
    assert "`squall check handed-over-first --implementation 'exec:python3 node.py'`" in text


def test_a_report_says_that_a_wiped_node_was_not_started() -> None:
    said = "no effect: blank disk: the implementation was not started from it"
    scenario('faults: [(at: "1s", for: "100ms", do: Wipe(Node(2)))]')
    assert said in squall("run test.ron", code=0)
    assert said not in squall("run test.ron", None, code=0)


def test_connections_keep_the_order_and_report_each_gap() -> None:
    edit('if __name__ == "__main__":', COUNTING)
    edit('serve(Raft, "small-raft 1")', 'serve(Counting, "counting", connections=True)')
    network = 'network: (default: (latency: Uniform("1ms", "80ms"), duplicate: 0.3, loss: {}))'
    duplicates = ", expect: [Sometimes(FrameDuplicated)]"

    # A connection repeats what is lost, and breaks only if that fails several times.
    for loss, breaks in [(0, False), (0.1, False), (0.5, True)]:
        scenario(network.format(loss) + duplicates)
        squall("run test.ron", code=0)
        assert Path("reconnected").exists() == breaks

    edit("connections=True", "connections=False")
    assert "out of order" in squall("run test.ron", code=1)


COUNTING = """
class Counting(Raft):
    def __init__(self, host):
        super().__init__(host)
        self.sent, self.received, self.broken = [0] * 4, [0] * 4, set()

    def send(self, to, *fields):
        self.sent[to] += 1
        super().send(to, *fields, self.sent[to])

    def reconnected(self, peer):
        self.broken.add(peer)
        open("reconnected", "w").close()

    def receive(self, sender, body):
        *fields, number = json.loads(body)
        distance, self.received[sender] = number - self.received[sender], number
        assert distance == 1 or distance > 1 and sender in self.broken, "out of order"
        self.broken.discard(sender)
        super().receive(sender, json.dumps(fields))

if __name__ == "__main__":"""


@pytest.mark.parametrize(
    ("old", "new", "told"),
    [
        ("append(len(self.log),", "append(len(self.log) + 1,", "it appends entry 2"),
        ("self.host.append(len(self.log), entry, request)", "pass", "its log has no entry"),
        ("apply(self.commit,", "apply(self.commit - 1,", "it applies entry 0"),
        ("Entry(self.term))", "Entry(self.term, 'no-op'))", "entry 1 has a command that no client"),
        ("self.host.send(to,", "self.host.send(to + 1,", "it names node 4"),
        ("self.host.sync()", "self.host.save_snapshot(3)", "a snapshot at entry 3"),
    ],
)
def test_a_mistake_of_the_adapter_is_no_verdict(old: str, new: str, told: str) -> None:
    edit(old, new)
    text = squall("run test.ron", code=2)
    assert re.search(r"at \S+s the adapter reported an impossible effect of n1", text)
    assert told in text


def test_what_differs_only_between_processes_is_noticed() -> None:
    edit("self.host.random.uniform", "__import__('os').getpid() % 9973 / 1e6 + self.host.random.uniform")
    assert "a second process differs in step" in squall("fuzz lean --seeds 0..1", code=5)


def test_a_finding_ends_at_its_broken_rule_although_a_flood_follows() -> None:
    edit("self.host.sync()", "pass")
    edit("            self.count_copies()\n        else", "            self.replicate()\n        else")
    text = squall("fuzz lean --seeds 0..2 --jobs 1 --out found", code=1)
    assert "still has to call `sync`" in text
    assert "not among Raft's safety properties" not in text

    finding = Path("found/lean-durable-commit.ron").read_text()
    assert re.search(r'duration: "[\d.]+ms"', finding)
    digest = re.findall(r"digest: \w+", finding)[0]
    assert digest in squall("run found/lean-durable-commit.ron", code=1)


def test_a_vote_that_does_not_reset_the_timer_is_told_apart_from_a_safety_violation() -> None:
    note = "`election timeout` is not among Raft's safety properties"
    edit("candidate)\n            self.timer = self.timeout()", "candidate)")
    assert note in squall("fuzz lean --seeds 0..40 --max-failures 1 --jobs 1 --out found", code=1)
    text = squall("run found/lean-election-timeout.ron", code=1)
    assert note in text and "verdict: safety violated digest:" in text


def test_the_write_that_erased_a_candidates_vote_is_the_decisive_step() -> None:
    edit("    def wake(self) -> None:", FORGETFUL)
    squall("fuzz lean --seeds 1..2 --out found", code=1)
    assert "erased its vote for itself" in squall("explain found/lean-one-vote.ron", code=0)


FORGETFUL = """
    def wake(self):
        if self.role == "candidate":
            self.role, self.timer = "follower", self.timeout()
            return self.save(self.term, None)"""


def test_a_hunt_repeats_its_finding_from_memory() -> None:
    edit("self.host.sync()", "pass")
    edit("self.host = host", "self.host = host; print(host.heartbeat, file=open('boots', 'a'))")
    squall("fuzz lean --seeds 0..1", code=1)

    # Each node lives up to the broken rule, then a moment longer, and for each life in the second process.
    boots = Path("boots").read_text().split()
    assert boots.count(boots[-1]) <= 3 * 4
