package main

import (
	"slices"
	"time"

	"example.org/squall/go"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// New voters have this many election timeouts to catch up.
const catchUpTimeouts = 20

// An explicit joint configuration is kept for up to this many election timeouts. After six, Squall would take the cluster to be at rest.
const mostJointTimeouts = 4

// A change of the members that this leader has begun. The library takes one step at a time, and leaves their order to its user.
type change struct {
	asked squall.Change
	goal  squall.Members
	// The new voters that have to catch up as learners, and by when.
	behind   []squall.ID
	deadline time.Duration
}

func withVoter(members squall.Members, id squall.ID) squall.Members {
	return squall.Members{Voters: with(members.Voters, id), Learners: without(members.Learners, id)}
}

func withLearner(members squall.Members, id squall.ID) squall.Members {
	return squall.Members{Voters: without(members.Voters, id), Learners: with(members.Learners, id)}
}

func withoutMember(members squall.Members, id squall.ID) squall.Members {
	return squall.Members{Voters: without(members.Voters, id), Learners: without(members.Learners, id)}
}

// Returns the servers of ids that are not among others.
func except(ids, others []squall.ID) []squall.ID {
	return slices.DeleteFunc(slices.Clone(ids), func(id squall.ID) bool { return slices.Contains(others, id) })
}

// Returns the members once a change is complete, and whether the change fits the roles of its servers.
func membersAfter(members squall.Members, asked squall.Change) (squall.Members, bool) {
	votes, learns := isVoter(asked.Node, &members), slices.Contains(members.Learners, asked.Node)
	switch asked.What {
	case squall.AddLearner:
		return withLearner(members, asked.Node), !votes && !learns
	case squall.Promote:
		return withVoter(members, asked.Node), learns
	case squall.AddVoter:
		return withVoter(members, asked.Node), !votes
	case squall.Demote:
		return withLearner(members, asked.Node), votes
	case squall.Remove:
		return withoutMember(members, asked.Node), votes || learns
	case squall.Replace:
		return withoutMember(withVoter(members, asked.New), asked.Node), votes && !isVoter(asked.New, &members)
	}
	return squall.Members{Voters: asked.Voters(), Learners: except(members.Learners, asked.Voters())}, true
}

func (node *node) beginChange(asked squall.Change, now time.Duration, out *squall.Effects) {
	if *node.inside.state != raft.StateLeader {
		out.Changed(asked, squall.Refused)
		return
	}
	goal, fits := membersAfter(node.members, asked)
	if !fits || len(goal.Voters) == 0 || node.change != nil || !node.mayProposeMembers() {
		out.Changed(asked, squall.RefusedForNow)
		return
	}
	node.change = &change{asked: asked, goal: goal, deadline: now + catchUpTimeouts*node.options.ElectionLeast}
	if asked.What != squall.AddVoter {
		node.change.behind = except(goal.Voters, node.members.Voters)
	}
	out.Changed(asked, squall.Begun)
	node.endChangeIfDone(out)
}

// Whether the library would take a change. It puts an empty entry in the place of one that it refuses.
func (node *node) mayProposeMembers() bool {
	return node.isSettled() && len(node.members.Outgoing) == 0
}

// Whether this is a leader that has applied all changes, and does not hand over.
func (node *node) isSettled() bool {
	in := &node.inside
	return *in.state == raft.StateLeader && *in.pendingConfIndex <= *in.applied && *in.leadTransferee == 0
}

// May propose a change that names no server, and returns whether it did. The library has to drop it, or
// else to leave a joint configuration.
func (node *node) proposeEmptyChange() bool {
	if !knobs.emptyChanges || squall.Choose(2) == 0 {
		return false
	}
	joint := squall.Members{Voters: node.members.Voters, Outgoing: node.members.Voters, Learners: node.members.Learners}
	step := difference(&node.members, &joint)
	step.Context = joint.Encode(nil)
	return node.raw.ProposeConfChange(step) == nil
}

// Proposes the next step of the change, if one is due, and returns whether it did.
func (node *node) advanceChange(now time.Duration, out *squall.Effects) bool {
	if knobs.explicitJoint && len(node.members.Outgoing) > 0 && node.isSettled() {
		return now >= node.jointUntil && (node.proposeEmptyChange() || node.raw.ProposeConfChange(&pb.ConfChangeV2{}) == nil)
	}

	change := node.change
	if change == nil || !node.mayProposeMembers() {
		return false
	}
	if strangers := except(change.behind, node.members.Learners); len(strangers) > 0 {
		return node.proposeMembers(withLearner(node.members, strangers[0]), out)
	}
	for len(change.behind) > 0 && node.hasCaughtUp(change.behind[0]) {
		change.behind = change.behind[1:]
		out.Changed(change.asked, squall.CaughtUp)
	}
	if len(change.behind) == 0 {
		if knobs.explicitJoint {
			// The application leaves the joint configuration when it likes.
			node.jointUntil = now + node.options.ElectionLeast*time.Duration(squall.Choose(mostJointTimeouts+1))
		}
		return node.proposeMembers(node.nextMembers(), out)
	}
	if now > change.deadline {
		node.endChange(squall.Aborted, out)
	}
	return false
}

// Returns the next members on the way to the goal, once all new voters have caught up.
func (node *node) nextMembers() squall.Members {
	members, goal, what := node.members, node.change.goal, node.change.asked.What
	// Squall's members can't name a voter that is about to be a learner.
	isExplicit := knobs.explicitJoint && what != squall.Demote && !slices.Equal(members.Voters, goal.Voters)
	if what != squall.Replace && what != squall.SetVoters && (!isExplicit || node.options.SingleChanges) {
		return goal
	}
	if !node.options.SingleChanges {
		goal.Outgoing = members.Voters
		return goal
	}
	if coming := except(goal.Voters, members.Voters); len(coming) > 0 {
		return withVoter(members, coming[0])
	}
	// The leader goes last, since it steps down then.
	if going := without(except(members.Voters, goal.Voters), node.id); len(going) > 0 {
		return withoutMember(members, going[0])
	}
	return goal
}

func (node *node) proposeMembers(to squall.Members, out *squall.Effects) bool {
	if node.proposeEmptyChange() {
		return true
	}
	step := difference(&node.members, &to)
	step.Context = to.Encode(nil)
	if node.raw.ProposeConfChange(step) != nil {
		node.endChange(squall.Aborted, out)
		return false
	}
	return true
}

// Whether a learner has nine tenths of the log, as etcd wants it before it lets one vote.
func (node *node) hasCaughtUp(learner squall.ID) (has bool) {
	node.raw.WithProgress(func(id uint64, _ raft.ProgressType, progress tracker.Progress) {
		has = has || id == uint64(learner) && 10*progress.Match >= 9*node.last
	})
	return has
}

func (node *node) endChangeIfDone(out *squall.Effects) {
	if node.change == nil || len(node.members.Outgoing) > 0 {
		return
	}
	if goal := &node.change.goal; slices.Equal(node.members.Voters, goal.Voters) && slices.Equal(node.members.Learners, goal.Learners) {
		node.endChange(squall.Done, out)
	}
}

func (node *node) endChange(step squall.Step, out *squall.Effects) {
	out.Changed(node.change.asked, step)
	node.change = nil
}
