package lab

import "testing"

func TestAnOldEntryMayBeCommittedOnTheWayToANewOne(t *testing.T) {
	log := []entry{{1, 1001}, {3, 1002}}
	for acknowledged, departures := range map[int]int{1: 1, 2: 0} {
		leader := &node{setup: &setup{}, servers: 3}
		leader.elections.acknowledged = map[[2]int]int{{3, 1}: acknowledged}

		leader.judgeLeader(&state{term: 3, log: log}, &state{term: 3, log: log, commit: 1}, nil)
		if len(leader.story.events) != departures {
			t.Errorf("with index %d acknowledged: %v", acknowledged, leader.story.events)
		}
	}
}
