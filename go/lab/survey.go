package lab

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"example.org/squall/go/lab/shim"
)

// Three servers of the solution in one module, led through a fixed script. While the module is initialised, its clock jumps over each
// sleep. The servers' fields and messages are sampled together with what the script knows to be true of them.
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
}

// Returns which parts are written and where the state is. The setting `survey` is the number of parts to try.
func survey(solution Solution, given settings) settings {
	it := &cluster{solution: &solution, commands: map[int]position{}, calls: map[string]*callSamples{}, oldest: map[string]sentRequest{}}
	found := settings{"unusable": solution.flaw()}
	if found.has("unusable") {
		return found
	}
	for at, part := range []func() bool{it.elect, it.replicate, it.hasSaved, it.compact}[:given.number("survey")] {
		if !part() {
			found["written"] = fmt.Sprint(at)
			break
		}
	}
	it.repeatStaleRequests()
	it.infer(given, found)
	found["spins"] = strings.Trim(fmt.Sprint(shim.Spinning()), "[]")
	return found
}

func (all settings) lines() (lines []string) {
	for name, value := range all {
		if value != "" {
			lines = append(lines, name+"="+value)
		}
	}
	slices.Sort(lines)
	return lines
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
func (it *member) state() (int, bool) {
	var term int
	var leads bool
	if it.raft == nil || !inTime(20*time.Millisecond, func() { term, leads = it.raft.GetState() }) {
		return -1, false
	}
	return term, leads
}

func (it *cluster) start(me int, state, snapshot []byte) {
	self := &member{instance: newInstance(it.solution, state, snapshot, func() {}), me: me, entries: decodeSnapshot(snapshot)}
	self.applied, self.compacted = len(self.entries), len(self.entries)
	it.members[me] = self
	go it.serve(self)
	inTime(time.Second, func() {
		self.make(me, len(it.members), func(to int, method string, args, reply any) bool { return it.call(self, to, method, args, reply) })
	})
	if it.samples.fresh == nil {
		it.samples.fresh = newSample(self.value)
		inTime(20*time.Millisecond, func() {
			if self.raft != nil {
				term, _ := self.raft.GetState()
				it.usesTermZero = term < 0
			}
		})
	}
	time.Sleep(1237 * time.Microsecond)
}

func (it *cluster) serve(self *member) {
	for {
		message := self.receive()
		for self.isStalled {
			time.Sleep(10 * time.Millisecond)
		}
		if snapshot := decodeSnapshot(message.snapshot); snapshot != nil && self.raft != nil && self.mayInstall(message) {
			self.entries, self.applied, self.compacted = snapshot, len(snapshot), len(snapshot)
		} else if message.isCommand && message.index > self.applied && message.index < self.applied+10 {
			self.entries = append(self.entries, make([]entry, message.index-self.applied-1)...)
			it.hasCommands = it.hasCommands || message.command > 0
			self.entries, self.applied = append(self.entries, entry{it.commands[message.command].term, message.command}), message.index
		}
	}
}

func (it *cluster) call(from *member, to int, method string, args, reply any) bool {
	it.hasRequests = true
	body, request := encode(nil, reflect.ValueOf(args)), newSample(reflect.ValueOf(args))
	hasSnapshot := describe("", reflect.ValueOf(args)).snapshot != nil
	time.Sleep(time.Millisecond)
	term, leads := from.state()
	it.usesTermZero = it.usesTermZero || term == 0 && leads
	calls := it.sampleRequest(method, request, hasSnapshot, term, leads)
	if _, isKnown := it.oldest[method]; !isKnown && term > 0 {
		it.oldest[method] = sentRequest{term, body}
	}
	receiver := it.members[to]
	if !from.isConnected || receiver == nil || !receiver.isConnected || receiver.raft == nil {
		time.Sleep(50 * time.Millisecond)
		return false
	}
	handler, decoded, answer := receiver.prepare(method, body)
	handler.Call([]reflect.Value{decoded, answer})
	it.sampleReply(calls, request, answer, from, receiver, term, leads)
	body = encode(nil, answer)
	time.Sleep(time.Millisecond)
	decode(body, reflect.ValueOf(reply))
	return true
}

// Connects all servers but one, or all for -1, and waits for a leader whose term the others know.
func (it *cluster) leaderWithout(isolated int) *member { return it.leaderFrom(0, isolated) }

// The same, for a leader of this term or a later one.
func (it *cluster) leaderFrom(least, isolated int) (leader *member) {
	for me, self := range it.members {
		self.isConnected = me != isolated
	}
	found := eventually(func() bool {
		var terms []int
		leader = nil
		for _, self := range it.members {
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
		return nil
	}
	return leader
}

// Each of the four parts returns false if the solution does nothing of it. One that does something and fails is left to the hunt.

// Holds elections among two servers, so that each has one voter.
func (it *cluster) elect() bool {
	for me := range it.members {
		it.start(me, nil, nil)
	}
	// If only one server ever leads, these samples tell its role from its number.
	it.sampleAll(false)
	isolated, last := 2, -1
	for range 4 {
		// A faulty solution may have several leaders in one term, but only values that change can be told apart.
		leader := it.leaderFrom(last+1, isolated)
		if leader == nil {
			break
		}
		it.sampleElection(leader)
		it.sampleAll(false)
		isolated = leader.me
		last, _ = leader.state()
	}
	// A server that never answers is left to the hunt, too.
	term, _ := it.members[0].state()
	return it.hasRequests || term != 0
}

// Starts commands on a server, and returns the index of the last; 0 if it refuses.
func (it *cluster) propose(leader *member, count int) (last int) {
	for range count {
		command := firstCommand + len(it.commands) + 1
		it.commands[command] = position{}
		inTime(100*time.Millisecond, func() {
			if index, term, leads := leader.callStart(command); leads && index > 0 {
				it.commands[command], last = position{index, term}, index
			}
		})
	}
	return last
}

// Waits until all connected servers have applied this index.
func (it *cluster) agree(index int) bool {
	return index > 0 && eventually(func() bool {
		return !slices.ContainsFunc(it.members[:], func(self *member) bool { return self.isConnected && self.applied < index })
	})
}

// Commits commands among all servers but one. Returns their leader; nil if that fails.
func (it *cluster) commitWithout(isolated, count int) *member {
	// The server that has just been connected may start another election.
	for range 3 {
		leader := it.leaderWithout(isolated)
		if leader == nil {
			return nil
		}
		hasAgreed := it.agree(it.propose(leader, count))
		if it.sampleAll(true); hasAgreed {
			return leader
		}
		if !it.hasCommands {
			return nil
		}
	}
	return nil
}

// Commits commands under three leaders. The second keeps an entry that is never committed.
func (it *cluster) replicate() bool {
	leader := it.leaderWithout(-1)
	if leader == nil {
		return true
	}
	leader = it.commitWithout(-1, 9)
	for round := 0; round < 2 && leader != nil; round++ {
		if leader.isConnected = false; round > 0 {
			it.propose(leader, 1)
		}
		leader = it.commitWithout(leader.me, 3)
	}
	if leader != nil {
		it.stall(it.commitWithout(-1, 1))
	}
	return it.hasCommands
}

// Commits commands while the leader's service reads nothing. That tells the commit index from the last applied one.
func (it *cluster) stall(leader *member) {
	if leader == nil {
		return
	}
	leader.isStalled = true
	last := leader.applied + 3
	for range 3 {
		it.propose(leader, 1)
		time.Sleep(300 * time.Millisecond)
	}
	it.samples.stalled = newSample(leader.value)
	it.samples.stalled.truths["last"] = last
	leader.isStalled = false
	it.commitWithout(-1, 1)
}

// Replaces a server by a new one with the same persister. The old one goes on, cut off.
func (it *cluster) restart(me int) {
	old := it.members[me]
	old.isConnected = false
	it.start(me, *old.savedState, *old.savedSnapshot)
}

func (it *cluster) hasSaved() bool {
	return slices.ContainsFunc(it.members[:], func(self *member) bool { return len(*self.savedState) > 0 })
}

// Takes snapshots on two servers while the third is cut off, lets it catch up, and restarts it.
func (it *cluster) compact() bool {
	leader := it.commitWithout(-1, 1)
	if leader == nil {
		return true
	}
	if _, ok := leader.raft.(snapshotter); !ok {
		return false
	}
	lagging := (leader.me + 1) % len(it.members)
	for behind := 2; behind <= 3; behind++ {
		if it.commitWithout(lagging, 7) == nil {
			return true
		}
		for _, self := range it.members {
			if index, size := self.applied-behind, self.size(); self.isConnected {
				hasReturned := inTime(time.Second, func() { self.raft.(snapshotter).Snapshot(index, encodeSnapshot(self.entries[:index])) })
				time.Sleep(200 * time.Millisecond)
				if hasReturned && behind == 2 && len(*self.savedSnapshot) == 0 && self.size() >= size {
					return false
				}
				self.compacted = index
			}
		}
		it.sampleAll(true)
	}
	if it.commitWithout(-1, 1) != nil {
		it.restart(lagging)
		it.commitWithout(-1, 1)
	}
	return true
}

// Returns a measure of the server's log: its saved bytes, and the elements of its lists.
func (it *member) size() int {
	size := len(*it.savedState)
	for _, list := range newSample(it.value).lists {
		size += len(list)
	}
	return size
}

// Sends the first request of each method again, to a server in a later term. Its reply is a refusal.
func (it *cluster) repeatStaleRequests() {
	for _, method := range it.solution.Methods {
		old, isKnown := it.oldest[method.Name]
		for _, receiver := range it.members {
			if !isKnown || receiver == nil {
				continue
			}
			if term, _ := receiver.state(); term > old.term+1 {
				handler, args, reply := receiver.prepare(method.Name, old.body)
				if inTime(100*time.Millisecond, func() { handler.Call([]reflect.Value{args, reply}) }) {
					it.calls[method.Name].replies.add(newSample(reply), "agrees", 0)
				}
			}
		}
	}
}
