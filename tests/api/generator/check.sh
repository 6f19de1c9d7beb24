#!/usr/bin/env bash
# Runs the trial breaks, and checks the generator's format, lints and types.
#
# usage: tests/api/generator/check.sh        installs ruff and mypy into a folder of their own if it can; else skips them, and says so
set -euo pipefail
cd "$(dirname "$0")"
skip() {
    echo "skipped: $*"
    exit 0
}
python3 -c 'import sys; sys.exit(sys.version_info < (3, 10))' 2>/dev/null || skip "there is no Python 3.10 or later"
export PYTHONDONTWRITEBYTECODE=1
python3 trials.py --verbose

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
python3 -m venv "$folder" >/dev/null 2>&1 || skip "Python can't make an environment"
"$folder/bin/pip" install --quiet mypy==2.5.0 ruff==0.17.8 >/dev/null 2>&1 || skip "ruff and mypy can't be installed"
"$folder/bin/ruff" format --no-cache --check
"$folder/bin/ruff" check --no-cache
"$folder/bin/mypy" --cache-dir /dev/null .
