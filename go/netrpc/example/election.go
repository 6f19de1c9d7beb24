package raft

// VoteRequest asks for a vote.
type VoteRequest struct{ Term, Candidate, LastIndex, LastTerm int }

// VoteReply answers it.
type VoteReply struct {
	Term    int
	Granted bool
}

// Begins an election, unless the node leads.
func (node *Node) campaign() {
	node.mutex.Lock()
	defer node.mutex.Unlock()
	defer node.timer.Reset(randomTimeout())
	if node.role == leader {
		return
	}

	node.currentTerm, node.votedFor, node.role = node.currentTerm+1, node.me, candidate
	node.save()

	request := VoteRequest{node.currentTerm, node.me, node.lastIndex(), node.log[node.lastIndex()].Term}
	for _, voter := range node.peers {
		voter.hasVoted = false
		go node.askForVote(voter, request)
	}
	node.countVotes()
}

func (node *Node) askForVote(voter *peer, request VoteRequest) {
	var reply VoteReply
	if voter.call("Node.RequestVote", request, &reply) != nil {
		return
	}

	node.mutex.Lock()
	defer node.mutex.Unlock()
	node.noticeTerm(reply.Term)
	if reply.Granted && request.Term == node.currentTerm {
		voter.hasVoted = true
		node.countVotes()
	}
}

func (node *Node) countVotes() {
	votes := 1
	for _, voter := range node.peers {
		if voter.hasVoted {
			votes++
		}
	}
	if node.role == candidate && node.isMajority(votes) {
		node.lead()
	}
}

// RequestVote handles the request of a candidate.
func (node *Node) RequestVote(request VoteRequest, reply *VoteReply) error {
	node.mutex.Lock()
	defer node.mutex.Unlock()
	node.noticeTerm(request.Term)

	lastTerm := node.log[node.lastIndex()].Term
	isUpToDate := request.LastTerm > lastTerm ||
		(request.LastTerm == lastTerm && request.LastIndex >= node.lastIndex())
	isFree := node.votedFor == nobody || node.votedFor == request.Candidate
	if request.Term == node.currentTerm && isFree && isUpToDate {
		node.votedFor, reply.Granted = request.Candidate, true
		node.timer.Reset(randomTimeout())
	}

	node.save()
	reply.Term = node.currentTerm
	return nil
}
