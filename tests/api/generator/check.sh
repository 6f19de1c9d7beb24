#!/usr/bin/env bash
# Runs the trial breaks, and checks the generator's format, lints and types.
set -euo pipefail
cd "$(dirname "$0")"
source ../../../.ci/tools

if ! python3 -c 'import sys; sys.exit(sys.version_info < (3, 10))' 2>/dev/null; then
    skip "the generator of tests/api" "Python 3.10 is missing"
    exit
fi
export PYTHONDONTWRITEBYTECODE=1
if [[ $(rustc --version) == "rustc 1.95."* ]]; then
    python3 trials.py --verbose
else
    skip "the trial breaks of the API" "the generator reads only what Rust 1.95 writes"
fi

get_from_pypi mypy==2.5.0 ruff==0.17.8 || { skip "lints and types of the generator" "ruff or mypy is missing"; exit; }
ruff format --no-cache --check
ruff check --no-cache
mypy --cache-dir /dev/null .
