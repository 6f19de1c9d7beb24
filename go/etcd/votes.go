package main

import (
	"example.org/squall/go"
	pb "go.etcd.io/raft/v3/raftpb"
)

// Says why a vote, or the promise of one, will be refused when the server takes this message. The library only says that it is, and
// sometimes not even that.
func (node *node) noteRefusal(message *pb.Message, out *squall.Effects) {
	isPreVote := message.GetType() == pb.MsgPreVote
	if isPreVote || message.GetType() == pb.MsgVote {
		if why, isRefused := node.refusal(message, isPreVote); isRefused {
			out.VoteRefused(squall.ID(message.GetFrom()), isPreVote, why)
		}
	}
}

func (node *node) refusal(message *pb.Message, isPreVote bool) (squall.Why, bool) {
	in := &node.inside
	if message.GetTerm() < *in.term {
		return squall.TermPast, true
	}
	isAhead := message.GetTerm() > *in.term
	hasLeader := node.options.CheckQuorum && *in.lead != 0 && *in.electionElapsed < node.ticks.least
	if isAhead && hasLeader && string(message.GetContext()) != "CampaignTransfer" {
		return squall.LeaderCurrent, true
	}
	if !isAhead && *in.vote != message.GetFrom() {
		switch {
		case *in.vote != 0 && isPreVote:
			return squall.TermPast, true
		case *in.vote != 0:
			return squall.Voted, true
		case *in.lead != 0:
			return squall.LeaderCurrent, true
		}
	}
	last := node.last
	term, _ := node.store.Term(last)
	isBehind := message.GetLogTerm() < term || message.GetLogTerm() == term && message.GetIndex() < last
	return squall.LogBehind, isBehind
}
