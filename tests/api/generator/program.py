"""Lays claims out as the files of a Cargo package."""

import re
from collections import defaultdict
from collections.abc import Iterable

from rustdoc import Json
from syntax import CLOSE, OPEN

MARKED = re.compile(f"{OPEN}(.*?){CLOSE}")

# The sets of features with which the API is checked, and how the program recognises each.
CONDITIONS = {
    "none": 'not(feature = "defaults")',
    "defaults": 'all(feature = "defaults", not(feature = "all"))',
    "all": 'feature = "all"',
}

# Names that the macros declare, which would hide an imported type.
RESERVED = {"Check", "Hidden", "PhantomData", "Theirs", "This", "Unknown"}

# For each set of features and each crate, its claims.
Lines = dict[str, dict[str, set[str]]]


def written(claim: str, short: dict[str, str]) -> str:
    """A claim as Rust, with these short names in place of their paths."""
    return MARKED.sub(lambda found: short.get(found[1], found[1]), claim)


def shortened(claims: Iterable[str]) -> list[str]:
    """Imports the types whose names are unique among these claims, and writes the claims with those names."""
    paths: dict[str, set[str]] = defaultdict(set)
    for path in MARKED.findall("".join(claims)):
        paths[path.rpartition("::")[2]].add(path)
    short = {min(same): name for name, same in paths.items() if len(same) == 1 and name not in RESERVED}
    modules: dict[str, list[str]] = defaultdict(list)
    for path, name in sorted(short.items()):
        modules[path.rpartition("::")[0]].append(name)
    imports = [f"use {module}::{{{', '.join(names)}}};" for module, names in sorted(modules.items())]
    return imports + sorted(written(claim, short) for claim in claims)


def condition(sets: tuple[str, ...]) -> str:
    if sets == ("defaults", "all"):
        return 'feature = "defaults"'
    return CONDITIONS[sets[0]] if len(sets) == 1 else f"any({', '.join(CONDITIONS[name] for name in sets)})"


def module(crate: str, lines: Lines) -> list[str]:
    """The claims about a crate: those that hold with any features, then a module for each other group."""
    sets: dict[str, tuple[str, ...]] = defaultdict(tuple)
    for name in CONDITIONS:
        for claim in lines[name].get(crate, ()):
            sets[claim] += (name,)
    groups: dict[tuple[str, ...], list[str]] = defaultdict(list)
    for claim, names in sets.items():
        groups[names].append(claim)
    text = shortened(groups.pop(tuple(name for name in CONDITIONS if crate in lines[name]), []))
    for names, claims in sorted(groups.items()):
        text += [
            "",
            f"#[cfg({condition(names)})]",
            f"mod with_{'_or_'.join(names)} {{",
            *shortened(claims),
            "}",
        ]
    return text


def module_name(crate: str) -> str:
    return crate.removeprefix("squall_") + "_crate"


def modules(lines: Lines) -> dict[str, list[str]]:
    """The lines of each file in the folder of a release."""
    files: dict[str, list[str]] = {"mod.rs": []}
    for crate in sorted(lines["all"]):
        if not any(crates.get(crate) for crates in lines.values()):
            continue
        name = module_name(crate)
        if crate not in lines["none"]:
            files["mod.rs"].append(f"#[cfg({CONDITIONS['all']})]")
        files["mod.rs"].append(f"mod {name};")
        files[f"{name}.rs"] = module(crate, lines)
    return files


def releases(commits: list[str]) -> list[str]:
    """The lines of `released/mod.rs`. The name of a module can't begin with a digit, as a commit's can."""
    return [f'#[path = "{commit}/mod.rs"] mod release_{commit};' for commit in commits]


def manifest(lines: Lines, packages: list[Json], root: str) -> list[str]:
    """The lines of `Cargo.toml`. It names every feature, so Cargo fails if one is removed."""
    defaults: list[str] = []
    dependencies, everything = [], ["defaults"]
    for package in sorted(packages, key=lambda package: package["name"]):
        name, folder = (
            package["name"],
            package["manifest_path"].removeprefix(root).removesuffix("/Cargo.toml"),
        )
        is_optional = name.replace("-", "_") not in lines["none"]
        optional = ", optional = true" if is_optional else ""
        dependencies.append(f'{name} = {{ path = "../..{folder}", default-features = false{optional} }}')
        everything += [f"dep:{name}"] if is_optional else []
        for feature in sorted(package["features"]):
            (defaults if feature == "default" and not is_optional else everything).append(f"{name}/{feature}")
    # Types of other crates in the API: an incompatible version of such a crate is a break, too.
    claims = "".join(claim for crates in lines.values() for claims in crates.values() for claim in claims)
    required = {it["name"].replace("-", "_"): it for package in packages for it in package["dependencies"]}
    for crate in sorted({path.split("::")[0] for path in MARKED.findall(claims)} - {"std", *lines["all"]}):
        name, version = required[crate]["name"], required[crate]["req"].removeprefix("^")
        dependencies.append(f'{name} = {{ version = "{version}", default-features = false }}')
    return [
        "[package]",
        'name = "squall-api"',
        'description = "Compiles only while the released API of every crate is kept"',
        "edition.workspace = true",
        "license.workspace = true",
        "publish = false",
        "",
        "[[test]]",
        'name = "api"',
        'path = "main.rs"',
        "",
        "[dependencies]",
        *dependencies,
        "",
        "[features]",
        'default = ["defaults"]',
        "defaults = [" + ", ".join(f'"{feature}"' for feature in defaults) + "]",
        "all = [",
        *(f'    "{feature}",' for feature in everything),
        "]",
    ]
