"""Rewrites Squall's Raft and its defences so that the variable MUTANT can drop any one condition or step."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

CORE = "crates/core/src"
RAFT = f"{CORE}/raft"

# The files of the defences. Of one that has other jobs too, only the listed functions are mutated.
DEFENCES: dict[str, tuple[str, ...]] = {
    "client/backoff.rs": (),
    "client/mod.rs": ("admit", "follow_hint", "lose_patience"),
    "client/retries.rs": (),
    "cpu/mod.rs": ("arrive", "begin"),
    "host/admission.rs": (),
    "host/breakers.rs": (),
    "host/connections.rs": ("send_queue_drops",),
    "host/inbox.rs": ("enqueue", "refuse_request"),
    "rpc/access.rs": ("denies", "has"),
    "rpc/breaker.rs": (),
    "rpc/frame.rs": ("decode", "read"),
    "world/reconnecting.rs": ("back_off", "waits_to_reconnect"),
}

# The beginning of the names of their mutants.
DEFENCE = "defence "

# Files with these words in their paths imitate other systems, plant bugs, or only encode messages.
NOT_THE_PROTOCOL = (
    "hostile",
    "quirks",
    "message",
    "forged",
    "plausibility",
    "bugs",
    "large",
    "early_entries",
)

# What a mutant prints when it first makes a difference.
REACHED = "mutant reached"

SWITCH = """
#[allow(missing_docs)]
pub mod mutant {
    use std::sync::{LazyLock, Once};

    static CHOSEN: LazyLock<usize> =
        LazyLock::new(|| std::env::var("MUTANT").map_or(0, |number| number.parse().unwrap()));
    static FIRST: Once = Once::new();

    pub fn force(number: usize, forced: bool, value: bool) -> bool {
        if *CHOSEN != number || value == forced {
            return value;
        }
        FIRST.call_once(|| eprintln!("REACHED"));
        forced
    }

    pub trait Skip: Copy + PartialEq {
        fn unless_mutant(self, number: usize, step: impl FnOnce(Self) -> Self) -> Self {
            let result = step(self);
            if force(number, false, result != self) { result } else { self }
        }
    }
    impl<T: Copy + PartialEq> Skip for T {}
}
""".replace("REACHED", REACHED)


@dataclass
class Change:
    """A piece of a file that a mutant takes as "true" or "false", or has "dropped" or "skipped"."""

    begin: int
    end: int
    how: str

    def wrapping(self, number: int) -> tuple[str, str]:
        """The code before and after the piece that lets the mutant of this number change it."""
        if self.how == "dropped":
            return f"if crate::mutant::force({number}, false, true) {{ ", " }"
        if self.how == "skipped":
            return f".unless_mutant({number}, |value| value", ")"
        return f" crate::mutant::force({number}, {self.how}, ", ") "


def rewritten(root: Path) -> tuple[dict[Path, str], list[str]]:
    """The new text of each file that changes, and the names of the mutants from number 1 on."""
    library = Path("crates/core/src/lib.rs")
    texts = {library: "#![allow(unused_parens, unused_imports)]\n" + (root / library).read_text() + SWITCH}
    names: list[str] = []

    for path in sorted((root / RAFT).rglob("*.rs")):
        file = path.relative_to(root / RAFT).as_posix()
        if not any(word in file for word in NOT_THE_PROTOCOL):
            text = path.read_text()
            texts[path.relative_to(root)] = with_mutants(file, text, changes(only_code(text)), names)

    for file, functions in DEFENCES.items():
        text = (root / CORE / file).read_text()
        code = only_code(text)
        found = [*changes(code), *further_changes(code)]
        chosen = [change for change in found if not functions or function_at(code, change) in functions]
        mutated = with_mutants(DEFENCE + file, text, chosen, names)
        texts[Path(CORE, file)] = mutated + "use crate::mutant::Skip;\n"
    return texts, names


def with_mutants(file: str, text: str, chosen: Iterable[Change], names: list[str]) -> str:
    """The text of one file with its mutants, whose names are added to `names`."""
    code = only_code(text)
    insertions: list[tuple[int, str]] = []
    for change in chosen:
        # A name has no line number, so that it outlasts edits elsewhere in the file.
        piece = " ".join(text[change.begin : change.end].split())
        name = f"{file} {function_at(code, change)} {change.how}: {piece}"
        while name in names:
            name += " (again)"
        names.append(name)

        before, after = change.wrapping(len(names))
        insertions += [(change.begin, before), (change.end, after)]

    # Of two pieces at one place, the one that closes a change has to come first.
    insertions.sort(key=lambda insertion: insertion[0])
    for place, piece in reversed(insertions):
        text = text[:place] + piece + text[place:]
    return text


def function_at(code: str, change: Change) -> str:
    return str(re.findall(r"\bfn (\w+)", code[: change.begin])[-1])


def only_code(text: str) -> str:
    """The text with blanks in place of all that is not mutated."""
    for pattern in (
        r'//[^\n]*|"(?:\\.|[^"\\])*"',  # comments and strings
        r"(?s)#\[cfg\(test\)\]\s*(pub\(\w+\) )?mod \w+ \{.*",  # tests
        r"(?sm)^( *)[^\n]*const fn .*?^\1\}",  # constant functions
        r"(?s)\b(planted|quirk|assert\w*|debug_assert\w*)!\(.*?\);",
    ):
        text = re.sub(pattern, lambda found: re.sub(r"[^\n]", " ", found[0]), text)
    return text


def changes(code: str) -> Iterator[Change]:
    """Each operand of each `if`, and each statement of one line that begins with `self.`."""
    for found in re.finditer(r"\bif ", code):
        yield from operands(code, found.end())
    for found in re.finditer(r"(?m)(?<=[;{}])\s*\n +(self\.[^\n{}]*;)$", code):
        yield Change(found.start(1), found.end(1), "dropped")


def further_changes(code: str) -> Iterator[Change]:
    """Assignments, limits and conditional values, since defences compute more than they branch."""
    for found in re.finditer(r"(?m)^ +((?!self\.)\*?[\w.]+ [-+|]?= [^\n{}]*;)$", code):
        yield Change(found.start(1), found.end(1), "dropped")
    for found in re.finditer(r"\.(min|max|saturating_mul)\([\w.]+\)", code):
        yield Change(found.start(), found.end(), "skipped")
    for found in re.finditer(r"(?m)^ +(\w+|\([^()]*\))\.then(_some)?\(", code):
        yield from (Change(found.start(1), found.end(1), value) for value in ("false", "true"))


def operands(code: str, start: int) -> Iterator[Change]:
    """The operands of the condition at `start`, each with the values that make it vanish."""
    # Find the end of the condition, and its operators outside of brackets.
    operators: list[int] = []
    depth, end = 0, start
    while depth > 0 or not code.startswith(("{", ";", "=>"), end):
        depth += (code[end] in "([") - (code[end] in ")]")
        if depth < 0:  # It is a guard within a macro.
            return
        if depth == 0 and code.startswith((" && ", " || "), end):
            operators.append(end + 1)
        end += 1

    beginnings = [start] + [operator + 2 for operator in operators]
    for place, (begin, stop) in enumerate(zip(beginnings, [*operators, end], strict=True)):
        if re.search(r"\b(let|match|if)\b", code[begin:stop]):
            continue

        # An operand of `&&` vanishes if it is true, and one of `||` if it is false. A whole condition
        # gets both values.
        beside = {code[operator] for operator in operators[max(place - 1, 0) : place + 1]}
        if "&" not in beside:
            yield Change(begin, stop, "false")
        if beside != {"|"}:
            yield Change(begin, stop, "true")
