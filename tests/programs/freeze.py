#!/usr/bin/env python3
"""Copies the Rust programs of a release's user docs into this folder.

Fails if a block or a name is missing.

usage: tests/programs/freeze.py COMMIT        needs git and rustfmt
"""

import os
import re
import subprocess
import sys
from pathlib import Path

FOLDER = Path("tests/programs")
GUIDES = ["docs/bring-your-own.md", "docs/tokio.md"]
FRONT_PAGE = "src/lib.rs"

# The sources whose doc comments have examples in `cargo doc -p squall`.
DOCUMENTED = {
    "front_page": FRONT_PAGE,
    "cli": "src/cli/mod.rs",
    "testing": "crates/findings/src/testing/mod.rs",
}

# The files in examples/ that the guides point to. Of other-crates, these are the two adapters.
EXAMPLES = [
    "primary-with-backups.rs",
    "primary-with-backups",
    "other-crates/src/lib.rs",
    "other-crates/tests/simple_raft.rs",
    "other-crates/tests/raft_lite",
    "other-crates/leader-cut-off.ron",
    "other-crates/power-cut.ron",
    "tokio-raft/src",
    "tokio-raft/scenarios",
]

# The copy of the Raft on tokio needs tokio, so it is a test of another package.
ON_TOKIO = FOLDER / "tokio-raft/src/lib.rs"
TOKIO_MANIFEST = Path("tests/tokio/Cargo.toml")

# Tests that take more than two seconds.
SLOW = ["a_single_partition_makes_it_forget"]

# Code in the docs' text that is none of Squall's Rust.
NOT_OURS = {"BTreeMap", "Cargo.toml", "HashMap", "explain", "path", "program", "replay"}
NOT_OURS |= {"RUSTFLAGS", "default", "rand", "src", "tokio::fs", "type_attribute"}
NOT_OURS |= {"Learner", "NonVoter", "PreCandidate", "Starve", "Voted", "VoteReply"}

# Its text is about earlier releases.
NO_INSTRUCTIONS = "docs/reference/compatibility.md"


def main(commit):
    os.chdir(Path(__file__).parents[2])
    version = re.search(r'(?m)^version = "(.*)"', read(commit, "Cargo.toml"))[1]
    header = f"// Frozen at release {version}. Only a documented break may edit it: see tests/README.md.\n\n"

    copies = {"doc_comments.rs": doc_comments(commit)}
    for file in example_files(commit):
        copies[file.removeprefix("examples/")] = moved(file, read(commit, file))

    for name, text in copies.items():
        (FOLDER / name).parent.mkdir(parents=True, exist_ok=True)
        (FOLDER / name).write_text(header + text if name.endswith(".rs") else text)
    if ON_TOKIO.exists():
        (FOLDER / "tokio-raft/names.rs").touch()
    subprocess.run(["rustfmt", *FOLDER.rglob("*.rs")], check=True)

    missing = missing_code(commit)
    if missing:
        advice = "Add it to names.rs, or to tokio-raft/names.rs if it needs tokio."
        sys.exit(f"error: {FOLDER} lacks this code of the docs. {advice}\n" + "\n".join(missing))
    if ON_TOKIO.exists() and str(ON_TOKIO.relative_to("tests")) not in TOKIO_MANIFEST.read_text():
        advice = f"Make it a test in {TOKIO_MANIFEST}, and run it in `.ci/run tokio`."
        sys.exit(f"error: nothing builds {ON_TOKIO}. {advice}")


def git(*arguments):
    return subprocess.run(["git", *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout


def read(commit, file):
    return git("show", f"{commit}:{file}")


def files(commit, *paths):
    return git("ls-tree", "-r", "--name-only", commit, *paths).split()


def example_files(commit):
    return files(commit, *(f"examples/{example}" for example in EXAMPLES))


def moved(file, text):
    """An example that uses the frozen copies of its scenarios and helpers."""
    for test in SLOW:
        text = text.replace(f"fn {test}(", f'#[ignore = "slow"]\nfn {test}(')

    if "tokio-raft/" in file:
        text = text.replace('scenarios("', f'scenarios("../../{FOLDER}/tokio-raft/')
        return text + '\n#[path = "../names.rs"]\nmod names;\n' if file.endswith("lib.rs") else text

    if "other-crates/tests/" not in file:
        return text.replace('scenarios("examples/', f'scenarios("{FOLDER}/')

    # These run in examples/other-crates, which has their dependencies.
    text = text.replace('scenarios("', f'scenarios("../../{FOLDER}/other-crates/')
    if "other_crates::" in text:
        library = os.path.relpath("examples/other-crates/src/lib.rs", Path(file).parent)
        text += f'\n#[path = "{library}"]\nmod other_crates;\n'
    return text


def doc_text(source):
    return "\n".join(re.findall(r"(?m)^ *//[/!] ?(.*)", source))


def blocks(text):
    """The fenced blocks, each after its label."""
    return re.findall(r"(?ms)^ *```(\S*)[^\n]*\n(.*?)^ *```", text)


def doc_comments(commit):
    """Each example of the doc comments as a function, with the lines that rustdoc hides."""
    functions = ["//! The examples in the doc comments of `squall`.\n"]
    for name, file in DOCUMENTED.items():
        examples = [block for block in blocks(doc_text(read(commit, file))) if block[0] in ("", "no_run")]
        for number, (label, code) in enumerate(examples, 1):
            # The examples of an inner crate call it `squall`. Here they get the real one.
            code = re.sub(r"(?m)^# (use \w+ as squall;\n)?", "", code)
            error = re.search(r"Ok::<\(\), (.*)>\(\(\)\)", code)
            result = f"-> Result<(), squall::{error[1].removeprefix('squall::')}>" if error else ""

            attribute = '#[expect(dead_code, reason = "it only has to compile")]' if label else "#[test]"
            functions.append(f"{attribute}\nfn {name}_{number}() {result} {{\n{code}}}\n")
    return "\n".join(functions)


def missing_code(commit):
    """The Rust blocks and names of the docs that no frozen program has."""
    code = re.sub(r"(?m)^ *//.*", "", "".join(file.read_text() for file in sorted(FOLDER.rglob("*.rs"))))
    words = set(re.findall(r"\w+", code))

    # Blocks are excerpts of the examples, whose copies differ only by what `moved` does.
    examples = "".join(read(commit, file) for file in example_files(commit) if file.endswith(".rs"))
    pages = [page for page in files(commit, "README.md", "docs") if page.endswith(".md")]
    texts = {page: read(commit, page) for page in pages if page != NO_INSTRUCTIONS}
    texts[FRONT_PAGE] = doc_text(read(commit, FRONT_PAGE))

    missing = []
    for page, text in texts.items():
        rust = [block for label, block in blocks(text) if label == "rust"]
        missing += [f"{page}:\n{block}" for block in rust if block not in examples and block not in code]

        for name in sorted(rust_names(page, text)):
            if not words.issuperset(re.findall(r"\w+", name)):
                missing.append(f"{page}: {name}")
    return missing


def rust_names(page, text):
    """The names in the text of a page. Outside the pages about Rust, only paths and "Rust type `X`" count."""
    text = re.sub(r"(?s)```.*?```", "", text)
    names = set(re.findall(r"`\.?([A-Za-z_][\w:.]*)(?:\([\w, .]*\))?(?:\.await)?`", text)) - NOT_OURS
    if page in (*GUIDES, FRONT_PAGE):
        return names | set(re.findall(r"\]\((\w+::[\w:]+)\)", text))
    return {name for name in names if "::" in name or f"Rust type `{name}`" in text}


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
