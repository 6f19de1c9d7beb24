"""Reads the claims of earlier releases back, so that a later release lists only what it added."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from program import CONDITIONS, Lines, module_name, written

IMPORT = re.compile(r"^use (\S+)::\{(.*)\};$", re.MULTILINE)
MODULE = re.compile(r"^mod with_(\w+) \{$", re.MULTILINE)


@dataclass
class Scope:
    """Claims that share their imports, and the sets of features with which they are checked."""

    features: list[str]
    short_names: dict[str, str]
    lines: set[str]

    def holds(self, claim: str, features: str) -> bool:
        return features in self.features and written(claim, self.short_names) in self.lines


def scopes(release: Path, crate: str) -> Iterator[Scope]:
    """The scopes in the file that `program.module` wrote for a crate. Blank lines separate them."""
    name = module_name(crate)
    file = release / f"{name}.rs"
    if not file.exists():
        return
    needs_all = f"#[cfg({CONDITIONS['all']})]\nmod {name};" in (release / "mod.rs").read_text()
    features_of_file = ["all"] if needs_all else list(CONDITIONS)

    for text in file.read_text().split("\n\n"):
        module = MODULE.search(text)
        features = module[1].split("_or_") if module else features_of_file
        short = {
            f"{path}::{item}": item for path, items in IMPORT.findall(text) for item in items.split(", ")
        }
        yield Scope(features, short, set(text.splitlines()))


def without_held(lines: Lines, releases: list[Path]) -> Lines:
    """The claims that none of these releases makes with the same features."""
    added: Lines = {features: {} for features in lines}
    for features, crates in lines.items():
        for crate, claims in crates.items():
            earlier = [scope for release in releases for scope in scopes(release, crate)]
            held = {claim for claim in claims for scope in earlier if scope.holds(claim, features)}
            added[features][crate] = claims - held
    return added
