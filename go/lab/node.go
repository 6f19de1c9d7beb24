package lab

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

	memory    memory
	storage   storage
	service   service
	network   network
	elections elections
	story     story
	blocked   blocked
	indexes   []*watchedIndex
	// The last state that was printed before a panic.
	printedState string

	// The last answer of GetState.
	term  int
	leads bool
	// Its term and the one in memory when they were last compared, and since when they are these.
	comparedTerms [2]int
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

type grace int

const (
	noGrace grace = iota
	// A handler has begun. One that takes a single lock runs in one piece, so that its effects can be judged.
	beforeFirstLock
	beforeSecondLock
	// The harness calls GetState.
	wholeCall
)

func (shared *setup) boot(boot squall.Boot, out *squall.Effects) (squall.Node, error) {
	n := &node{
		setup:   shared,
		out:     out,
		chance:  boot.Rand,
		me:      int(boot.ID) - 1,
		servers: len(boot.Voters),
		now:     boot.Now,
		poll:    make(chan struct{}, 1),
	}
	n.memory.begin(boot.Entries)
	n.network.begin(n.chance, n.servers)
	n.service.begin(boot.Options.SnapshotEvery)
	n.service.isRestarted = boot.Now > 0
	out.Status.Term, out.Deadline = boot.Term, boot.Now+pollEvery
	n.term = int(boot.Term)
	shuffleRuntime(n.chance)
	go n.start(boot.Now > 0)
	return n, nil
}

// All servers start from one image of memory. This gives each its own order of maps and of select, and its
// own math/rand.
func shuffleRuntime(chance *rand.Rand) {
	oldrand.Seed(chance.Int64())
	ready := make(chan struct{})
	close(ready)
	for range chance.IntN(1 << 12) {
		rand.Uint64()
	}
	for range chance.IntN(1 << 6) {
		select {
		case <-ready:
		case <-ready:
		}
	}
}

func (n *node) start(isRestart bool) {
	// Some solutions draw their timeouts from the clock.
	time.Sleep(time.Duration(n.chance.IntN(int(2 * time.Millisecond))))
	n.storage.load(n.out.Saved())
	n.instance = newInstance(&n.Solution, n.storage.State, n.storage.Snapshot, n.noticeSave)
	n.storage.persisted = *n.savedState
	n.memory.learn(n.storedSnapshot())
	n.restoreService(n.storedSnapshot(), nil)
	go n.serve()
	stored := n.storage.saved
	n.printStateBeforePanic()
	n.within("Make", func() { n.make(n.me, n.servers, n.call) })
	eachLock(n.value, (*shim.Lock).Guard)
	n.watchIndexes()
	shim.Unguarded = func(site *shim.Site) {
		n.blocked.released = n.now
		n.look(site, false)
		n.noticeIndexes(underLock, site)
	}

	n.recover(isRestart, &stored)
	if one := []int{0, 40, 8}[n.chance.IntN(3)]; one > 0 {
		shim.Preempt = func(isBeforeLock bool) { n.preempt(one, isBeforeLock) }
	}

	for {
		n.grace = wholeCall
		n.within("GetState", func() { n.term, n.leads = n.raft.GetState() })
		n.grace = noGrace
		n.judgeGetState()
		n.noticeLeadership(n.term, n.leads, nil)
		<-n.poll
	}
}

// Checks that GetState returns the term that the server has. An answer may be out of date for a moment, so
// only a difference that stays counts.
func (n *node) judgeGetState() {
	terms := [2]int{n.term, n.memory.term}
	if terms != n.comparedTerms {
		n.comparedTerms, n.comparedSince = terms, n.now
	}

	wrong := ""
	if n.layout.Term != nil && n.term != n.memory.term && n.now-n.comparedSince >= 2*pollEvery {
		wrong = fmt.Sprintf("is in term %d, but GetState keeps returning term %d", n.memory.term, n.term)
	}
	n.judge(resultOfGetState, wrong)
}

// Puts the goroutine to sleep for up to 16 ms, at one chance in this many.
func (n *node) preempt(one int, isBeforeLock bool) {
	if isBeforeLock && n.grace == beforeFirstLock {
		n.grace = beforeSecondLock
		return
	}
	mayPreempt := n.grace == noGrace || isBeforeLock && n.grace == beforeSecondLock
	if mayPreempt && n.now < n.calm && n.chance.IntN(one) == 0 {
		cause := n.story.cause
		n.grace = noGrace
		time.Sleep(time.Duration(1+n.chance.IntN(1<<n.chance.IntN(15))) * time.Microsecond)
		n.story.cause = cause
	}
}

func (n *node) isUp() bool { return n.instance != nil && n.raft != nil }

// Step implements [squall.Node].
func (n *node) Step(now time.Duration, input squall.Input, out *squall.Effects) {
	n.now = now
	switch input := input.(type) {
	case squall.Propose:
		if !n.isUp() {
			out.Refuse(input.Request, 0)
			return
		}
		go n.propose(input)
	case squall.Receive:
		n.deliver(input)
	}
}

// Looks at a server whose goroutines are all blocked, and asks for its state if that may have changed.
func (n *node) inspect() {
	if n.now >= n.out.Deadline {
		n.out.Deadline, n.isStale = n.now+pollEvery, true
		n.checkForDeadlock()
		n.reportIfLate()
	}
	if n.blocked.released != n.now || shim.Guards.Holders > 0 {
		n.look(nil, false)
	}
	// Where term and role can be read, a change of them is a change of the state.
	if n.isStale || n.hasTalked && (n.layout.Term == nil || n.layout.Leads.Path == nil) {
		select {
		case n.poll <- struct{}{}:
			squall.Settle()
		default:
		}
	}
	n.isStale, n.hasTalked = false, false
}

// Settled implements [squall.Settler].
func (n *node) Settled(out *squall.Effects) {
	n.inspect()
	n.grace = noGrace
	n.network.steps++
	n.publishApplied()
	n.story.publish(out)
	n.printStateBeforePanic()
	// The answer of GetState is old while the lock is held.
	n.highestTerm = max(n.highestTerm, n.term, n.memory.term)
	leads, term := n.leads && n.term >= n.memory.term, n.highestTerm
	if leads {
		term = n.term
	}
	status := squall.Status{
		Term:   uint64(term),
		Last:   uint64(max(len(n.memory.log), n.service.published)),
		Commit: uint64(n.service.published),
	}
	switch {
	case leads:
		status.Role, status.Leader = squall.Leader, squall.ID(n.me+1)
		n.promiseVote(term, n.me)
	case n.elections.heardIn == term && term > 0:
		status.Leader = squall.ID(n.elections.leader + 1)
	case n.elections.campaignedIn == term && term > 0:
		status.Role = squall.Candidate
	}
	out.Status = status
}

// Passes a client's command to Start.
func (n *node) propose(propose squall.Propose) {
	command := commandNumber(propose.Command)
	n.service.requests[command] = propose.Request

	var promised position
	var leads bool
	n.within("Start", func() { promised.index, promised.term, leads = n.callStart(command) })
	n.look(nil, false)

	_, isOpen := n.service.requests[command]
	switch {
	case leads && n.isDrill:
		// Outside of drills a client may send a command twice.
		n.service.promises[command] = promised
		n.story.count("started", max(0, promised.index), n.layoutOf("Start").handler)
	case leads || !isOpen:
	case n.isDrill:
		// The leader has got a command of its own.
		delete(n.service.requests, command)
		n.out.Refuse(propose.Request, 0)
	default:
		delete(n.service.requests, command)
		n.out.Refuse(propose.Request, n.out.Status.Leader)
	}
}

// The lab's clients only put numbers to key 0. That number is the command that the solution sees.
const (
	putHeader = "\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	putLength = len(putHeader) + 8
)

func commandNumber(put []byte) int {
	if len(put) != putLength || string(put[:len(putHeader)]) != putHeader {
		panic(fmt.Sprintf("the lab takes only puts of 8 bytes to one key, not %x", put))
	}
	return int(binary.LittleEndian.Uint64(put[len(putHeader):])) + firstCommand
}

// Commands begin here, so that nobody takes one for an index or a term.
const firstCommand = 1000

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
