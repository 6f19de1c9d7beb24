package lab

import (
	"slices"
	"strings"
	"testing"

	"example.org/squall/go"
)

func TestAnOldEntryMayBeCommittedOnTheWayToANewOne(t *testing.T) {
	log := []entry{{1, 1001}, {3, 1002}}
	for acknowledged, departures := range map[int]int{1: 1, 2: 0} {
		leader := &node{setup: &setup{}, servers: 3}
		leader.elections.acknowledged = map[serverInTerm]int{{term: 3, server: 1}: acknowledged}

		leader.judgeLeader(&state{term: 3, log: log}, &state{term: 3, log: log, commit: 1}, nil)
		if len(leader.story.events) != departures {
			t.Errorf("with index %d acknowledged: %v", acknowledged, leader.story.events)
		}
	}
}

// Returns server 0 of three, whose term, vote and log can be read.
func readableServer() *node {
	known := parsePath("known")
	fields := &layout{Term: known, Vote: known, Log: entriesLayout{Slice: known}}
	return &node{setup: &setup{layout: fields}, servers: 3}
}

// Returns a log whose entries have these terms.
func logOf(terms ...int) (log []entry) {
	for _, term := range terms {
		log = append(log, entry{term: term})
	}
	return log
}

// Checks that the server has made this departure and no other; none at all for nil.
func expectDeparture(t *testing.T, server *node, wanted *departure) {
	t.Helper()

	var made, expected []string
	for _, told := range server.story.events {
		if name, isDeparture := strings.CutPrefix(string(told.kind), "departure "); isDeparture {
			made = append(made, name)
		}
	}
	if wanted != nil {
		expected = []string{wanted.name}
	}
	if !slices.Equal(made, expected) {
		t.Errorf("the departures are %q, not %q", made, expected)
	}
}

func TestAFollowerIsJudgedByTheStepsOfAppendEntries(t *testing.T) {
	// The leader of term 2 sends entry 2, after an entry of term 1.
	sent := request{term: 2, previous: 1, previousTerm: 1, entries: logOf(2)}

	for _, test := range []struct {
		name          string
		before, after []entry
		commit        int
		wanted        *departure
	}{
		{"appends", logOf(1), logOf(1, 2), 2, nil},
		{"replaces a conflict", logOf(1, 1, 1), logOf(1, 2), 0, nil},
		{"lacks the previous entry", nil, logOf(2), 0, gapAccepted},
		{"has another previous entry", logOf(2), logOf(2, 2), 0, gapAccepted},
		{"appends twice", logOf(1, 2), logOf(1, 2, 2), 0, entriesDoubled},
		{"stores nothing", logOf(1), logOf(1), 0, entriesMissing},
		{"keeps a conflict", logOf(1, 1), logOf(1, 1), 0, entriesMissing},
		{"commits beyond the request", logOf(1, 1, 1), logOf(1, 2, 1), 3, commitUnchecked},
	} {
		t.Run(test.name, func(t *testing.T) {
			follower := readableServer()
			follower.judgeEntries(&handled{
				request: sent,
				agrees:  true,
				before:  &state{term: 2, log: test.before},
				after:   &state{term: 2, log: test.after, commit: test.commit},
			})
			expectDeparture(t, follower, test.wanted)
		})
	}
}

func TestADummyEntryMayMarkAHeartbeat(t *testing.T) {
	for _, test := range []struct {
		before, after []entry
		wanted        *departure
	}{
		{logOf(1), logOf(1), nil},
		{logOf(1, 2), logOf(1, 2), nil},
		{logOf(1), logOf(1, 0), nil},
		{logOf(2), logOf(2), gapAccepted},
	} {
		follower := readableServer()
		follower.judgeEntries(&handled{
			request: request{term: 2, previous: 1, previousTerm: 1, entries: logOf(0)},
			agrees:  true,
			before:  &state{term: 2, log: test.before},
			after:   &state{term: 2, log: test.after},
		})
		expectDeparture(t, follower, test.wanted)
	}
}

func TestTheEntriesAfterASnapshotStayOnlyIfTheLogMatchesIt(t *testing.T) {
	for _, test := range []struct {
		name         string
		after        []entry
		acknowledged int
		wanted       *departure
	}{
		{"matches and keeps", logOf(1, 1, 1), 3, nil},
		{"matches and drops", logOf(1, 1), 2, nil},
		{"matches and drops an acknowledged entry", logOf(1, 1), 3, suffixDropped},
		{"differs and drops", logOf(1, 2), 3, nil},
		{"differs and takes new entries", logOf(1, 2, 2), 0, nil},
		{"differs and keeps", logOf(1, 2, 1), 0, suffixKept},
	} {
		t.Run(test.name, func(t *testing.T) {
			follower := readableServer()
			follower.elections.confirmed = test.acknowledged
			follower.elections.confirmedIn = 2

			before := &state{term: 2, log: logOf(1, 1, 1)}
			follower.judgeChanges(before, &state{term: 2, log: test.after, base: 2}, nil)
			expectDeparture(t, follower, test.wanted)
		})
	}
}

func TestALeaderHasToResetWhatItKnewOfItsFollowers(t *testing.T) {
	for _, test := range []struct {
		name   string
		index  watchedIndex
		wanted *departure
	}{
		{"kept", watchedIndex{name: "matchIndex[1]", value: 4, since: 1}, matchKept},
		{"reset at the step down", watchedIndex{name: "matchIndex[1]", since: 1}, nil},
		{"set to the same", watchedIndex{name: "matchIndex[1]", value: 4, since: 1, assignedAt: 3}, nil},
		{"only a guess", watchedIndex{name: "nextIndex[1]", value: 4, since: 1}, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			leader := readableServer()
			leader.memory.state = state{term: 3, leads: true}
			leader.elections = elections{ledIn: 3, campaignedAt: 2, mayKeepMatches: true}
			test.index.isForPeer = true
			leader.indexes = []*watchedIndex{&test.index}

			leader.judgeMatchIndexes(3)
			expectDeparture(t, leader, test.wanted)
		})
	}
}

func TestNothingCountsAsAppliedBeforeAnEarlierSaveIsDurable(t *testing.T) {
	leader := readableServer()
	leader.out = &squall.Effects{}
	leader.memory.isReadable = true
	leader.service.applied = logOf(1)
	leader.storage.lastSave = 2

	for write, published := range []int{0, 0, 1} {
		leader.Step(0, squall.Persisted{Write: squall.Write(write)}, leader.out)
		if leader.publishApplied(); leader.service.published != published {
			t.Errorf("after write %d, %d entries count as applied", write, leader.service.published)
		}
	}
}

func TestALeadershipFromBeforeACrashIsNoElection(t *testing.T) {
	cases := []struct {
		heard  elections
		wanted *departure
	}{
		{elections{restartedIn: 3}, restartsAsLeader},
		{elections{restartedIn: 2}, nil},
		{elections{restartedIn: 3, campaignedIn: 3}, nil},
	}
	for _, each := range cases {
		server := readableServer()
		server.elections = each.heard

		server.noticeLeadership(3, true, nil)
		expectDeparture(t, server, each.wanted)
	}
}
