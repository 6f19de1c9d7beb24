package lab

import (
	"reflect"
	"slices"
	"testing"
)

// Samples each value, and labels it with the truth's value at the same position.
func labelled[Value any](values []Value, truth truth, labels ...int) (all sampleList) {
	for at, value := range values {
		all.add(newSample(reflect.ValueOf(value)), truth, labels[at])
	}
	return all
}

func TestAFieldHasToEqualATruthInTheGivenShareOfSamples(t *testing.T) {
	servers := []struct{ late, term int }{{1, 1}, {2, 2}, {3, 3}, {3, 4}}
	all := labelled(servers, trueTerm, 1, 2, 3, 4)

	if paths := all.equalTo(trueTerm, 0, always); !slices.Equal(paths, []string{"term"}) {
		t.Errorf("these fields always fit: %q", paths)
	}
	if paths := all.equalTo(trueTerm, 0, usually); !slices.Equal(paths, []string{"term", "late"}) {
		t.Errorf("these fields usually fit: %q", paths)
	}
}

func TestASmallConstantIsNotTakenForATruth(t *testing.T) {
	for term, fits := range map[int]int{2: 0, 3: 1} {
		all := labelled([]struct{ number int }{{term}, {term}}, trueTerm, term, term)
		if paths := all.equalTo(trueTerm, 0, always); len(paths) != fits {
			t.Errorf("in term %d these fields fit: %q", term, paths)
		}
	}
}

func TestAFlagHasItsValueExactlyWhereTheTruthHolds(t *testing.T) {
	servers := []struct {
		constant, role int
		leads          bool
	}{{7, 0, false}, {7, 1, false}, {7, 2, true}}
	all := labelled(servers, isLeading, 0, 0, 1)

	if path, value := all.flagFor(isLeading, anyNumber); path != "role" || value != 2 {
		t.Errorf("the first flag is %s = %d", path, value)
	}
	if path, value := all.flagFor(isLeading, onlyBools); path != "leads" || value != 1 {
		t.Errorf("the first bool flag is %s = %d", path, value)
	}
	if path, _ := all.where(isLeading, 1).flagFor(isLeading, anyNumber); path != "" {
		t.Errorf("samples of leaders alone give the flag %s", path)
	}
}

func TestABallotThatNoLeaderProvesMayStillCountAsTheFirstOfItsTerm(t *testing.T) {
	empty := func() *sample { return newSample(reflect.ValueOf(struct{}{})) }
	c := &cluster{}
	c.samples.ballots = []ballot{{calls: &callSamples{}, voter: empty(), reply: empty(), isFirst: true}}

	c.sampleVotes(func(ballot) bool { return false })
	for range 2 {
		c.sampleVotes(func(vote ballot) bool { return vote.isFirst })
	}
	if len(c.samples.voters) != 1 {
		t.Errorf("the ballot counts %d times", len(c.samples.voters))
	}
}
