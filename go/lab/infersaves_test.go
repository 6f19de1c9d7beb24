package lab

import (
	"slices"
	"testing"
)

func TestEqualBytesShowWhatASaveLeavesOut(t *testing.T) {
	// The vote changes nothing, the term does, and the log never changes alone.
	content := contentOf([]savedState{
		{"a", [...]int{1, 0, 0}},
		{"a", [...]int{1, 2, 0}},
		{"b", [...]int{2, 2, 0}},
		{"c", [...]int{3, 2, 5}},
	})

	isRight := slices.Equal(content.LeftOut, []stateField{voteField}) &&
		slices.Equal(content.Holds, []stateField{termField})
	if !isRight {
		t.Errorf("the saves are taken for %v", content)
	}
}
