package lab

// This file tells whether a candidate has won, for a Raft without a field for its role. Sending entries is no
// proof of that: a faulty Raft may retry a request of an earlier reign.

import "time"

// Requests that go on for this long are no such strays.
const longestStray = time.Second

// What a node has done and heard in its present term.
type campaign struct {
	// The votes that it has received, whichever term they were meant for.
	votes int
	// When it first sent entries, and when it last got some from another node.
	firstSent, lastReceived time.Time
}

// Notes that the candidate sends entries, and returns whether it leads a cluster with this many voters.
// countsVotes is false if no reply shows a granted vote.
func (c *campaign) isWon(now time.Time, voters int, countsVotes bool) bool {
	if c.firstSent.IsZero() {
		c.firstSent = now
	}
	if 2*(c.votes+1) > voters {
		return true
	}

	follows := now.Sub(c.lastReceived) < longestStray
	return !follows && (!countsVotes || now.Sub(c.firstSent) >= longestStray)
}
