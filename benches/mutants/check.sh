#!/usr/bin/env bash
# Hunts for a sample of the mutants.
set -euo pipefail
cd "$(dirname "$0")"
source ../../.ci/tools

if ! python3 -c 'import sys; sys.exit(sys.version_info < (3, 15))' 2>/dev/null; then
    skip "the mutants" "Python 3.15 is missing"
    exit
fi
PYTHONDONTWRITEBYTECODE=1 ./measure.py --check --seeds 1000
