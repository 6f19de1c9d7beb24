package main

import "testing"

func TestAHeartbeatThatRaisesTheTermOfAPreCandidateMakesNoCandidate(t *testing.T) {
	for _, step := range []struct {
		name     string
		net      transport
		voteTerm uint64
		awaits   bool
	}{
		{"it asks for the next term", transport{preVoteTerm: 4}, 3, true},
		{"it has won the pre-vote", transport{preVoteTerm: 3, heartbeatTerm: 2}, 2, false},
		{"a heartbeat has raised its term", transport{preVoteTerm: 3, heartbeatTerm: 3}, 2, true},
		{"it has asked for votes", transport{preVoteTerm: 3, heartbeatTerm: 3, voteTerm: 3}, 2, false},
		{"it has voted for itself", transport{preVoteTerm: 3, heartbeatTerm: 3}, 3, false},
		{"it has no pre-vote", transport{heartbeatTerm: 3}, 2, false},
	} {
		node := node{transport: &step.net, store: &store{votes: votes{voteTerm: step.voteTerm}}}
		if awaits := node.awaitsPreVotes(3); awaits != step.awaits {
			t.Errorf("%s: awaits is %t", step.name, awaits)
		}
	}
}
