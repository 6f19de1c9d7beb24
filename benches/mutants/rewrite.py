"""Rewrites Squall's Raft so that the variable MUTANT can drop any one of its conditions and steps."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

RAFT = "crates/core/src/raft"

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
}
""".replace("REACHED", REACHED)


@dataclass
class Change:
    """A piece of a file that a mutant takes as "true" or "false", or has "dropped"."""

    begin: int
    end: int
    how: str

    def wrapping(self, number: int) -> tuple[str, str]:
        """The code before and after the piece that lets the mutant of this number change it."""
        if self.how == "dropped":
            return f"if crate::mutant::force({number}, false, true) {{ ", " }"
        return f" crate::mutant::force({number}, {self.how}, ", ") "


def rewritten(root: Path) -> tuple[dict[Path, str], list[str]]:
    """The new text of each file that changes, and the names of the mutants from number 1 on."""
    library = Path("crates/core/src/lib.rs")
    texts = {library: "#![allow(unused_parens)]\n" + (root / library).read_text() + SWITCH}
    names: list[str] = []

    for path in sorted((root / RAFT).rglob("*.rs")):
        file = path.relative_to(root / RAFT).as_posix()
        if not any(word in file for word in NOT_THE_PROTOCOL):
            texts[path.relative_to(root)] = with_mutants(file, path.read_text(), names)
    return texts, names


def with_mutants(file: str, text: str, names: list[str]) -> str:
    """The text of one file with its mutants, whose names are added to `names`."""
    code = only_code(text)
    insertions: list[tuple[int, str]] = []
    for change in changes(code):
        # A name has no line number, so that it outlasts edits elsewhere in the file.
        function = re.findall(r"\bfn (\w+)", code[: change.begin])[-1]
        piece = " ".join(text[change.begin : change.end].split())
        name = f"{file} {function} {change.how}: {piece}"
        while name in names:
            name += " (again)"
        names.append(name)

        before, after = change.wrapping(len(names))
        insertions += [(change.begin, before), (change.end, after)]

    for place, piece in sorted(insertions, key=lambda insertion: -insertion[0]):
        text = text[:place] + piece + text[place:]
    return text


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
