package lab

// This file is the life of a package's node in a test. It reads the Raft's term and role before each message
// and at the end of each step, labels its calls, and hands it commands. packagelog.go follows its log.
//
// The Raft keeps its state in files that Squall can't read. So, as in the lab, Squall's disk mirrors the log
// in memory and notes each vote. What the Raft has failed to save shows at a restart.

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"time"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// The places of the rules in [packageRules].
const (
	savedVote = iota
	appliedInOrder
)

var packageRules = []squall.Rule{
	savedVote:      {Name: "saved vote", Demand: "a node syncs its term and vote before it votes or leads"},
	appliedInOrder: {Name: "applied in order", Demand: "a node applies the commands of its log in order"},
}

// What all nodes of a package share.
type packageSetup struct {
	layout *layout
	noVote flag
	// The methods of leaders and of candidates.
	calls       map[string]*callLayout
	hasPreVotes bool
	setAside    []string
	// Whether its code speaks of snapshots or compaction.
	mayCompact bool
}

func newPackageSetup(found *findings, options PackageOptions, mayCompact bool) *packageSetup {
	for _, loop := range found.SpinningLoops {
		shim.Spins(loop)
	}
	return &packageSetup{
		&found.Layout, found.NoVote, found.Calls, found.HasPreVotes, options.SetAside, mayCompact,
	}
}

// A vote in a term.
type promise struct{ term, candidate int }

// One node of a package, from its start to its crash.
type packageNode struct {
	*packageSetup
	out    *squall.Effects
	chance *rand.Rand
	me     int
	voters int

	// Closed when SquallStart has returned. Until then submit is nil.
	started chan struct{}
	submit  func(string)
	fields  boundLayout
	restart restart
	log     watchedLog

	// The highest term of this life, and the highest that a message has brought.
	term, termHeard int
	// The last terms in which it has campaigned, led, and followed this leader.
	campaignedIn, ledIn, followedIn, leader int
	campaign                                campaign
	// Whether its field for the role has last said that it leads.
	claimsToLead bool
	// The last vote that others may rely on.
	promised promise
	// The harness's last write, which each message waits for, and the last write that is durable.
	noted, durable squall.Write
}

func (shared *packageSetup) watch(boot squall.Boot, out *squall.Effects) Watcher {
	out.Status.Term = boot.Term
	promised := promise{int(boot.Term), labNumber(boot.Vote)}
	return &packageNode{
		packageSetup: shared,
		out:          out,
		chance:       boot.Rand,
		me:           labNumber(boot.ID),
		voters:       len(boot.Voters),
		started:      make(chan struct{}),
		log:          newWatchedLog(boot),
		campaignedIn: -1,
		ledIn:        -1,
		followedIn:   -1,
		promised:     promised,
		restart:      restart{promised: promised},
	}
}

// Started implements [Watcher].
func (n *packageNode) Started(raft any, submit func(string)) {
	n.fields, n.submit = n.layout.bind(reflect.ValueOf(raft)), submit
	n.term = max(0, n.fields.term.number())
	n.restart.firstTerm = n.term
	n.followRestart()
	close(n.started)
}

// Step implements [squall.Node].
func (n *packageNode) Step(_ time.Duration, input squall.Input, _ *squall.Effects) {
	switch input := input.(type) {
	case squall.Persisted:
		n.durable = input.Write
	case squall.Receive:
		n.termHeard = max(n.termHeard, int(input.Term))
	case squall.Propose:
		n.propose(input)
	case squall.ShutDown:
		// No fault brings this, since the harness does not declare that it shuts down.
		n.out.Remark(describeWaits())
	}
}

// Hands a client's command to a leader. No error of a Raft proves that a command is lost, so the client then
// waits until it is applied.
func (n *packageNode) propose(propose squall.Propose) {
	if n.out.Status.Role != squall.Leader {
		n.out.Refuse(propose.Request, n.out.Status.Leader)
		return
	}
	if n.isBusy() {
		n.out.Busy(propose.Request)
		return
	}

	number := leastNumber + n.chance.IntN(15*leastNumber)
	n.log.clients[number] = propose.Request
	n.log.entering[number] = true
	go func() {
		n.submit(commandWord(number, propose.Command))
		delete(n.log.entering, number)
	}()
}

// Whether a leader has as many commands as a server in front of it would let in. Squall's clients never slow
// down, and a plain Raft has no defence against them: its lock would go to new commands instead of replies,
// and each request would repeat an ever longer backlog.
func (n *packageNode) isBusy() bool {
	const mostEntering, mostUnapplied = 8, 32

	// A leader may need a command of its own term to commit those of earlier terms.
	oldest := len(n.log.entries) - mostUnapplied
	hasBacklog := oldest >= n.log.lastApplied() && n.log.entries[oldest].Term == uint64(n.term) &&
		n.log.entries[oldest].Kind == squall.Command
	return hasBacklog || len(n.log.entering) >= mostEntering
}

// Settled implements [squall.Settler].
func (n *packageNode) Settled(out *squall.Effects) {
	if n.submit == nil {
		return
	}
	n.look(quickly)
	n.publishApplied()

	status := squall.Status{
		Term:   max(out.Status.Term, uint64(n.term)),
		Last:   uint64(max(len(n.log.entries), n.log.published)),
		Commit: uint64(n.log.published),
	}
	switch {
	case n.restart.leadsWithoutLog:
		n.restart.leadsWithoutLog = false
		status.Role = squall.Candidate
	case n.leads():
		status.Role, status.Leader, status.Term = squall.Leader, squallID(n.me), uint64(n.term)
	case n.followedIn == n.term:
		status.Leader = squallID(n.leader)
	case n.campaignedIn == n.term && n.ledIn != n.term:
		status.Role = squall.Candidate
	}
	out.Status = status
}

// Whether it leads its present term. A deposed leader may save its new term before it changes its role, so
// the field for the role is not enough.
func (n *packageNode) leads() bool {
	return n.ledIn == n.term && (n.claimsToLead || n.layout.Leads.Path == nil)
}

// Reads the Raft's fields. A goroutine may be in the middle of changing them.
func (n *packageNode) look(how scrutiny) {
	if term := n.fields.term.number(); term > n.term {
		// A term that nobody has told it of is that of its own election.
		if term == n.term+1 && term > n.termHeard {
			// Or it comes from the files. If it does not, the node's requests will show that.
			if n.restart.isOver {
				n.campaignedIn = term
			}
			n.noteOwnElection()
		}
		n.term, n.campaign = term, campaign{}
		clear(n.log.entering)
	}

	claimsToLead := n.layout.Leads.Path != nil && n.fields.leads.number() == n.layout.Leads.Value
	if claimsToLead && !n.claimsToLead {
		n.ledIn = n.term
	}
	n.claimsToLead = claimsToLead

	n.followRestart()
	if n.restart.isOver {
		n.mirrorLog(how)
		n.noticeErasedVote()
	}
}

// Notes a vote that the running Raft has erased. Its saves are not to blame, so Squall sees a second vote.
func (n *packageNode) noticeErasedVote() {
	if n.promised.candidate != nobody && n.term == n.promised.term && n.lacksVote() {
		n.promise(promise{n.term, nobody})
	}
}

// Whether the Raft's field for the vote is known, and names no node.
func (n *packageNode) lacksVote() bool {
	if n.noVote.Path != nil {
		return n.fields.vote.number() == n.noVote.Value
	}
	return n.layout.Vote != nil && n.fields.vote.number() < n.layout.FirstVote
}

// Reports that a rule held if wrong is empty, and else that it is broken in that way.
func (n *packageNode) judge(rule uint8, wrong string) {
	switch {
	case slices.Contains(n.setAside, packageRules[rule].Name):
	case wrong == "":
		n.out.Held(rule)
	default:
		n.out.Broken(rule, wrong)
	}
}

// Notes a vote on Squall's disk, unless that vote or one of a later term is noted already.
func (n *packageNode) promise(vote promise) {
	if vote != n.promised && vote.term >= n.promised.term {
		n.promised = vote
		n.noted = n.out.HardState(uint64(vote.term), squallID(vote.candidate))
	}
}

// Returns the layout of a method; nil if it is none of Raft's. Raft's wait until its state can be read.
func (n *packageNode) beginCall(method string) *callLayout {
	shim.Activity++
	layout := n.calls[method]
	if layout != nil {
		<-n.started
		n.endRestart()
	}
	if n.submit != nil {
		n.look(quickly)
	}
	return layout
}

// Returns the label of a request or a reply that means nothing to Raft.
func (n *packageNode) plainLabel(name string, body reflect.Value) squall.Message {
	return squall.Message{Kind: OtherCallKind, Term: uint64(n.term), Data: describe(name, body).text}
}

// Request implements [CallWatcher].
func (n *packageNode) Request(method string, args reflect.Value) squall.Message {
	layout := n.beginCall(method)
	label := n.plainLabel(method, args)
	if layout != nil {
		term := max(0, layout.Term.number(args))
		label.Kind = uint8(slices.Index(functions, n.noteRequest(layout, args, term)))
		label.Term = uint64(term)
	}

	label.After = n.noted
	return label
}

// Notes what a request of this term shows of the node's role, and returns what it is for.
func (n *packageNode) noteRequest(layout *callLayout, args reflect.Value, term int) squall.Function {
	if !layout.isOfLeader() {
		if term > n.term || (n.hasPreVotes && term != n.term) || hasSetFlag(args) {
			return squall.PreVote
		}
		n.campaignedIn = max(n.campaignedIn, term)
		n.noteCandidacy(term)
		return squall.RequestVote
	}

	if term == n.term && n.sendsAsLeader() {
		n.ledIn = term
	}

	// A leader has voted for itself, unless a faulty Raft lets it lead after a vote for another node.
	if n.leads() && (n.promised.term < n.term || n.promised.candidate == nobody) {
		n.promise(promise{n.term, n.me})
	}

	if layout.isHeartbeat(args) {
		return squall.Heartbeat
	}
	return squall.AppendEntries
}

// Whether a node that sends entries of its present term leads that term. A faulty leader may take up a new
// term and keep its role.
func (n *packageNode) sendsAsLeader() bool {
	if n.layout.Leads.Path != nil {
		return n.claimsToLead
	}
	return n.campaignedIn == n.term && n.campaign.isWon(time.Now(), n.voters, n.showsGrants())
}

// Reply implements [CallWatcher].
func (n *packageNode) Reply(method string, reply reflect.Value) {
	if layout := n.calls[method]; layout != nil && !layout.isOfLeader() && layout.Agrees.holds(reply) {
		n.campaign.votes++
	}
}

// Whether the replies to a candidate show which votes are granted.
func (shared *packageSetup) showsGrants() bool {
	for _, layout := range shared.calls {
		if !layout.isOfLeader() && layout.Agrees.Path != nil {
			return true
		}
	}
	return false
}

// Whether a request has a bool that is set. In a request for a vote that may ask for a pre-vote.
func hasSetFlag(args reflect.Value) (isSet bool) {
	walk(args, func(_ string, field reflect.Value) {
		isSet = isSet || (field.Kind() == reflect.Bool && field.Bool())
	})
	return isSet
}

func (layout *callLayout) isOfLeader() bool { return layout.Function == squall.AppendEntries }

// Whether a leader's request is known to have no entries.
func (layout *callLayout) isHeartbeat(args reflect.Value) bool {
	entries := layout.Entries.Slice.in(args)
	return entries.Kind() == reflect.Slice && entries.Len() == 0
}

// Handle implements [CallWatcher].
func (n *packageNode) Handle(call *IncomingCall) (squall.Message, error) {
	layout := n.beginCall(call.Method)
	err := call.Run()

	// New entries may have replaced old ones before the end of the log.
	if n.submit != nil {
		n.look(scrutiny(layout == nil || !layout.isHeartbeat(call.Args)))
	}

	label := n.plainLabel("reply", call.Reply)
	if layout != nil {
		label.Kind = call.Kind + 1
		term := layout.Term.number(call.Args)
		switch {
		case err != nil:
		case layout.isOfLeader() && term == n.term && call.From != n.me:
			n.follow(call.From)
		case functions[call.Kind] != squall.RequestVote || layout.Agrees.Path == nil || term <= 0:
		case layout.Agrees.holds(call.Reply):
			label.GrantsVote, label.Term = true, uint64(term)
			n.promise(promise{term, call.From})
		case term > n.term && n.followedIn != n.term && !n.leads():
			// Only a leader would be a reason to ignore a new term, so this one is unknown.
		default:
			n.out.VoteRefused(squallID(call.From), false, n.whyRefused(term))
		}
	}

	label.After = n.noted
	return label, err
}

// Notes that another node has sent entries of its term.
func (n *packageNode) follow(leader int) {
	n.followedIn, n.leader, n.campaign.lastReceived = n.term, leader, time.Now()

	// A leader may have stepped down for them. If no field tells, its next request shows that it has not.
	if n.layout.Leads.Path == nil {
		n.ledIn = -1
	}
}

// Returns the likely reason for which the node has just refused its vote in a term.
func (n *packageNode) whyRefused(term int) squall.Why {
	switch {
	case term < n.term:
		return squall.TermPast
	case term > n.term:
		return squall.LeaderCurrent
	case term == n.promised.term || term == n.campaignedIn:
		return squall.Voted
	}
	return squall.LogBehind
}
