package lab

import (
	"reflect"
	"runtime"
	"slices"
	"time"

	"example.org/squall/go/lab/shim"
)

// Three servers of the solution in one module, led through a fixed script. While the module is initialised,
// its clock jumps over each sleep. The servers' fields and messages are sampled together with what the script
// knows to be true of them.
type cluster struct {
	solution *Solution
	members  [3]*member
	// The index and term that Start has returned for each command.
	commands map[int]position
	samples  samples
	// The calls that were sampled, by the name of their method.
	calls map[string]*callSamples
	// The first request of each method, to be repeated when it is stale.
	oldest map[string]sentRequest
	// Whether a server may lead term 0, which Squall's checkers take for no term.
	usesTermZero bool
	// Whether any request was sent, and whether any command was sent or applied.
	hasRequests, hasCommands bool
	hasApplied               bool
	// Whether the solution has failed at something that it has written.
	isFaulty bool
	// The number of steps after which the script is cut short; 0 for no limit.
	stepsLeft int
}

type position struct{ index, term int }

type sentRequest struct {
	term int
	body []byte
}

type member struct {
	*instance
	me          int
	isConnected bool
	// Whether the service does not read applyCh.
	isStalled bool
	// The index that the service stands at, and that of its last snapshot.
	applied, compacted int
	entries            []entry
	// The last term in which it has asked for votes, and in which it was asked for one.
	campaignedIn, askedIn int
}

// Returns which parts are written and where the state is. The setting `survey` is the number of parts to try.
//
// A panic of the solution ends the module with all its samples. The survey is then made again, and the
// setting `steps` cuts it short before the panic.
func survey(solution Solution, given settings) *findings {
	found := &findings{
		Calls:    map[string]*callLayout{},
		flaw:     solution.flaw(),
		written:  given.number("survey"),
		absences: map[stateField]absence{},
	}
	if found.flaw != "" {
		return found
	}

	c := &cluster{
		solution:  &solution,
		commands:  map[int]position{},
		calls:     map[string]*callSamples{},
		oldest:    map[string]sentRequest{},
		stepsLeft: given.number("steps"),
		isFaulty:  given.has("steps"),
	}
	if given["steps"] != "0" {
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			c.runScript(given, found)
		}()
		<-ended
	}

	found.hasOwnSnapshotAPI = c.members[0] != nil && c.members[0].hasOwnSnapshotAPI()
	c.repeatStaleRequests()
	c.infer(given, found)
	found.SpinningLoops = shim.Spinning()
	return found
}

// Tries the parts that Squall asks for, up to the first that is not written.
func (c *cluster) runScript(given settings, found *findings) {
	// Code that should save and never does is a fault, which only the source tells from an unwritten part.
	persists := func() bool {
		found.neverSaves = !c.hasSaved()
		return !found.neverSaves || given.has("persists")
	}

	parts := []func() bool{c.elect, c.replicate, persists, c.compact}
	for at, part := range parts[:given.number("survey")] {
		if wasFaulty := c.isFaulty; !part() {
			found.written, c.isFaulty = at, wasFaulty
			return
		}
	}
}

// Ends a step of the script, and the script if that was its last. Each step adds samples.
func (c *cluster) step() {
	if c.stepsLeft--; c.stepsLeft == 0 {
		runtime.Goexit()
	}
}

// Calls a function, and returns whether it has returned in time.
func inTime(limit time.Duration, call func()) bool {
	done, timer := make(chan struct{}), time.NewTimer(limit)
	defer timer.Stop()
	go func() {
		call()
		close(done)
	}()
	select {
	case <-done:
		return true
	case <-timer.C:
		return false
	}
}

// Waits up to ten seconds, and returns whether the condition has come to hold.
func eventually(holds func() bool) bool {
	for end := time.Now().Add(10 * time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if holds() {
			return true
		}
	}
	return false
}

// Returns the answer of GetState; the term is -1 if there is none.
func (m *member) state() (int, bool) {
	var term int
	var leads bool
	if m.raft == nil || !inTime(20*time.Millisecond, func() { term, leads = m.raft.GetState() }) {
		return -1, false
	}
	return term, leads
}

func (c *cluster) start(me int, state, snapshot []byte) {
	self := &member{instance: newInstance(c.solution, state, snapshot, func() {}), me: me}
	self.entries = findSnapshot(snapshot)
	self.applied, self.compacted = len(self.entries), len(self.entries)
	c.members[me] = self
	go c.serve(self)
	inTime(time.Second, func() {
		self.make(me, len(c.members), func(to int, method string, args, reply any) bool {
			return c.call(self, to, method, args, reply)
		})
	})
	if c.samples.fresh == nil && self.raft != nil {
		c.samples.fresh = newSample(self.value)
		inTime(20*time.Millisecond, func() {
			term, _ := self.raft.GetState()
			c.usesTermZero = term < 0
		})
	}
	time.Sleep(1237 * time.Microsecond)
}

func (c *cluster) serve(self *member) {
	for {
		message := self.receive()
		for self.isStalled {
			time.Sleep(10 * time.Millisecond)
		}
		snapshot := decodeSnapshot(message.snapshot)
		if snapshot != nil && self.raft != nil && self.mayInstall(message) {
			self.entries, self.applied, self.compacted = snapshot, len(snapshot), len(snapshot)
		} else if message.isCommand && message.index > self.applied && message.index < self.applied+10 {
			self.entries = append(self.entries, make([]entry, message.index-self.applied-1)...)
			known, isCommand := c.commands[message.command]
			self.entries = append(self.entries, entry{known.term, message.command})
			self.applied = message.index
			if isCommand {
				c.hasCommands, c.hasApplied = true, true
				// The index is 0 until Start has returned.
				c.isFaulty = c.isFaulty || known.index > 0 && known.index != message.index
			}
		}
	}
}

func (c *cluster) call(from *member, to int, method string, args, reply any) bool {
	c.hasRequests = true
	body, request := encode(nil, reflect.ValueOf(args)), newSample(reflect.ValueOf(args))
	hasSnapshot := describe("", reflect.ValueOf(args)).snapshot != nil
	time.Sleep(time.Millisecond)
	term, leads := from.state()
	c.usesTermZero = c.usesTermZero || term == 0 && leads
	calls := c.calls[method]
	if calls == nil {
		calls = &callSamples{emptyReply: newSample(reflect.ValueOf(reply))}
		c.calls[method] = calls
	}

	calls.hasSnapshot = calls.hasSnapshot || hasSnapshot
	c.sampleRequest(calls, request, from, term, leads)
	if _, isKnown := c.oldest[method]; !isKnown && term > 0 {
		c.oldest[method] = sentRequest{term, body}
	}

	receiver := c.members[to]
	if !from.isConnected || receiver == nil || !receiver.isConnected || receiver.raft == nil {
		time.Sleep(50 * time.Millisecond)
		return false
	}

	handler, decoded, answer := receiver.prepare(method, body)
	handler.Call([]reflect.Value{decoded, answer})
	c.sampleReply(calls, request, answer, from, receiver, term, leads)
	body = encode(nil, answer)
	time.Sleep(time.Millisecond)
	decode(body, reflect.ValueOf(reply))
	return true
}

// Connects all servers but one, or all for -1, and waits for a leader whose term the others know.
func (c *cluster) leaderWithout(isolated int) *member { return c.leaderFrom(0, isolated) }

// The same, for a leader of this term or a later one.
func (c *cluster) leaderFrom(least, isolated int) (leader *member) {
	for me, self := range c.members {
		self.isConnected = me != isolated
	}
	found := eventually(func() bool {
		var terms []int
		leader = nil
		for _, self := range c.members {
			if self.isConnected {
				term, leads := self.state()
				if terms = append(terms, term); leads {
					leader = self
				}
			}
		}
		return leader != nil && slices.Min(terms) == slices.Max(terms) && terms[0] >= least
	})
	if !found {
		c.isFaulty = true
		return nil
	}
	return leader
}

// Each of the four parts returns false if the solution does nothing of it. One that does something and fails
// is left to the hunt.

// Holds elections among two servers, so that each has one voter.
func (c *cluster) elect() bool {
	for me := range c.members {
		c.start(me, nil, nil)
	}

	// If only one server ever leads, these samples tell its role from its number.
	c.sampleAll()
	isolated, last := 2, -1
	for range 4 {
		// A faulty solution may have several leaders in one term, but only values that change can be told
		// apart.
		leader := c.leaderFrom(last+1, isolated)
		if leader == nil {
			break
		}
		isolated = leader.me
		last, _ = leader.state()
		c.sampleVotes(func(vote ballot) bool { return vote.candidate == leader.me && vote.term == last })
		c.sampleAll()
	}
	if len(c.samples.voters) == 0 {
		// No leader has proved a vote. But logs are empty, so the first candidate of a term is owed one.
		c.sampleVotes(func(vote ballot) bool { return vote.isFirst })
		c.sampleAll()
	}

	// A server that never answers is left to the hunt, too.
	term, _ := c.members[0].state()
	return c.hasRequests || term != 0
}

// Starts commands on a server, and returns the index of the last; 0 if it refuses.
func (c *cluster) propose(leader *member, count int) (last int) {
	for range count {
		// A faulty Start may return a wrong term, or none.
		term, _ := leader.state()
		command := firstCommand + len(c.commands) + 1
		c.commands[command] = position{term: term}
		inTime(100*time.Millisecond, func() {
			if index, returned, leads := leader.callStart(command); leads && index > 0 {
				c.commands[command], last = position{index, max(term, returned)}, index
			}
		})
	}

	if taken := c.sampleServer(leader); last > 0 {
		taken.truths[startedIndex] = last
	}
	c.step()
	return last
}

// Waits until all connected servers have applied this index.
func (c *cluster) agree(index int) bool {
	if index == 0 {
		// A faulty Start may take a command without saying so.
		time.Sleep(time.Second)
		return false
	}

	isBehind := func(self *member) bool { return self.isConnected && self.applied < index }
	return eventually(func() bool { return !slices.ContainsFunc(c.members[:], isBehind) })
}

// Commits commands among all servers but one. Returns their leader; nil if that fails.
func (c *cluster) commitWithout(isolated, count int) *member {
	// The server that has just been connected may start another election.
	for range 3 {
		leader := c.leaderWithout(isolated)
		if leader == nil {
			return nil
		}
		index := c.propose(leader, count)
		hasAgreed := c.agree(index)
		if c.sampleSettled(leader, index); hasAgreed {
			return leader
		}
		if !c.hasCommands {
			break
		}
	}
	c.isFaulty = true
	return nil
}

// Commits commands under three leaders. The second keeps an entry that is never committed.
func (c *cluster) replicate() bool {
	leader := c.leaderWithout(-1)
	if leader == nil {
		return true
	}
	leader = c.commitWithout(-1, 9)
	for round := 0; round < 2 && leader != nil; round++ {
		if leader.isConnected = false; round > 0 {
			c.propose(leader, 1)
		}
		leader = c.commitWithout(leader.me, 3)
	}
	if leader != nil {
		c.stall(c.commitWithout(-1, 1))
	}
	return c.hasCommands
}

// Commits commands while the leader's service reads nothing. That tells the commit index from the last
// applied one.
func (c *cluster) stall(leader *member) {
	if leader == nil {
		return
	}
	leader.isStalled = true
	last := leader.applied + 3
	for range 3 {
		c.propose(leader, 1)
		time.Sleep(300 * time.Millisecond)
	}
	c.samples.stalled = newSample(leader.value)
	c.samples.stalled.truths[lastLogIndex] = last
	leader.isStalled = false
	c.commitWithout(-1, 1)
}

// Replaces a server by a new one with the same persister. The old one goes on, cut off.
func (c *cluster) restart(me int) {
	old := c.members[me]
	old.isConnected = false
	c.start(me, *old.savedState, *old.savedSnapshot)
}

func (c *cluster) hasSaved() bool {
	return slices.ContainsFunc(c.members[:], func(self *member) bool { return len(*self.savedState) > 0 })
}

// Takes snapshots on two servers while the third is cut off, lets it catch up, and restarts it.
func (c *cluster) compact() bool {
	leader := c.commitWithout(-1, 1)
	if leader == nil {
		return true
	}
	if !leader.hasSnapshot() || leader.hasOwnSnapshotAPI() {
		return false
	}

	lagging := (leader.me + 1) % len(c.members)
	hasEffect := false
	for behind := 2; behind <= 3; behind++ {
		if c.commitWithout(lagging, 7) == nil {
			return true
		}
		for _, self := range c.members {
			if self.isConnected {
				hasEffect = c.takeSnapshot(self, max(0, self.applied-behind)) || hasEffect
			}
		}
		if !hasEffect {
			c.samples.compactions = nil
			return false
		}
		c.sampleSettled(nil, 0)
	}
	if c.commitWithout(-1, 1) != nil {
		c.restart(lagging)
		c.commitWithout(-1, 1)
	}
	return true
}

// Calls Snapshot, and samples the server around the call. Returns whether the call had any effect.
func (c *cluster) takeSnapshot(self *member, index int) bool {
	before, size := newSample(self.value), self.size()
	snapshot := encodeSnapshot(self.entries[:index])
	hasReturned := inTime(time.Second, func() { self.callSnapshot(index, snapshot) })
	self.compacted = index

	// The solution may panic at its next heartbeat, or it may compact in another goroutine.
	c.samples.compactions = append(c.samples.compactions, compaction{index, before, newSample(self.value)})
	c.step()
	time.Sleep(200 * time.Millisecond)
	c.samples.compactions[len(c.samples.compactions)-1].after = newSample(self.value)

	return !hasReturned || len(*self.savedSnapshot) > 0 || self.size() < size
}

// Returns a measure of the server's log: its saved bytes, and the elements of its lists.
func (m *member) size() int {
	size := len(*m.savedState)
	for _, list := range newSample(m.value).lists {
		size += len(list)
	}
	return size
}

// Sends the first request of each method again, to a server in a later term. Its reply is a refusal.
func (c *cluster) repeatStaleRequests() {
	for _, method := range c.solution.Methods {
		old, isKnown := c.oldest[method.Name]
		for _, receiver := range c.members {
			if !isKnown || receiver == nil {
				continue
			}
			if term, _ := receiver.state(); term > old.term+1 {
				handler, args, reply := receiver.prepare(method.Name, old.body)
				if inTime(100*time.Millisecond, func() { handler.Call([]reflect.Value{args, reply}) }) {
					c.calls[method.Name].replies.add(newSample(reply), isAgreeing, 0)
				}
			}
		}
	}
}
