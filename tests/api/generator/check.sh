#!/usr/bin/env bash
# Runs the trial breaks, and checks the generator's format, lints and types.
set -euo pipefail
cd "$(dirname "$0")"
source ../../../.ci/tools

if ! python3 -c 'import sys; sys.exit(sys.version_info < (3, 10))' 2>/dev/null; then
    note_missing "the generator of tests/api" "Python 3.10"
    exit
fi
export PYTHONDONTWRITEBYTECODE=1
python3 trials.py --verbose

get_from_pypi mypy==2.5.0 ruff==0.17.8 || { note_missing "lints and types of the generator" "ruff or mypy"; exit; }
ruff format --no-cache --check
ruff check --no-cache
mypy --cache-dir /dev/null .
