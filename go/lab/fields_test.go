package lab

import (
	"reflect"
	"slices"
	"testing"
)

func TestABoundFieldFollowsChangesAndReplacedPointers(t *testing.T) {
	type state struct{ term int }
	raft := &struct {
		inline  state
		pointer *state
		vote    *int
	}{pointer: &state{1}}

	var fields []boundField
	for _, text := range []string{"inline.term", "pointer.term", "vote", "missing.term", ""} {
		fields = append(fields, parsePath(text).bind(reflect.ValueOf(raft)))
	}
	expect := func(numbers ...int) {
		t.Helper()
		for at, field := range fields {
			if number := field.number(); number != numbers[at] {
				t.Errorf("field %d is %d, not %d", at, number, numbers[at])
			}
		}
	}
	expect(0, 1, -1, -1, -1)

	vote := 4
	raft.inline, raft.pointer, raft.vote = state{2}, &state{3}, &vote
	expect(2, 3, 4, -1, -1)
}

func TestPlainEntriesAreReadLikeOthers(t *testing.T) {
	type plain struct {
		command any
		term    int
	}
	type narrow struct {
		command any
		term    int16
	}
	command := 1002
	expected := []entry{{0, 0}, {1, 1001}, {2, 1002}, {3, 0}}

	layout := entriesLayout{Term: parsePath("term"), Command: parsePath("command")}
	for _, log := range []any{
		[]plain{{}, {nil, -1}, {1001, 1}, {&command, 2}, {"no-op", 3}},
		[]*plain{{}, {nil, -1}, {1001, 1}, {&command, 2}, {"no-op", 3}},
		[]narrow{{}, {nil, -1}, {1001, 1}, {&command, 2}, {"no-op", 3}},
	} {
		if read := layout.read(nil, reflect.ValueOf(log), 1); !slices.Equal(read, expected) {
			t.Errorf("%T is read as %v", log, read)
		}
	}
}
