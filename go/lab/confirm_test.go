package lab

import (
	"reflect"
	"testing"

	"example.org/squall/go"
)

func TestACounterIsNotTakenForTheVote(t *testing.T) {
	servers := []struct{ vote, count int }{{-1, 0}, {0, 1}, {1, 2}, {2, 4}, {-1, 5}}
	in := &inference{cluster: &cluster{}, servers: labelled(servers, trueTerm, 0, 1, 2, 3, 4)}

	if !in.holdsOnlyServers("vote", 0) || in.holdsOnlyServers("count", 1) {
		t.Error("only the vote holds nothing but servers")
	}
}

func TestTheAnswerInAReplyIsReadOnlyIfItTellsRefusals(t *testing.T) {
	type reply struct{ Success, Conflict int }
	calls := &callSamples{
		replies:    labelled([]reply{{1, 0}, {0, 0}}, isAgreeing, 1, 0),
		emptyReply: newSample(reflect.ValueOf(reply{})),
	}
	if path, value := calls.agreement(squall.AppendEntries); path != "Success" || value != 1 {
		t.Errorf("the answer is %s = %d", path, value)
	}

	for mismatch, hides := range map[reply]bool{{0, 7}: false, {1, 0}: false, {1, 7}: true} {
		calls.mismatches = labelled([]reply{mismatch}, isAgreeing, 0)
		if calls.hidesRefusals("Success", 1) != hides {
			t.Errorf("the reply %v to a mismatch is misjudged", mismatch)
		}
	}
}

func TestAFollowerMayCommitWhatMatchesWhateverItReplies(t *testing.T) {
	for previousTerm, wanted := range map[int]*departure{1: nil, 2: commitUnchecked} {
		follower := readableServer()
		follower.judgeEntries(&handled{
			request: request{term: 3, previous: 1, previousTerm: previousTerm},
			before:  &state{term: 3, log: logOf(1)},
			after:   &state{term: 3, log: logOf(1), commit: 1},
		})
		expectDeparture(t, follower, wanted)
	}
}

func TestACandidateAnswersForWhatItSaysOfItsLog(t *testing.T) {
	layout := &callLayout{LastIndex: parsePath("Index"), LastTerm: parsePath("Term")}
	type args struct{ Index, Term int }

	for sent, wanted := range map[args]*departure{{2, 2}: nil, {3, 2}: nil, {2, 5}: logOverstated} {
		candidate := readableServer()
		candidate.memory.log = logOf(1, 2)
		candidate.judgeCandidate(layout, reflect.ValueOf(sent), nil)
		expectDeparture(t, candidate, wanted)
	}
}

func TestACommitIndexIsDoubtedOnlyOnceSomethingWasApplied(t *testing.T) {
	for applied, doubts := range map[int]int{0: 0, 1: 1} {
		server := readableServer()
		server.layout.Commit = parsePath("known")
		server.commitWitness = commitWitness{highest: -1, appliedEarlier: applied}
		server.confirmCommit()
		if len(server.story.counts) != doubts {
			t.Errorf("with index %d applied: %v", applied, server.story.counts)
		}
	}
}

func TestALogIsDoubtedIfStartPutsACommandInItsMiddle(t *testing.T) {
	for laterTerm, doubts := range map[int]int{3: 0, 1: 1} {
		leader := readableServer()
		leader.memory.log = []entry{{3, 1002}, {laterTerm, 1001}}
		leader.confirmEndOfLog(1002, position{index: 1, term: 3})
		if len(leader.story.counts) != doubts {
			t.Errorf("before an entry of term %d: %v", laterTerm, leader.story.counts)
		}
	}
}

func TestALogThatASnapshotHasEmptiedIsNotTakenForDeleted(t *testing.T) {
	type page struct{ Index, Term int }
	raft := &struct{ log []page }{[]page{{1, 1}, {2, 1}}}

	leader := readableServer()
	leader.layout.Log = entriesLayout{Slice: parsePath("log"), Term: parsePath("Term")}
	leader.layout.FirstIndex = 1
	leader.layout.Base = baseLayout{Path: parsePath("Index"), IsInEntry: true, Initial: 1}
	leader.fields = leader.layout.bind(reflect.ValueOf(raft))
	leader.memory.state = leader.read(quickly)

	leader.memory.learn(logOf(1, 1))
	raft.log = nil
	if now := leader.read(quickly); now.base != 2 || len(now.log) != 2 {
		t.Errorf("after the snapshot the state is %v", now)
	}
}
