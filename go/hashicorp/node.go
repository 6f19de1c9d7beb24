package main

import (
	"encoding/binary"
	"errors"
	"math"
	"time"

	"example.org/squall/go"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// A server: the library, and all that it is given.
type node struct {
	id        squall.ID
	options   squall.Options
	out       *squall.Effects
	raft      *raft.Raft
	store     *store
	machine   *machine
	transport *transport
	// The last entry that it has found committed during a membership change: see memory.decidedCommit.
	decided                    uint64
	isChanging, isTransferring bool
	readRounds                 uint64
	memory                     memory
	// The term of the last entry that was checked, and the rules that were reported as broken.
	checkedTerm uint64
	broken      []uint8
	// The requests that the library may refuse, each with the reason if Squall has a word for it.
	reasons map[ballot]*squall.Why
	// Whether the library has begun to shut down, and has not ended.
	isShuttingDown bool
}

func boot(boot squall.Boot, out *squall.Effects) (squall.Node, error) {
	squall.ShuffleSelects()
	setKnobs(&boot)
	config := newConfig(&boot)
	store := newStore(&boot, out)
	snapshots := newSnapshots(&boot, store, config.Logger)
	node := &node{id: boot.ID, options: boot.Options, out: out, store: store, reasons: make(map[ballot]*squall.Why)}
	node.machine = newMachine(&boot, snapshots)
	if knobs.noRestoreOnStart {
		// The library goes on after its latest snapshot, which may be later than that of the boot.
		node.machine.restore(snapshots.latest())
	}
	node.transport = newTransport(&boot, out, node.reportRefusal)
	library, err := raft.NewRaft(config, node.machine.forLibrary(), store, store, snapshots, node.transport)
	check(err)
	node.raft, node.machine.raft, store.raft = library, library, library
	node.memory = newMemory(library)
	node.checkMembers()
	library.RegisterObserver(raft.NewObserver(nil, false, node.observe))
	allowMishaps(&boot.Options)
	store.reportMembers()
	if boot.IsFirst {
		time.AfterFunc(1, node.campaign)
	}
	return node, nil
}

func newConfig(boot *squall.Boot) *raft.Config {
	options, config := &boot.Options, raft.DefaultConfig()
	config.LocalID = serverID(boot.ID)
	config.Logger = hclog.NewNullLogger()
	config.NoLegacyTelemetry = true
	config.HeartbeatTimeout = options.ElectionLeast
	config.ElectionTimeout = options.ElectionLeast
	config.LeaderLeaseTimeout = options.ElectionLeast
	config.CommitTimeout = options.Heartbeat
	config.PreVoteDisabled = !options.PreVote
	config.BatchApplyCh = !knobs.unbufferedApply
	config.RestoreCommittedLogs = knobs.restoreCommittedLogs
	config.NoSnapshotRestoreOnStart = knobs.noRestoreOnStart
	// A removed server may be added again.
	config.ShutdownOnRemove = false
	// The library counts entries where scenarios count bytes.
	const usualEntryBytes = 64
	config.MaxAppendEntries = int(min(max(options.MaxBatchBytes/usualEntryBytes, 1), 256))
	config.TrailingLogs = uint64(options.SnapshotEvery / 2 / usualEntryBytes)
	if knobs.noTrailingLogs {
		config.TrailingLogs = uint64(squall.Choose(2))
	} else if knobs.wholeLog {
		config.TrailingLogs = math.MaxUint64
	}
	// The state machine asks for snapshots.
	config.SnapshotThreshold = math.MaxUint64
	if knobs.notifyChannel {
		changes := make(chan bool)
		config.NotifyCh = changes
		go func() {
			for range changes {
				yield()
			}
		}()
	}
	return config
}

func (node *node) Step(now time.Duration, input squall.Input, _ *squall.Effects) {
	node.transport.now = now
	switch input := input.(type) {
	case squall.Wake:
		node.transport.repeatRequests()
	case squall.Receive:
		node.transport.receive(&input)
	case squall.Propose:
		go node.propose(input)
	case squall.Read:
		go node.read(input.Request)
	case squall.Transfer:
		go node.transfer(input.To)
	case squall.Campaign:
		node.campaign()
	case squall.ShutDown:
		// The library's own timer may begin a snapshot at any time, too.
		if squall.Choose(2) == 0 {
			node.machine.askForSnapshot()
		}
		shutDownSoon(node.shutDown)
	case squall.Change:
		go node.changeMembers(input)
	case squall.SnapshotTaken:
		node.machine.taken <- input.Data
	}
}

func (node *node) Settled(out *squall.Effects) {
	node.transport.sendReplies()
	if len(node.transport.serving) == 0 {
		clear(node.reasons)
	}
	node.checkTransfer()
	if blockingCalls == 0 {
		node.checkLastEntry()
		if node.isShuttingDown && len(node.transport.calling) == 0 {
			node.reportOnce(noEndlessShutdown, "does not return from Shutdown, though it waits for no disk, call or state machine")
		}
	}
	out.Deadline = node.transport.deadline()
	mishaps.isLoneVoter = len(node.store.members().Voters) == 1 && node.isVoter(node.id)

	node.machine.applyNoOps(node.raft.AppliedIndex())
	if node.isChanging {
		node.decided = max(node.decided, node.memory.decidedCommit())
	}
	// A new voter counts only after Squall has seen what was committed without it.
	if node.decided <= max(out.Status.Commit, node.machine.applied) {
		node.store.reportMembers()
	}
	// The library takes a term once it is durable. Squall counts it from the beginning of that write.
	status := squall.Status{
		Term:   node.store.writtenTerm,
		Last:   node.store.writtenLast,
		Commit: max(node.raft.CommitIndex(), node.machine.restored, node.decided),
	}
	if status.Term == node.raft.CurrentTerm() {
		status.Leader = node.leader()
	}
	switch state := node.raft.State(); {
	case state == raft.Leader:
		status.Role = squall.Leader
	case state == raft.Candidate && node.awaitsPreVotes(status.Term):
		status.Role = squall.PreCandidate
	case state == raft.Candidate:
		status.Role = squall.Candidate
	}
	out.Status = status
}

// Whether a candidate has only asked for pre-votes. A heartbeat's goroutine may raise its term meanwhile, which is no candidacy.
func (node *node) awaitsPreVotes(term uint64) bool {
	net := node.transport
	hasStood := net.voteTerm == term || node.store.votes.voteTerm == term
	return net.preVoteTerm > term || net.preVoteTerm == term && net.heartbeatTerm == term && term > 0 && !hasStood
}

func (node *node) leader() squall.ID {
	_, leader := node.raft.LeaderWithID()
	return nodeID(leader)
}

// The request goes with its command to the store, which ties it to the entry.
func (node *node) propose(input squall.Propose) {
	yield()
	log := raft.Log{Data: input.Command, Extensions: binary.LittleEndian.AppendUint64(nil, uint64(input.Request))}
	switch err := node.raft.ApplyLog(log, 0).Error(); {
	case errors.Is(err, raft.ErrNotLeader):
		node.out.Refuse(input.Request, node.leader())
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		node.out.Busy(input.Request)
	}
}

// A leader answers once it has committed an entry of its term, and VerifyLeader has confirmed it in that term.
func (node *node) read(request squall.Request) {
	term := node.raft.CurrentTerm()
	switch {
	case node.options.ReadBy == squall.ReadByLocal && (node.options.FollowerReads || node.raft.State() == raft.Leader):
		node.out.Answer(request, node.machine.applied, squall.ByNone)
	case node.raft.State() != raft.Leader:
		node.out.Refuse(request, node.leader())
	case node.machine.appliedTerm != term:
		node.out.Busy(request)
	default:
		node.readRounds++
		node.out.ReadRound(node.readRounds, 1)
		if node.raft.VerifyLeader().Error() == nil && node.raft.CurrentTerm() == term {
			node.out.Answer(request, node.raft.CommitIndex(), squall.ByIndex)
		} else {
			node.out.Refuse(request, node.leader())
		}
	}
}

func (node *node) transfer(to squall.ID) {
	switch {
	case node.raft.State() != raft.Leader:
		node.out.Transferred(to, squall.Refused)
	case to == node.id || node.isTransferring || !node.isVoter(to):
		node.out.Transferred(to, squall.RefusedForNow)
	default:
		node.isTransferring = true
		node.out.Transferred(to, squall.Begun)
		if node.raft.LeadershipTransferToServer(serverID(to), address(to)).Error() != nil {
			node.out.Transferred(to, squall.Aborted)
		}
		node.isTransferring = false
		if node.memory.transfers.Int() == 0 {
			node.out.Held(noEndlessTransfer)
		}
	}
}

func (node *node) campaign() {
	if node.raft.State() != raft.Leader && node.isVoter(node.id) {
		node.transport.serve(node.id, &message{kind: timeoutNow}, new(served))
	}
}

// The number of calls by the library that wait for the disk or a stall. A shutdown may wait only for these and for the network.
var blockingCalls int

// Counts such a call, until the function that it returns is called.
func block() (end func()) {
	blockingCalls++
	return func() { blockingCalls-- }
}

// Closes the store once the library says that it has ended.
func (node *node) shutDown() {
	end := node.raft.Shutdown()
	node.isShuttingDown = true
	go func() {
		check(end.Error())
		node.isShuttingDown, node.store.isClosed = false, true
		node.out.Held(noEndlessShutdown)
	}()
}

// Ends the server with this error, which the verdict then shows.
func check(err error) {
	if err != nil {
		panic(err)
	}
}
