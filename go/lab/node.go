package lab

// This file is the life of one server in Squall. Squall hands it an input ([node.Step]), lets all goroutines
// run until they block, and then asks for the outcome ([node.Settled]). A crash throws the whole instance of
// the module away, and [setup.boot] begins the next life.
//
// The methods of [node] are spread by subject: network.go has its RPCs, memory.go reads the solution's
// state, storage.go keeps its saves, service.go reads applyCh, and the files judge*.go judge.

import (
	"encoding/binary"
	"fmt"
	oldrand "math/rand"
	"math/rand/v2"
	"time"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// How often a server is asked for its state, even if nothing shows that it has changed.
const pollEvery = 500 * time.Millisecond

// One server of the solution in Squall, from its start to its crash.
type node struct {
	*setup
	*instance
	out         *squall.Effects
	chance      *rand.Rand
	me, servers int
	now         time.Duration

	fields        boundLayout
	memory        memory
	storage       storage
	service       service
	network       network
	elections     elections
	story         story
	blocked       blocked
	indexes       []*watchedIndex
	commitWitness commitWitness
	// The statements that have last changed the term, and the commit index without a lock.
	termSetter, commitSetter setter
	// The last state that was printed before a panic.
	printedState string

	// The last answer of GetState.
	term  int
	leads bool
	// Its term and the one in memory when they were last compared, and since when they are these.
	comparedTerms termPair
	comparedSince time.Duration
	// Wakes the goroutine that calls GetState.
	poll chan struct{}
	// Whether its answer may have changed in this step, and whether a message has come or gone.
	isStale, hasTalked bool
	// The highest term of this life.
	highestTerm int
	// What keeps the running goroutine from being preempted, up to the end of the step.
	grace grace
}

// A server's term as GetState returns it, and as its memory has it.
type termPair struct{ returned, inMemory int }

// What protects the running goroutine from preemption.
type grace int

const (
	noGrace grace = iota
	// A handler has begun. One that takes a single lock runs in one piece, so that its effects can be judged.
	beforeFirstLock
	// The handler has asked for its first lock. It may be preempted once it asks for another.
	beforeSecondLock
	// The harness calls GetState.
	wholeCall
)

// Returns Squall's name for a server. The lab counts servers from 0, and Squall from 1.
func squallID(number int) squall.ID { return squall.ID(number + 1) }

// Returns the lab's number for a server of Squall.
func labNumber(id squall.ID) int { return int(id) - 1 }

// Begins a life of a server. The solution starts on a goroutine of its own, since Make may block.
func (shared *setup) boot(boot squall.Boot, out *squall.Effects) (squall.Node, error) {
	n := &node{
		setup:   shared,
		out:     out,
		chance:  boot.Rand,
		me:      labNumber(boot.ID),
		servers: len(boot.Voters),
		now:     boot.Now,
		term:    int(boot.Term),
		poll:    make(chan struct{}, 1),
	}
	isRestart := boot.Now > 0
	n.memory.begin(boot.Entries)
	n.network.begin(n.chance, n.servers)
	n.service.begin(boot.Options.SnapshotEvery)
	n.service.isRestarted = isRestart
	n.story.isOver = shared.isCourse

	out.Status.Term = boot.Term
	if !shared.isCourse {
		out.Deadline = boot.Now + pollEvery
	}

	shuffleRuntime(n.chance)
	go n.start(isRestart)
	return n, nil
}

// All servers start from one image of memory. This gives each its own order of maps and of select, and its
// own math/rand.
func shuffleRuntime(chance *rand.Rand) {
	const mostDraws, mostSelects = 1 << 12, 1 << 6

	oldrand.Seed(chance.Int64())
	ready := make(chan struct{})
	close(ready)

	// The runtime's generator for maps and math/rand/v2 can't be seeded, only advanced.
	for range chance.IntN(mostDraws) {
		rand.Uint64()
	}

	// Another generator chooses among the ready cases of a select.
	for range chance.IntN(mostSelects) {
		select {
		case <-ready:
		case <-ready:
		}
	}
}

// The odds of a preemption at each occasion, as one in this number; 0 for never. Each life draws one of them.
var preemptionOdds = [...]int{0, 40, 8}

// Makes the solution's Raft from what the server has saved, and then watches it for the rest of its life.
func (n *node) start(isRestart bool) {
	// Some solutions draw their timeouts from the clock, so servers must not start at the same instant.
	time.Sleep(time.Duration(n.chance.IntN(int(2 * time.Millisecond))))

	// The persister and the service are ready before Make, which may already use both.
	n.storage.load(n.out.Saved())
	n.instance = newInstance(&n.Solution, n.storage.State, n.storage.Snapshot, n.noticeSave)
	n.storage.persisted = *n.savedState
	n.memory.learn(n.storedSnapshot())
	n.restoreService(n.storedSnapshot())
	if n.isCourse {
		n.startForTester()
		return
	}
	shim.ApplyCh = n.applyCh.Pointer()
	go n.serve()

	beforeMake := n.storage.saved
	n.printStateBeforePanic()
	shim.OnAssignment = n.noticeAssignmentInMake
	n.within("Make", func() { n.make(n.me, n.servers, n.call) })
	n.fields = n.layout.bind(n.value)

	// The state is consistent whenever the Raft holds none of its locks. Unguarded is called at each such
	// moment, with the code that had taken the lock.
	eachLock(n.value, (*shim.Lock).Guard)
	n.watchIndexes()
	shim.Unguarded = func(site *shim.Site) {
		n.blocked.released = n.now
		n.look(site, quickly)
		n.noticeIndexes(underLock, site)
	}
	n.recover(isRestart, &beforeMake)

	if odds := preemptionOdds[n.chance.IntN(len(preemptionOdds))]; odds > 0 {
		shim.Preempt = func(isBeforeLock bool) { n.preempt(odds, isBeforeLock) }
	}
	n.pollState()
}

// Calls GetState now, and again whenever [node.inspect] asks for it. It never returns.
func (n *node) pollState() {
	for {
		n.grace = wholeCall
		n.within("GetState", func() { n.term, n.leads = n.raft.GetState() })
		n.grace = noGrace

		n.judgeGetState()
		n.noticeClaim()
		<-n.poll
	}
}

// Notices a leadership that GetState claims. If the server's role says otherwise, the claim is GetState's own
// doing, and not that of the RPC which the server has worked on last.
func (n *node) noticeClaim() {
	role := n.layout.Leads.Path
	if n.leads && role != nil && n.memory.term == n.term && !n.memory.leads {
		defer func(cause *exchange) { n.story.cause = cause }(n.story.cause)
		n.story.cause = &exchange{
			request: fmt.Sprintf("only GetState says so: the field %s is not that of a leader", role),
			peer:    -1,
			place:   n.layoutOf("GetState").handler,
		}
	}
	n.noticeLeadership(n.term, n.leads, nil)
}

// Checks that GetState returns the term that the server has. An answer may be out of date for a moment, so
// only a difference that stays counts.
func (n *node) judgeGetState() {
	terms := termPair{returned: n.term, inMemory: n.memory.term}
	if terms != n.comparedTerms {
		n.comparedTerms = terms
		n.comparedSince = n.now
	}

	differs := n.layout.Term != nil && terms.returned != terms.inMemory
	hasStayed := n.now-n.comparedSince >= 2*pollEvery
	wrong := ""
	if differs && hasStayed {
		wrong = fmt.Sprintf("is in term %d, but GetState keeps returning term %d", n.memory.term, n.term)
	}
	n.judge(resultOfGetState, wrong)
}

// Puts the running goroutine to sleep for up to 16 ms, with a chance of one in odds, unless its grace
// protects it. That lets other goroutines and messages overtake it.
//
// isBeforeLock says that the goroutine is about to take a lock. An RPC handler is safe until it asks for its
// second lock, and GetState is always safe.
func (n *node) preempt(odds int, isBeforeLock bool) {
	if isBeforeLock && n.grace == beforeFirstLock {
		n.grace = beforeSecondLock
		return
	}

	mayPreempt := n.grace == noGrace || (isBeforeLock && n.grace == beforeSecondLock)
	if !mayPreempt || n.now >= n.calm || n.chance.IntN(odds) != 0 {
		return
	}

	// The limit is a random power of two, so that pauses of every order of magnitude occur.
	const magnitudes = 15
	longestMicros := 1 << n.chance.IntN(magnitudes)
	pause := time.Duration(1+n.chance.IntN(longestMicros)) * time.Microsecond

	// When the goroutine wakes, it is still working on the same RPC.
	cause := n.story.cause
	n.grace = noGrace
	time.Sleep(pause)
	n.story.cause = cause
}

// Whether Make has returned.
func (n *node) isUp() bool { return n.instance != nil && n.raft != nil }

// Step implements [squall.Node].
func (n *node) Step(now time.Duration, input squall.Input, out *squall.Effects) {
	n.now = now
	switch input := input.(type) {
	case squall.Propose:
		if n.isCourse {
			n.obey(input)
			return
		}
		if !n.isUp() {
			out.Refuse(input.Request, 0)
			return
		}
		go n.propose(input)
	case squall.Persisted:
		n.storage.durable = input.Write
	case squall.Receive:
		n.deliver(input)
	}
}

// Looks at a server whose goroutines are all blocked, and asks for its state if that may have changed.
func (n *node) inspect() {
	if n.now >= n.out.Deadline {
		n.out.Deadline = n.now + pollEvery
		n.isStale = true
		n.checkForDeadlock()
		if shim.Guards.Holders == 0 {
			n.confirmCommit()
		}
		n.reportIfLate()
	}

	// The harness has looked already if the solution has just released its lock and left it free.
	if n.blocked.released != n.now || shim.Guards.Holders > 0 {
		n.look(nil, quickly)
	}

	// Where term and role can be read, a look notices their change. Elsewhere any message may change them.
	hidesTermOrRole := n.layout.Term == nil || n.layout.Leads.Path == nil
	if n.isStale || (n.hasTalked && hidesTermOrRole) {
		select {
		case n.poll <- struct{}{}:
			squall.Settle()
		default:
			// GetState is blocked, and another call of it is already due.
		}
	}
	n.isStale, n.hasTalked = false, false
}

// Settled implements [squall.Settler]. It ends a step, and hands Squall what the server has done in it.
func (n *node) Settled(out *squall.Effects) {
	if n.isCourse {
		n.story.publish(out)
		return
	}

	n.inspect()
	n.grace = noGrace
	n.network.steps++

	n.publishApplied()
	n.story.publish(out)
	n.printStateBeforePanic()
	n.publishStatus(out)
}

// Tells Squall the server's term, role and indexes.
func (n *node) publishStatus(out *squall.Effects) {
	// The answer of GetState is old while the lock is held, so a later term in memory overrules it.
	n.highestTerm = max(n.highestTerm, n.term, n.memory.term)
	leads := n.leads && n.term >= n.memory.term
	term := n.highestTerm
	if leads {
		term = n.term
	}

	status := squall.Status{
		Term:   uint64(term),
		Last:   uint64(max(len(n.memory.log), n.service.published)),
		Commit: uint64(n.service.published),
	}

	// GetState does not tell a follower from a candidate, but the RPCs of this term do.
	switch {
	case leads:
		status.Role = squall.Leader
		status.Leader = squallID(n.me)
		n.promiseVote(term, n.me)
	case n.elections.heardIn == term && term > 0:
		status.Leader = squallID(n.elections.leader)
	case n.elections.campaignedIn == term && term > 0:
		status.Role = squall.Candidate
	}
	out.Status = status
}

// Passes a client's command to Start. The client is refused if the server does not lead. Otherwise it waits
// until its command comes on applyCh.
func (n *node) propose(propose squall.Propose) {
	command := commandNumber(propose.Command)
	n.service.requests[command] = propose.Request

	var promised position
	var leads bool
	n.within("Start", func() { promised.index, promised.term, leads = n.callStart(command) })
	n.look(nil, quickly)

	if leads {
		n.confirmEndOfLog(command, promised)

		// Only in a drill is the result of Start checked. Elsewhere a client may send a command twice.
		if n.isDrill {
			n.service.promises[command] = promised
			n.story.count("started", max(0, promised.index), n.layoutOf("Start").handler)
		}
		return
	}

	// The command may have been applied, and the client answered, while Start ran.
	if _, isWaiting := n.service.requests[command]; !isWaiting {
		return
	}
	delete(n.service.requests, command)

	// In a drill the leader has got a command of its own, so the client is not sent on to it.
	if n.isDrill {
		n.out.Refuse(propose.Request, 0)
	} else {
		n.out.Refuse(propose.Request, n.out.Status.Leader)
	}
}

// The lab's clients only put numbers to key 0. That number is the command that the solution sees.
const (
	putHeader = "\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	putLength = len(putHeader) + 8
)

// Returns the command that the solution sees for a client's put.
func commandNumber(put []byte) int {
	if len(put) != putLength || string(put[:len(putHeader)]) != putHeader {
		panic(fmt.Sprintf("the lab takes only puts of 8 bytes to one key, not %x", put))
	}
	return int(binary.LittleEndian.Uint64(put[len(putHeader):])) + firstCommand
}

// Commands begin here, so that nobody takes one for an index or a term.
const firstCommand = 1000

// Returns the entry with its command as a put, which undoes [commandNumber]. An entry that the solution has
// added by itself has no data.
func (e entry) forSquall() squall.Entry {
	if e.command == 0 {
		return squall.Entry{Term: uint64(e.term)}
	}
	put := binary.LittleEndian.AppendUint64(append(make([]byte, 0, putLength), putHeader...),
		uint64(e.command-firstCommand))
	return squall.Entry{Term: uint64(e.term), Kind: squall.Command, Data: put}
}

func forSquall(entries []entry) []squall.Entry {
	all := make([]squall.Entry, len(entries))
	for at, own := range entries {
		all[at] = own.forSquall()
	}
	return all
}
