package lab

import (
	"testing"
	"time"
)

func TestWhoHasWonACampaign(t *testing.T) {
	now := time.Unix(100, 0)
	for name, example := range map[string]struct {
		campaign
		countsVotes, isWon bool
	}{
		"a stray request":              {campaign{}, true, false},
		"a minority":                   {campaign{votes: 1}, true, false},
		"a majority":                   {campaign{votes: 2}, true, true},
		"a winner that hears a stray":  {campaign{votes: 2, lastReceived: now}, true, true},
		"a leader without votes":       {campaign{firstSent: now.Add(-time.Second)}, true, true},
		"hidden votes":                 {campaign{}, false, true},
		"a follower with hidden votes": {campaign{lastReceived: now}, false, false},
	} {
		if example.campaign.isWon(now, 5, example.countsVotes) != example.isWon {
			t.Errorf("%s: want %v", name, example.isWon)
		}
	}
}
