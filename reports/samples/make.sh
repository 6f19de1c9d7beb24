#!/bin/sh
# Makes the samples in this folder anew: `sh reports/samples/make.sh` in the root of the repository. SQUALL may name the program to
# make them with, and REPORTS another folder to make them in.
set -eu
squall=${SQUALL:-squall}
reports=${REPORTS:-reports/samples}
mkdir -p "$reports"
# Some commands stand elsewhere.
case $squall in
    /*) ;;
    */*) squall=$PWD/$squall ;;
esac
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# One run, and the summary of many. The page with all records is too large to keep here, so the links to it go too.
"$squall" run scenarios/leader-crash.ron --quiet --out "$work/run"
for form in txt json md html svg; do
    sed -e 's|<p><a href="leader-crash.page.html">[^<]*</a></p>||' -e '/](leader-crash.page.html)$/{N;d;}' \
        "$work/run/leader-crash.$form" > "$reports/leader-crash.$form"
done
"$squall" run scenarios/storms/leaders-only.ron --seeds 0..40 --quiet --out "$reports"

# A study: its tables, its page, and the first picture of that.
"$squall" study scenarios/studies/lan-crash.ron --seeds 0..100 --quiet --out "$work/study" > /dev/null
for form in txt csv json md html svg; do
    sed 's/](results.svg)/](study-lan-crash.svg)/' "$work/study/results.$form" > "$reports/study-lan-crash.$form"
done

# Which timers suit a scenario. How long that took is no matter of the sample, and the checksum depends on it.
"$squall" advise scenarios/cold-start.ron --quiet --out "$work/advice" > /dev/null
for form in txt md html json; do
    sed -e 's/"wall_ns": [0-9]*/"wall_ns": 0/' -e 's/"squall-checksum-.*"/"squall-checksum-00000000"/' \
        "$work/advice/advice.$form" > "$reports/advise-cold-start.$form"
done

# What changes where timeouts are drawn from a wider range.
mkdir "$work/before" "$work/now"
"$squall" run scenarios/cold-start.ron --seeds 0..20 --quiet --out "$work/before" > /dev/null
sed 's/("150ms", "300ms")/("150ms", "600ms")/' scenarios/cold-start.ron > "$work/now/cold-start.ron"
(cd "$work/now" && "$squall" run cold-start.ron --seeds 0..20 --quiet --out . > /dev/null)
diff() {
    # A regression, which this is, has the exit code 3.
    (cd "$work" && "$squall" diff before/cold-start.json now/cold-start.json --form "$1") || [ $? -eq 3 ]
}
diff text > "$reports/diff-cold-start.txt"
diff markdown > "$reports/diff-cold-start.md"
diff html > "$reports/diff-cold-start.html"
diff json > "$reports/diff-cold-start.json"

# The table of failure modes for the scenario of the README. One of them fails, which has the exit code 3.
sed -n '/^```ron$/,/^```$/{/^```/!p;}' README.md > "$work/mine.ron"
table() {
    (cd "$work" && "$squall" fuzz mine.ron --out results --full --form "$1" 2> /dev/null) || [ $? -eq 3 ]
}
table text > "$reports/failure-modes.txt"
table markdown > "$reports/failure-modes.md"

# Three implementations side by side, if the program has them.
has() { "$squall" run scenarios/cold-start.ron --implementation "$1" --quiet > /dev/null 2>&1; }
if has RaftRs && has OmniPaxos; then
    "$squall" compare --implementations Squall,RaftRs,OmniPaxos --seeds 0..10 --quiet --out "$work/comparison" \
        scenarios/leader-crash.ron scenarios/partial/quorum-loss-pre-vote.ron \
        scenarios/findings/raft-rs-lease-outlived.ron > /dev/null
    for form in md html; do
        cp "$work/comparison/comparison.$form" "$reports/implementations.$form"
    done
else
    echo "reports/samples/implementations.* are not made: build with --features raft-rs,omnipaxos" >&2
fi
