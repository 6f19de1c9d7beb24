#!/usr/bin/env python3
"""Adds the new API of a commit to `tests/api/released`, and writes `tests/api/Cargo.toml` for it."""

import argparse
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import program
from claims import Claims
from earlier import without_held
from rustdoc import FLAGS, Api, FormatError, Json, UnsupportedError

PACKAGE = Path(__file__).resolve().parent.parent
ROOT = PACKAGE.parent.parent

FEATURES = {"none": ["--no-default-features"], "defaults": [], "all": ["--all-features"]}

# These take long to build, or come only with a feature. They are checked with all features alone.
ADAPTERS = {"squall-guests", "squall-omnipaxos", "squall-openraft", "squall-raft-rs"}

# They only unify features, which a check without features must not get.
WITHOUT_API = {"squall-workspace-adapters", "squall-workspace-hack"}


def output(*command: str, folder: Path = ROOT) -> bytes:
    return subprocess.run(command, cwd=folder, check=True, stdout=subprocess.PIPE).stdout


def is_library(package: Json) -> bool:
    return any(kind in {"lib", "proc-macro"} for target in package["targets"] for kind in target["kind"])


def export(commit: str, source: Path) -> list[Json]:
    """Puts the files of a commit into a folder, and returns its library packages."""
    if not source.exists():
        source.mkdir(parents=True)
        subprocess.run(["tar", "-x"], cwd=source, check=True, input=output("git", "archive", commit))
    metadata = json.loads(output("cargo", "metadata", "--no-deps", "--format-version=1", folder=source))
    return [it for it in metadata["packages"] if is_library(it) and it["name"] not in WITHOUT_API]


def document(source: Path, packages: list[Json], features: str) -> list[Path]:
    """Rustdoc's JSON of each package. It is kept beside the source."""
    folder = source.with_name(features)
    if not folder.exists():
        names = [it["name"] for it in packages if features == "all" or it["name"] not in ADAPTERS]
        command = [
            "cargo",
            "doc",
            "--locked",
            "--no-deps",
            "--lib",
            "--target-dir=target",
            *FEATURES[features],
        ]
        environment = os.environ | {"RUSTC_BOOTSTRAP": "1", "RUSTDOCFLAGS": " ".join(FLAGS)}
        subprocess.run(
            command + [f"--package={name}" for name in names], cwd=source, env=environment, check=True
        )
        (source / "target/doc").rename(folder)
    return list(folder.glob("*.json"))


def is_before(other: str, commit: str) -> bool:
    """Whether another release is in the history of this one."""
    return other != commit and not output("git", "rev-list", "--max-count=1", f"{commit}..{other}")


def generate(revision: str, work: Path) -> None:
    commit = output("git", "rev-parse", "--short=8", f"{revision}^{{commit}}").decode().strip()
    source = work.resolve() / commit / "source"
    packages = export(commit, source)
    lines = {features: Claims(Api(document(source, packages, features))).lines for features in FEATURES}

    released = PACKAGE / "released"
    shutil.rmtree(released / commit, ignore_errors=True)
    (released / commit).mkdir()
    commits = sorted(folder.name for folder in released.iterdir() if folder.is_dir())
    added = without_held(lines, [released / other for other in commits if is_before(other, commit)])

    mark = f"@generated from commit {commit}. Don't edit it: see tests/api/README.md."
    files = {released / commit / name: [f"// {mark}", *text] for name, text in program.modules(added).items()}
    files[released / "mod.rs"] = [f"// {mark}", *program.releases(commits)]
    files[PACKAGE / "Cargo.toml"] = [f"# {mark}", *program.manifest(lines, packages, str(source.resolve()))]
    for file, text in files.items():
        file.write_text("\n".join(text) + "\n")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit", help="the newest release")
    parser.add_argument(
        "--work", type=Path, default=ROOT / "target/squall/api", help="the folder for its build"
    )
    arguments = parser.parse_args()
    try:
        generate(arguments.commit, arguments.work)
    except UnsupportedError as error:
        sys.exit(f"error: the generator has no claim for {error}")
    except (FormatError, subprocess.CalledProcessError) as error:
        sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
