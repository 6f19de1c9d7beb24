package lab

// The survey is a trial run before the test. It leads three servers through the four parts of the lab:
// [cluster.elect], [cluster.replicate], a check for saves, and [cluster.compact]. On the way it takes samples
// of their fields (samples.go), from which the inference learns where the state is (infer.go).
// This file is the script; cluster.go has the servers, their network and their services.
//
// The solution may be unfinished or faulty, so the script calls it only with a time limit. A part returns
// false if the solution does nothing of it. A solution that tries and fails is marked as faulty, and the test
// finds the fault later.

import (
	"reflect"
	"runtime"
	"slices"
	"time"

	"example.org/squall/go/lab/shim"
)

// Stands for the number of the isolated server when all are connected.
const nobody = -1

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

	// The script has a goroutine of its own, which [cluster.step] can end at any depth.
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
	// If nothing was saved, the part still counts as written when Squall has found code for saving in the
	// source. The setting `persists` says so.
	persists := func() bool {
		found.neverSaves = !c.hasSaved()
		return !found.neverSaves || given.has("persists")
	}

	parts := []func() bool{c.elect, c.replicate, persists, c.compact}
	for at, part := range parts[:given.number("survey")] {
		wasFaulty := c.isFaulty
		if isWritten := part(); !isWritten {
			// To fail at a part that is not written is no fault.
			found.written = at
			c.isFaulty = wasFaulty
			return
		}
	}
}

// Ends a step of the script, and the script if that was its last. Each step adds samples.
func (c *cluster) step() {
	// Without a limit the count begins at 0, and so never comes down to it.
	c.stepsLeft--
	if c.stepsLeft == 0 {
		runtime.Goexit()
	}
}

// Connects all servers but the isolated one, and waits for a leader whose term the others know. Returns nil
// if none comes.
func (c *cluster) leaderWithout(isolated int) *member { return c.leaderFrom(0, isolated) }

// Does the same as [cluster.leaderWithout], but waits for a leader of at least this term.
func (c *cluster) leaderFrom(leastTerm, isolated int) (leader *member) {
	for me, self := range c.members {
		self.isConnected = me != isolated
	}

	isElected := eventually(func() bool {
		leader = c.acceptedLeader(leastTerm)
		return leader != nil
	})
	if !isElected {
		c.isFaulty = true
	}
	return leader
}

// Returns a leader among the connected servers if all of them have the same term, and at least this one.
// Otherwise it returns nil.
func (c *cluster) acceptedLeader(leastTerm int) (leader *member) {
	var terms []int
	for _, self := range c.members {
		if !self.isConnected {
			continue
		}

		term, leads := self.state()
		terms = append(terms, term)
		if leads {
			leader = self
		}
	}

	if leader == nil || slices.Min(terms) != slices.Max(terms) || terms[0] < leastTerm {
		return nil
	}
	return leader
}

// Starts the servers, and holds several elections. Only two servers are connected in each, so the one that
// loses must have voted for the other. Returns whether the solution has tried to elect anybody.
func (c *cluster) elect() bool {
	const rounds = 4

	for me := range c.members {
		c.start(me, nil, nil)
	}

	// Sample before any election. If only S0 ever led, `me == 0` would otherwise look like the mark of a
	// leader.
	c.sampleAll()

	isolated := len(c.members) - 1
	term := -1
	for range rounds {
		// A faulty solution may have several leaders in one term, but only values that change can be told
		// apart. So each round waits for a later term.
		leader := c.leaderFrom(term+1, isolated)
		if leader == nil {
			break
		}

		term, _ = leader.state()
		c.sampleVotes(func(vote ballot) bool { return vote.candidate == leader.me && vote.term == term })
		c.sampleAll()
		isolated = leader.me
	}

	if len(c.samples.voters) == 0 {
		// No leader has proved a vote. But logs are empty, so the first candidate of a term is owed one.
		c.sampleVotes(func(vote ballot) bool { return vote.isFirst })
		c.sampleAll()
	}

	// A server that does not answer has term -1. That is a fault, and no unwritten part.
	finalTerm, _ := c.members[0].state()
	return c.hasRequests || finalTerm != 0
}

// Starts this number of commands on a server, and returns the index of the last; 0 if it refuses all.
func (c *cluster) propose(leader *member, count int) (last int) {
	for range count {
		// The command is noted before Start, which may already send or apply it. A faulty Start may return a
		// wrong term, or none, so GetState is asked too.
		term, _ := leader.state()
		command := firstCommand + len(c.commands) + 1
		c.commands[command] = position{term: term}

		inTime(callLimit, func() {
			index, returnedTerm, leads := leader.callStart(command)
			if leads && index > 0 {
				c.commands[command] = position{index: index, term: max(term, returnedTerm)}
				last = index
			}
		})
	}

	taken := c.sampleServer(leader)
	if last > 0 {
		taken.truths[startedIndex] = last
	}
	c.step()
	return last
}

// Waits until all connected servers have applied this index, and returns whether they have. Index 0 means
// that Start has refused.
func (c *cluster) agree(index int) bool {
	if index == 0 {
		// A faulty Start may take a command without saying so.
		time.Sleep(time.Second)
		return false
	}

	isBehind := func(self *member) bool { return self.isConnected && self.applied < index }
	return eventually(func() bool { return !slices.ContainsFunc(c.members[:], isBehind) })
}

// Commits this number of commands among all servers but one. Returns their leader; nil if that fails.
func (c *cluster) commitWithout(isolated, count int) *member {
	// The server that has just been connected may start another election, so one failure is no fault.
	const attempts = 3

	for range attempts {
		leader := c.leaderWithout(isolated)
		if leader == nil {
			return nil
		}

		index := c.propose(leader, count)
		hasAgreed := c.agree(index)
		c.sampleSettled(leader, index)
		if hasAgreed {
			return leader
		}
		if !c.hasCommands {
			// The solution does not even send commands, so another attempt would not help.
			break
		}
	}

	c.isFaulty = true
	return nil
}

// Commits commands under three leaders. Returns false if the solution has a leader, but neither sends nor
// applies any command.
func (c *cluster) replicate() bool {
	if c.leaderWithout(nobody) == nil {
		return true
	}

	// With this many commands, indexes differ from terms and from the numbers of servers.
	leader := c.commitWithout(nobody, 9)
	if leader != nil {
		leader.isConnected = false
		leader = c.commitWithout(leader.me, 3)
	}

	if leader == nil {
		return c.hasCommands
	}

	// The second leader keeps entries that are never committed, so its last index is not its commit index.
	// They are more than those that replace them.
	deposed := leader
	deposed.isConnected = false
	c.propose(deposed, 7)
	lastReplaced := firstCommand + len(c.commands)

	if c.commitWithout(deposed.me, 3) != nil {
		leader = c.commitWithout(nobody, 1)
		if leader != nil && newSample(deposed.value).holdsInList(lastReplaced) {
			c.sampleLeftovers(deposed)
			leader = c.commitWithout(nobody, 1)
		}
		c.stall(leader)
	}
	return c.hasCommands
}

// Lets a server campaign that still has replaced entries, to see whether it counts them as part of its log.
func (c *cluster) sampleLeftovers(self *member) {
	self.isConnected = false
	self.lastCampaign = nil
	if eventually(func() bool { return self.lastCampaign != nil }) {
		c.samples.leftovers = &leftovers{newSample(self.value), self.lastCampaign}
	}
}

// Commits commands while the leader's service reads nothing. That tells the commit index from the last
// applied one.
func (c *cluster) stall(leader *member) {
	const commands = 3
	const timeToCommit = 300 * time.Millisecond

	if leader == nil {
		return
	}

	leader.isStalled = true
	last := leader.applied + commands
	for range commands {
		c.propose(leader, 1)
		time.Sleep(timeToCommit)
	}
	c.samples.stalled = newSample(leader.value)
	c.samples.stalled.truths[lastLogIndex] = last

	leader.isStalled = false
	c.commitWithout(nobody, 1)
}

// Takes snapshots on two servers while the third is cut off, lets it catch up, and restarts it. Returns false
// if the solution lacks the lab's method Snapshot, or if that method does nothing.
func (c *cluster) compact() bool {
	leader := c.commitWithout(nobody, 1)
	if leader == nil {
		return true
	}
	if !leader.hasSnapshot() || leader.hasOwnSnapshotAPI() {
		return false
	}

	// The two snapshots end at different distances before the applied index, so that no other index moves
	// in step with the beginning of the log.
	lagging := (leader.me + 1) % len(c.members)
	hasEffect := false
	for _, behind := range []int{2, 3} {
		if c.commitWithout(lagging, 7) == nil {
			return true
		}

		for _, self := range c.members {
			if self.isConnected && c.takeSnapshot(self, max(0, self.applied-behind)) {
				hasEffect = true
			}
		}

		// Samples around a Snapshot that does nothing would mislead the search for the base.
		if !hasEffect {
			c.samples.compactions = nil
			return false
		}
		c.sampleSettled(nil, 0)
	}

	// The lagging server needs the leader's snapshot, and then has to read it back.
	if c.commitWithout(nobody, 1) != nil {
		c.restart(lagging)
		c.commitWithout(nobody, 1)
	}
	return true
}

// Calls Snapshot, and samples the server around the call. Returns whether the call had any effect.
func (c *cluster) takeSnapshot(self *member, index int) bool {
	before := newSample(self.value)
	sizeBefore := self.size()

	snapshot := encodeSnapshot(self.entries[:index])
	hasReturned := inTime(time.Second, func() { self.callSnapshot(index, snapshot) })
	self.compacted = index

	// The solution may panic at its next heartbeat, so it is sampled at once. It may also compact in another
	// goroutine, so a later sample replaces that one.
	c.samples.compactions = append(c.samples.compactions, compaction{index, before, newSample(self.value)})
	c.step()
	time.Sleep(200 * time.Millisecond)
	c.samples.compactions[len(c.samples.compactions)-1].after = newSample(self.value)

	// A call that blocks is faulty, but it is written.
	return !hasReturned || len(*self.savedSnapshot) > 0 || self.size() < sizeBefore
}

// Sends the first request of each method again, to each server in a later term. That gives samples of replies
// that are known to be refusals.
func (c *cluster) repeatStaleRequests() {
	for _, method := range c.solution.Methods {
		old, isKnown := c.oldest[method.Name]
		if !isKnown {
			continue
		}

		for _, receiver := range c.members {
			if receiver == nil {
				continue
			}

			// A request for a pre-vote names the term after its sender's, so one term ahead is not enough.
			if term, _ := receiver.state(); term <= old.term+1 {
				continue
			}

			handler, args, reply := receiver.prepare(method.Name, old.body)
			if inTime(callLimit, func() { handler.Call([]reflect.Value{args, reply}) }) {
				c.calls[method.Name].replies.add(newSample(reply), isAgreeing, 0)
			}
		}
	}
}
