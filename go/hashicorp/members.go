package main

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"example.org/squall/go"
	"github.com/hashicorp/raft"
)

// A new voter has this many election timeouts to catch up.
const catchUpTimeouts = 20

func (node *node) changeMembers(change squall.Change) {
	if node.raft.State() != raft.Leader {
		node.out.Changed(change, squall.Refused)
		return
	}
	isStable := node.store.members().Index <= node.machine.applied && node.machine.appliedTerm == node.raft.CurrentTerm()
	if node.isChanging || node.isTransferring || !isStable || !node.canChange(change) {
		node.out.Changed(change, squall.RefusedForNow)
		return
	}
	node.isChanging = true
	node.out.Changed(change, squall.Begun)
	err := node.carryOutChange(change)
	node.isChanging = false
	if err == nil {
		node.out.Changed(change, squall.Done)
	} else {
		node.out.Changed(change, squall.Aborted)
	}
}

func (node *node) carryOutChange(change squall.Change) error {
	id := change.Node
	switch change.What {
	case squall.AddLearner:
		return node.addLearner(id)
	case squall.Promote:
		return node.addVoter(id, change)
	case squall.AddVoter:
		return node.raft.AddVoter(serverID(id), address(id), 0, 0).Error()
	case squall.Demote:
		return node.raft.DemoteVoter(serverID(id), 0, 0).Error()
	case squall.Remove:
		return node.raft.RemoveServer(serverID(id), 0, 0).Error()
	case squall.Replace:
		return node.exchangeVoters([]squall.ID{change.New}, []squall.ID{id}, change)
	}
	voters := change.Voters()
	going := slices.DeleteFunc(slices.Clone(node.store.members().Voters), func(id squall.ID) bool { return slices.Contains(voters, id) })
	// The leader goes last, since it steps down then.
	if at := slices.Index(going, node.id); at >= 0 {
		going = append(slices.Delete(going, at, at+1), node.id)
	}
	return node.exchangeVoters(voters, going, change)
}

// The library changes one server at a time, so this adds the new voters and then removes the old ones.
func (node *node) exchangeVoters(coming, going []squall.ID, change squall.Change) error {
	for _, id := range coming {
		if err := node.addVoter(id, change); err != nil {
			return err
		}
	}
	for _, id := range going {
		if err := node.raft.RemoveServer(serverID(id), 0, 0).Error(); err != nil {
			return err
		}
	}
	return nil
}

func (node *node) canChange(change squall.Change) bool {
	isVoter, isLearner := node.isVoter(change.Node), slices.Contains(node.store.members().Learners, change.Node)
	switch change.What {
	case squall.AddLearner:
		return !isVoter && !isLearner
	case squall.Promote:
		return isLearner
	case squall.Remove:
		return isLearner || isVoter && len(node.store.members().Voters) > 1
	case squall.AddVoter:
		return !isVoter
	case squall.Demote:
		return isVoter && len(node.store.members().Voters) > 1
	case squall.SetVoters:
		return len(change.Voters()) > 0
	}
	return isVoter && change.New != change.Node
}

func (node *node) addLearner(id squall.ID) error {
	if slices.Contains(node.store.members().Learners, id) {
		return nil
	}
	return node.raft.AddNonvoter(serverID(id), address(id), 0, 0).Error()
}

// Lets a server vote once it has caught up as a learner. The library leaves that wait to its user.
func (node *node) addVoter(id squall.ID, change squall.Change) error {
	if node.isVoter(id) {
		return nil
	}
	if err := node.addLearner(id); err != nil {
		return err
	}
	delete(node.transport.matched, id)
	goal, end := node.raft.LastIndex(), time.Now().Add(catchUpTimeouts*node.options.ElectionLeast)
	for node.transport.matched[id] < goal {
		if node.raft.State() != raft.Leader || time.Now().After(end) {
			return errors.New("the learner has not caught up")
		}
		time.Sleep(node.options.Heartbeat)
	}
	node.out.Changed(change, squall.CaughtUp)
	return node.raft.AddVoter(serverID(id), address(id), 0, 0).Error()
}

func (node *node) libraryMembers() squall.Members {
	return toMembers(node.raft.GetConfiguration().Configuration())
}

func (node *node) isVoter(id squall.ID) bool { return slices.Contains(node.store.members().Voters, id) }

func toConfiguration(members squall.Members) (configuration raft.Configuration) {
	for suffrage, ids := range [][]squall.ID{raft.Voter: members.Voters, raft.Nonvoter: members.Learners} {
		for _, id := range ids {
			server := raft.Server{Suffrage: raft.ServerSuffrage(suffrage), ID: serverID(id), Address: address(id)}
			configuration.Servers = append(configuration.Servers, server)
		}
	}
	return configuration
}

func toMembers(configuration raft.Configuration) (members squall.Members) {
	for _, server := range configuration.Servers {
		if server.Suffrage == raft.Voter {
			members.Voters = append(members.Voters, nodeID(server.ID))
		} else {
			members.Learners = append(members.Learners, nodeID(server.ID))
		}
	}
	return members
}

func serverID(id squall.ID) raft.ServerID     { return raft.ServerID(strconv.Itoa(int(id))) }
func address(id squall.ID) raft.ServerAddress { return raft.ServerAddress(serverID(id)) }

// The node with this name; 0 for the empty one.
func nodeID(id raft.ServerID) squall.ID {
	number, _ := strconv.Atoi(string(id))
	return squall.ID(number)
}
