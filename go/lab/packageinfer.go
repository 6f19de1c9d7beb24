package lab

// This file labels the observations of a trial (packagetrial.go), so that the lab's inference can read them.
//
// The lab learns terms and leaders from GetState. Here they follow from behaviour: the leader is the node
// that makes the most calls while commands are committed, and the term is the number that all nodes agree on
// and that only an election raises.

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"example.org/squall/go"
)

// A phase of the trial in which commands were applied.
type reign struct {
	phase, leader int
	// The observations of the connected nodes, by their numbers.
	before, after map[int]*observation
}

// Returns the value of a field of the leader.
func (r *reign) number(path string) int { return r.after[r.leader].Server.Numbers[path] }

// The search for the fields of a package.
type trialInference struct {
	inference
	observations []*observation
	reigns       []*reign
	// The path of the term, and those of all fields that act as one.
	term  string
	terms []string
}

// Returns where the state is, from the observations in the setting `observations`.
// It passes over the fields that are known to be copies.
func inferFromTrial(given settings, copies ...string) *findings {
	found := &findings{Calls: map[string]*callLayout{}, absences: map[stateField]absence{}, neverSaves: true}
	found.rivals = map[stateField][]string{}
	nodes := &cluster{commands: map[int]position{}, hasCommands: true, hasApplied: true}
	nodes.members[0] = &member{}
	in := &trialInference{inference: inference{cluster: nodes, given: given, found: found}}
	in.observations = decodeObservations(given["observations"])
	for _, seen := range in.observations {
		isCopy := func(path string) bool { return slices.Contains(copies, path) }
		seen.Server.Paths = slices.DeleteFunc(seen.Server.Paths, isCopy)
	}

	in.findReigns()
	if found.flaw = in.flaw(); found.flaw != "" {
		return found
	}
	if in.term = in.findTerm(); in.term == "" {
		found.flaw = "term"
		return found
	}
	found.Layout.Term = parsePath(in.term)

	in.labelServers()
	in.inferPackageLog()
	in.inferRole()
	in.inferCalls()
	in.inferVote()
	in.inferVoteByName()
	if more := in.settleRivals(); more != nil {
		return inferFromTrial(given, append(copies, more...)...)
	}

	for _, seen := range in.observations {
		found.SpinningLoops = append(found.SpinningLoops, seen.SpinningLoops...)
		found.neverSaves = found.neverSaves && !seen.HasSynced

		// Such a node would take entries while its log can't be read.
		if call := found.Calls[seen.Method]; call != nil && call.isOfLeader() && seen.Server.Paths == nil {
			found.flaw = "start"
		}
	}
	return found
}

// Returns the observations of an occasion.
func (in *trialInference) on(wanted occasion) []*observation {
	isOther := func(seen *observation) bool { return seen.Occasion != wanted }
	return slices.DeleteFunc(slices.Clone(in.observations), isOther)
}

// Names the first thing that the trial lacks; empty if it has all. crates/guests/src/go_package/trial.rs has
// a message for each name.
func (in *trialInference) flaw() string {
	for setting := range in.given {
		what, isField := strings.CutPrefix(setting, "field.")
		if isField && !slices.Contains(persistentFields[:], stateField(what)) {
			return "fields"
		}
	}

	switch {
	case len(in.on(onStart)) == 0:
		return "start"
	case len(in.on(onReply)) == 0:
		return "calls"
	case len(in.reigns) == 0:
		return "commands"
	}
	return ""
}

// Finds the phases in which a leader has had commands applied by all connected nodes.
func (in *trialInference) findReigns() {
	for phase, isolated := range isolatedIn {
		found := &reign{phase: phase, before: map[int]*observation{}, after: map[int]*observation{}}
		mostCalls, haveApplied := 0, true
		for _, seen := range in.observations {
			switch {
			case seen.Phase != phase || seen.Node == isolated:
			case seen.Occasion == beforeCommands:
				found.before[seen.Node] = seen
			case seen.Occasion == afterCommands:
				found.after[seen.Node] = seen
				haveApplied = haveApplied && slices.Max(append(seen.Applied, 0)) >= trialCommand(phase, 0, 0)
				if calls := seen.allCalls(); calls > mostCalls {
					found.leader, mostCalls = seen.Node, calls
				}
			}
		}

		if haveApplied && len(found.after) > 1 && mostCalls > 0 {
			in.reigns = append(in.reigns, found)
		}
	}
	in.found.reigns = len(in.reigns)
}

func (seen *observation) allCalls() (sum int) {
	for _, count := range seen.Calls {
		sum += count
	}
	return sum
}

// Returns the field that holds the term; empty if there is none.
func (in *trialInference) findTerm() string {
	for _, seen := range in.on(afterCommands) {
		in.servers = append(in.servers, seen.Server.sample())
	}
	if path, isNamed := in.namedNumber(termField); isNamed {
		return path
	}

	// Other fields follow the term, such as that of the last vote or the last save. But they may lag, and
	// tend to lie deeper in the struct.
	fitting := slices.DeleteFunc(in.servers.paths(), func(path string) bool { return !in.actsAsTerm(path) })
	sum := func(path string) (sum int) {
		for _, seen := range in.observations {
			sum += seen.Server.Numbers[path]
		}
		return sum
	}
	slices.SortStableFunc(fitting, func(one, other string) int {
		return cmp.Or(sum(other)-sum(one), strings.Count(one, ".")-strings.Count(other, "."))
	})

	in.terms = fitting

	// Under a single leader any constant fits, and only the name can tell.
	named := withName(fitting, currentTermNames)
	hasOtherLeader := func(other *reign) bool { return other.leader != in.reigns[0].leader }
	if len(named) > 0 || !slices.ContainsFunc(in.reigns, hasOtherLeader) {
		return first(named)
	}
	return first(fitting)
}

// Whether a field rises with each new leader, and is steady in most reigns.
func (in *trialInference) actsAsTerm(path string) bool {
	steady := 0
	for at, current := range in.reigns {
		earlier := in.reigns[max(0, at-1)]
		if earlier.leader != current.leader && current.number(path) <= earlier.number(path) {
			return false
		}
		if current.isSteady(path) {
			steady++
		}
	}
	return in.servers.hasNumber(path) && 2*steady > len(in.reigns)
}

// Whether all connected nodes have one value in a field, both before and after the commands.
func (r *reign) isSteady(path string) bool {
	for node, after := range r.after {
		for _, seen := range []*observation{r.before[node], after} {
			if seen.Server.Numbers[path] != r.number(path) {
				return false
			}
		}
	}
	return true
}

// Labels the nodes and the commands of each reign that no election has disturbed.
func (in *trialInference) labelServers() {
	in.reigns = slices.DeleteFunc(in.reigns, func(r *reign) bool { return !r.isSteady(in.term) })
	in.samples.fresh = in.on(onStart)[0].Server.sample()
	in.servers = nil

	for _, r := range in.reigns {
		term := r.number(in.term)
		in.usesTermZero = in.usesTermZero || term == 0

		for _, node := range slices.Sorted(maps.Keys(r.after)) {
			for serial := range commandsPerPhase {
				in.commands[trialCommand(r.phase, node, serial)] = position{term: term}
			}
		}
		for _, node := range slices.Sorted(maps.Keys(r.after)) {
			taken := r.after[node].Server.sample()
			in.servers.add(taken, trueTerm, term)
			taken.truths[ownNumber] = node
			taken.truths[compactedIndex] = 0
			taken.truths[isLeading] = 0
			if node == r.leader {
				taken.truths[isLeading] = 1
			}

			for command := range in.commands {
				if slices.Contains(r.after[node].Applied, command) {
					taken.truths[appliedCommands]++
				}
			}
		}
	}
}

// Finds the log. One that the user has named is read whatever it holds, since that may be the Raft's bug.
func (in *trialInference) inferPackageLog() {
	in.isFaulty = in.given.field(logField) != ""
	in.inferLog()
	in.isFaulty = false
	if in.given.field(logField) == "" {
		in.doubtLog()
	}
}

// Gives the log up if a node at rest has other commands there than it has applied. The list then keeps
// entries beyond the log's end, or drops those before its beginning.
func (in *trialInference) doubtLog() {
	log := &in.found.Layout.Log
	for _, r := range in.reigns {
		for _, seen := range r.after {
			held := map[int]bool{}
			for _, element := range seen.Server.Lists[log.Slice.String()] {
				if command := element.Numbers[log.Command.String()]; command >= leastNumber {
					held[command] = true
				}
			}

			// A command of this phase may still be on its way.
			isLeftOver := func(command int) bool {
				return command < trialCommand(r.phase, 0, 0) && !slices.Contains(seen.Applied, command)
			}
			isDropped := func(command int) bool { return !held[command] }
			if slices.ContainsFunc(slices.Collect(maps.Keys(held)), isLeftOver) ||
				slices.ContainsFunc(seen.Applied, isDropped) {
				name := "`" + log.Slice.String() + "`"
				in.missUnless(logField, name+" held other commands than its node had applied",
					"you name it, which is right if the log is all of "+name)
				*log = entriesLayout{}
				return
			}
		}
	}
}

// Finds a vote that is no node's number, such as an address. It shows only whether the node has voted: after
// a vote it differs from its value at the start.
func (in *trialInference) inferVoteByName() {
	layout, votes := &in.found.Layout, slices.Concat(in.samples.voters, in.samples.candidates)
	if len(votes) == 0 {
		return
	}
	paths, isNamed := in.named(voteField)
	if !isNamed {
		paths = withName(in.servers.paths(), voteNames)
	}

	isNumber := func(path string) bool { return votes.hits(path, trueVote, layout.FirstVote) > 0 }
	if layout.Vote != nil && (!isNamed || slices.ContainsFunc(paths, isNumber)) {
		return
	}

	layout.Vote = nil
	for _, path := range paths {
		blank, isKnown := in.samples.fresh.numbers[path]
		isSet := float64(votes.countWith(path, blank)) <= (1-usually)*float64(len(votes))
		if isKnown && isSet && !in.isTaken(path) {
			layout.Vote, in.found.NoVote = parsePath(path), flag{parsePath(path), blank}
			return
		}
	}
	in.miss(voteField, "it did not change with the votes")
}

// The name of the role has one of these in it.
var roleNames = []string{"state", "role", "status", "mode", "type", "isleader"}

// Finds the field that tells a leader from all other nodes.
func (in *trialInference) inferRole() {
	// A node that has just started does not lead. That rules out fields that only followers set.
	all := slices.Clone(in.servers)
	for _, seen := range in.on(onStart) {
		all.add(seen.Server.sample(), isLeading, 0)
	}

	// Any other field may be a count of votes, which also fits a candidate of a larger cluster.
	isUnnamed := func(path string) bool {
		isPart := func(name string) bool { return strings.Contains(strings.ToLower(lastName(path)), name) }
		return !slices.ContainsFunc(roleNames, isPart)
	}
	path, value := all.without(isUnnamed).flagFor(isLeading, anyNumber)
	in.found.Layout.Leads = flag{parsePath(path), value}
}

// Finds the methods of leaders and of candidates. Both send their terms.
func (in *trialInference) inferCalls() {
	requests := map[string]*callSamples{}
	for _, seen := range in.on(onRequest) {
		if requests[seen.Method] == nil {
			requests[seen.Method] = &callSamples{}
		}
		if term, isKnown := seen.Server.Numbers[in.term]; isKnown {
			requests[seen.Method].requests.add(seen.Request.sample(), trueTerm, term)
		}
	}

	for _, method := range slices.Sorted(maps.Keys(requests)) {
		calls := requests[method]
		byLeaders, byFollowers := in.callsInReigns(method)
		switch {
		case byFollowers > byLeaders/10:
			// This may pass a command on, or check a connection.
		case byLeaders > 0:
			in.inferCallOfLeader(method, calls)
		default:
			in.inferCallOfCandidate(method, calls)
		}
	}
}

// Counts the calls of a method while there was no election.
func (in *trialInference) callsInReigns(method string) (byLeaders, byFollowers int) {
	for _, r := range in.reigns {
		for node, seen := range r.after {
			if node == r.leader {
				byLeaders += seen.Calls[method]
			} else {
				byFollowers += seen.Calls[method]
			}
		}
	}
	return byLeaders, byFollowers
}

func (in *trialInference) inferCallOfLeader(method string, calls *callSamples) {
	// A leader may go on asking for the vote of a node that it can't reach.
	if strings.Contains(strings.ToLower(method), "vote") {
		in.inferCallOfCandidate(method, calls)
		return
	}

	term := in.bestFit(calls.requests, trueTerm, nearlyAlways, termNames)
	if term != "" {
		layout := &callLayout{Function: squall.AppendEntries, Term: parsePath(term)}
		in.inferEntries(layout, calls.requests)
		in.found.Calls[method] = layout
	}
}

func (in *trialInference) inferCallOfCandidate(method string, calls *callSamples) {
	term := in.termOfRequests(calls, squall.RequestVote)
	if term == "" {
		return
	}

	// A request for a vote has the term that its sender is about to win. Other calls may be pre-votes.
	asks := false
	for _, seen := range in.on(onRequest) {
		own := seen.Server.Numbers[in.term]
		if seen.Method == method && seen.Request.Numbers[term] == own && in.wins(seen.Node, own, seen.Phase) {
			in.samples.candidates.add(seen.Server.sample(), trueVote, seen.Node)
			asks = true
		}
	}
	if !asks {
		return
	}

	// If a node is cut off, the winner needs the vote of the only other one.
	var votes []*observation
	for _, seen := range in.on(onReply) {
		asked := seen.Request.Numbers[term]
		isOfWinner := in.wins(seen.Caller, asked, seen.Phase) && seen.Server.Numbers[in.term] == asked
		if seen.Method == method && isOfWinner && isolatedIn[seen.Phase] != nobody {
			in.samples.voters.add(seen.Server.sample(), trueVote, seen.Caller)
			votes = append(votes, seen)
		}
	}

	layout := &callLayout{Function: squall.RequestVote, Term: parsePath(term)}
	layout.Agrees = flag{parsePath(in.grantIn(method, votes)), 1}
	in.found.Calls[method] = layout
}

// Whether a node becomes the leader of a term in this phase.
func (in *trialInference) wins(node, term, phase int) bool {
	at := slices.IndexFunc(in.reigns, func(r *reign) bool { return r.number(in.term) == term })
	return at >= 0 && in.reigns[at].leader == node && in.reigns[at].phase == phase
}

// Returns the bool in a method's replies that grants the vote; empty if that is not clear. It is set in all
// these votes, and is the only such bool or named so.
func (in *trialInference) grantIn(method string, votes []*observation) string {
	replies := in.on(onReply)
	at := slices.IndexFunc(replies, func(seen *observation) bool { return seen.Method == method })
	if at < 0 {
		return ""
	}

	bools := slices.Clone(replies[at].Reply.Bools)
	for _, vote := range votes {
		bools = slices.DeleteFunc(bools, func(path string) bool { return vote.Reply.Numbers[path] == 0 })
	}
	if len(bools) == 1 && len(votes) > 0 {
		return bools[0]
	}
	isUnnamed := func(path string) bool { return !strings.Contains(strings.ToLower(path), "grant") }
	return first(slices.DeleteFunc(bools, isUnnamed))
}
