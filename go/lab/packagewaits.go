package lab

// This file tells `squall explain` where the goroutines of a package's node wait. Squall asks only after the
// run, since reading the stacks would change it. crates/explain/src/scene/waits.rs reads the answer.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/squall/go/lab/shim"
)

// Returns a line for each group of goroutines, with tabs between: their number, the nanoseconds that the
// first has waited, how and where they wait, and how long ago and where their lock was taken. What is not
// known is empty.
func describeWaits() string {
	groups := slices.DeleteFunc(waitingGoroutines(allStacks()), func(group *waitingGroup) bool {
		return group.what == waitingForConnection
	})

	// The longest waits come first, and last those whose start is not known.
	slices.SortStableFunc(groups, func(a, b *waitingGroup) int {
		return cmp.Compare(uint64(a.since), uint64(b.since))
	})

	var text strings.Builder
	for _, group := range groups {
		taken, takenAt := "", shim.NoClock
		if lock := shim.Contended[group.lock]; lock != nil {
			if place, since := lock.Holder(); place != "" {
				taken, takenAt = place, since
			}
		}
		fmt.Fprintf(&text, "%d\t%s\t%s\t%s\t%s\t%s\n",
			group.count, age(group.since), group.what, group.place, age(takenAt), taken)
	}
	return text.String()
}

func age(since time.Duration) string {
	if since == shim.NoClock {
		return ""
	}
	return fmt.Sprint(int64(shim.Clock - since))
}
