#!/usr/bin/env bash
# The manifest of docs/at-scale.md against the schemas of Kubernetes: by the Python package kubernetes-validate, which brings them
# along. One with a mistake in it must be refused, else the tool looks at nothing.
#
# usage: tests/deployment/kubernetes.sh
set -euo pipefail
cd "$(dirname "$0")/../.."
source .ci/tools
get_from_pypi kubernetes-validate==1.37.0 || { skip "the manifest for Kubernetes" "kubernetes-validate is missing"; exit; }
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

sed -n '/^```yaml$/,/^```$/p' docs/at-scale.md | sed '/^```/d' >"$folder/job.yaml"
grep -q 'kind: Job' "$folder/job.yaml"
kubernetes-validate --strict "$folder/job.yaml"
for mistake in 's/completions: 16/completions: many/' 's/backoffLimitPerIndex/backoffLimitOfIndex/' 's/args: .*/args: fuzz/'; do
    sed "$mistake" "$folder/job.yaml" >"$folder/wrong.yaml"
    if kubernetes-validate --strict "$folder/wrong.yaml" >/dev/null 2>&1; then
        echo "a manifest with a mistake ($mistake) passed" >&2
        exit 1
    fi
done
echo "the manifest is one of Kubernetes, and three mistakes in it are seen"
