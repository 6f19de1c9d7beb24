package lab

// This file counts the votes and the acknowledgements that a server has received. The harness counts them
// from the replies, since the solution's own counts may be wrong.

import (
	"slices"
	"time"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// What a server has heard in elections and as leader, since it last started.
type elections struct {
	// The last term in which it has asked for votes, and the last that it has led.
	campaignedIn, ledIn int
	// The term with which it has restarted; 0 in its first life.
	restartedIn int
	// When it first asked for votes in that term.
	campaignedAt time.Duration
	// Whether it leads for a second time, and its matchIndex has yet to be judged.
	mayKeepMatches bool
	// Where it last voted for itself, and where it last became leader.
	campaignSite, leaderSite shim.Site
	// The last term in which it heard from a leader, and that leader.
	heardIn, leader int
	// The servers whose votes it has received in a term.
	voters map[serverInTerm]bool
	// The last index that another server has acknowledged to it in a term.
	acknowledged map[serverInTerm]int
	// The last index that this server has acknowledged, and the term of that leader.
	confirmed, confirmedIn int
}

type serverInTerm struct{ term, server int }

// Counts the vote or the acknowledgement in the reply to a request that this server has sent. agrees says
// whether the reply grants the vote or accepts the entries.
//
// If S1 accepts two entries after index 4 in term 3, it has acknowledged index 6 in that term.
func (n *node) noteReply(from int, layout *callLayout, sent request, agrees bool, reply *envelope) {
	elections := &n.elections
	if elections.voters == nil {
		elections.voters = map[serverInTerm]bool{}
		elections.acknowledged = map[serverInTerm]int{}
	}

	// A follower whose last entry is of this term has the leader's log up to there. It may say so in a field
	// of its reply that the harness does not know, so the leader may count on that index.
	peer := serverInTerm{term: sent.term, server: from}
	if reply.HasLast && reply.LastTerm == sent.term {
		elections.acknowledged[peer] = max(elections.acknowledged[peer], reply.LastIndex)
	}

	if !agrees || from == n.me {
		return
	}
	if layout.Function == squall.RequestVote {
		elections.voters[peer] = true
	} else if sent.previous >= 0 {
		elections.acknowledged[peer] = max(elections.acknowledged[peer], sent.lastIndex())
	}
}

// Whether the solution has RPCs with this function, and the harness can read the outcome of each. Only then
// are its counts of votes or acknowledgements complete.
func (n *node) knowsReplies(function squall.Function) bool {
	hasCalls := false
	for _, layout := range n.calls {
		if layout.Function != function {
			continue
		}

		lacksPrevious := function == squall.AppendEntries && layout.Previous == nil
		if layout.Agrees.Path == nil || layout.Term == nil || lacksPrevious {
			return false
		}
		hasCalls = true
	}
	return hasCalls
}

// Returns the names of the other servers whose votes this server has received in a term.
func (n *node) votersIn(term int) (names []string) {
	for other := range n.servers {
		if n.elections.voters[serverInTerm{term: term, server: other}] {
			names = append(names, server(other))
		}
	}
	return names
}

// Returns the number of servers that have acknowledged an index in this leader's term, itself included.
func (n *node) holdersOf(index, term int) int {
	holders := 1
	for other := range n.servers {
		if n.elections.acknowledged[serverInTerm{term: term, server: other}] >= index {
			holders++
		}
	}
	return holders
}

// Whether a majority has an entry of this leader's term. That commits all entries before it, and the commit
// index may pass them one by one.
func (n *node) hasReplicatedOwnEntry(now *state) bool {
	index := 1 + slices.IndexFunc(now.log, func(stored entry) bool { return stored.term == now.term })
	return index > 0 && n.holdersOf(index, now.term) > n.servers/2
}
