package lab

// The trial is a run of three nodes of a package, on a perfect network. It has phases of equal length. In
// each, one node may be cut off, so that the others need a new leader. They get time for that, and then
// commands. Each node reports observations of itself as remarks, and Squall hands all of them to the
// inference.

import (
	"encoding/hex"
	"errors"
	"reflect"
	"strings"
	"time"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// The node that is cut off in each phase. crates/guests/src/go_package/trial.rs has their number.
var isolatedIn = [...]int{nobody, 0, 1, 2, 0, 1, nobody}

// When the parts of a phase end, in percent of its length.
const (
	electionEnds = 55
	lastCommand  = 75
	commandsEnd  = 95
)

const (
	// The commands for each connected node in a phase. All but the last come at once, so an entry may hold
	// several. The last is for Rafts that announce a commit only with the next entry.
	commandsPerPhase = 4
	// The commands for a node that is cut off. They are more than all that will replace them.
	lostCommands = 12
	// A node reports this many requests and replies of each method in each part of a phase.
	observedCalls = 12
	// The pause after each command of a gentle trial, in percent of a phase.
	gentlePause = 4
)

// When an observation was made.
type occasion int

const (
	// SquallStart has returned.
	onStart occasion = iota
	beforeCommands
	afterCommands
	onRequest
	onReply
)

// What a node has seen at one moment of the trial.
type observation struct {
	Occasion    occasion
	Node, Phase int
	// The fields of the Raft; empty until SquallStart has returned.
	Server portableSample

	// Of a call. Only a reply names the caller.
	Method         string
	Caller         int
	Request, Reply portableSample

	// After the commands: all that the node has applied, and how often it has called each method since they
	// were submitted.
	Applied       []int
	Calls         map[string]int
	SpinningLoops []int
	HasSynced     bool
}

// A node in the trial.
type trialNode struct {
	out    *squall.Effects
	me     int
	began  time.Time
	length time.Duration
	// Whether commands come one by one, for a Raft that does not survive several at once.
	isGentle bool

	raft    reflect.Value
	submit  func(string)
	applied []int
	// How often each method was called and handled in this part of the phase.
	called, handled map[string]int
}

func newTrialNode(boot squall.Boot, out *squall.Effects, length time.Duration) *trialNode {
	n := &trialNode{out: out, me: labNumber(boot.ID), began: time.Now(), length: length}
	n.called, n.handled = map[string]int{}, map[string]int{}
	go n.followSchedule()
	return n
}

func (*trialNode) Step(time.Duration, squall.Input, *squall.Effects) {}
func (*trialNode) Settled(*squall.Effects)                           {}
func (*trialNode) Reply(string, reflect.Value)                       {}

func (n *trialNode) followSchedule() {
	for phase, isolated := range isolatedIn {
		n.beginPart(phase, 0)
		if n.me == isolated {
			n.submitCommands(phase, 0, lostCommands)
		}

		n.beginPart(phase, electionEnds)
		n.report(observation{Occasion: beforeCommands})
		if n.me != isolated {
			n.submitCommands(phase, 0, commandsPerPhase-1)
			n.await(phase, lastCommand)
			n.submitCommands(phase, commandsPerPhase-1, commandsPerPhase)
		}

		calls := n.called
		n.beginPart(phase, commandsEnd)
		n.report(observation{
			Occasion:      afterCommands,
			Applied:       n.applied,
			Calls:         calls,
			SpinningLoops: shim.Spinning(),
			HasSynced:     n.out.Written() > 0,
		})
	}
}

// Waits until this percentage of a phase has passed.
func (n *trialNode) await(phase, percent int) {
	time.Sleep(n.length*time.Duration(100*phase+percent)/100 - time.Since(n.began))
}

// Waits in the same way, and counts calls anew from there.
func (n *trialNode) beginPart(phase, percent int) {
	n.await(phase, percent)
	n.called, n.handled = map[string]int{}, map[string]int{}
}

func (n *trialNode) phase() int { return min(int(time.Since(n.began)/n.length), len(isolatedIn)-1) }

// Returns the number of a command that a node gets in a phase.
func trialCommand(phase, node, serial int) int { return leastNumber + phase<<16 + node<<8 + serial }

func (n *trialNode) submitCommands(phase, from, to int) {
	if n.submit != nil {
		for serial := from; serial < to; serial++ {
			go n.submit(commandWord(trialCommand(phase, n.me, serial), nil))
			if n.isGentle {
				time.Sleep(n.length * gentlePause / 100)
			}
		}
	}
}

// Started implements [Watcher].
func (n *trialNode) Started(raft any, submit func(string)) {
	// A Raft may set itself up in a goroutine. This is too short for an election.
	const timeToSetUp = 5 * time.Millisecond

	n.raft, n.submit = reflect.ValueOf(raft), submit
	time.Sleep(timeToSetUp)
	n.report(observation{Occasion: onStart})
}

// Apply implements [Watcher].
func (n *trialNode) Apply(command string) {
	shim.KeepAwake()
	if number, _ := findCommand(command); number != 0 {
		n.applied = append(n.applied, number)
	}
}

// Request implements [CallWatcher].
func (n *trialNode) Request(method string, args reflect.Value) squall.Message {
	shim.Activity++
	if n.called[method]++; n.called[method] <= observedCalls {
		n.report(observation{Occasion: onRequest, Method: method, Request: newSample(args).portable()})
	}
	return squall.Message{}
}

// Handle implements [CallWatcher]. Calls from and to the node that is cut off get an error. A real partition
// would block them, and the trial has to work for a Raft that does not survive that.
func (n *trialNode) Handle(call *IncomingCall) (squall.Message, error) {
	// This slows down a caller that tries again at once.
	const timeToFail = 10 * time.Millisecond

	if isolated := isolatedIn[n.phase()]; (isolated == n.me) != (isolated == call.From) {
		time.Sleep(timeToFail)
		return squall.Message{}, errors.New("the node can't be reached")
	}
	if n.handled[call.Method]++; n.handled[call.Method] > observedCalls {
		return squall.Message{}, call.Run()
	}

	seen := observation{Occasion: onReply, Method: call.Method, Caller: call.From}
	seen.Request = newSample(call.Args).portable()
	err := call.Run()
	if err == nil {
		seen.Reply = newSample(call.Reply).portable()
		n.report(seen)
	}
	return squall.Message{}, err
}

// Completes an observation, and hands it to Squall.
func (n *trialNode) report(seen observation) {
	seen.Node, seen.Phase = n.me, n.phase()
	seen.Server = newSample(n.raft).portable()

	// Calls are many, and the log is found without them.
	if seen.Method != "" {
		seen.Server.Lists = nil
	}
	n.out.Remark(hex.EncodeToString(encode(nil, reflect.ValueOf(&seen))))
}

// Reads the remarks of a trial, which have blanks between them.
func decodeObservations(remarks string) (all []*observation) {
	for remark := range strings.FieldsSeq(remarks) {
		// Squall adds remarks of its own, such as that a node is out of fuel.
		if bytes, err := hex.DecodeString(remark); err == nil {
			seen := &observation{}
			decode(bytes, reflect.ValueOf(seen))
			all = append(all, seen)
		}
	}
	return all
}

// A [sample] that can be encoded. Of the types it keeps only which fields are bools.
type portableSample struct {
	Paths, Bools []string
	Numbers      map[string]int
	Lists        map[string][]portableSample
}

func (s *sample) portable() portableSample {
	copied := portableSample{Paths: s.paths, Numbers: s.numbers, Lists: map[string][]portableSample{}}
	for _, path := range s.paths {
		if s.isBool(path) {
			copied.Bools = append(copied.Bools, path)
		}
		for _, element := range s.lists[path] {
			copied.Lists[path] = append(copied.Lists[path], element.portable())
		}
	}
	return copied
}

// Returns a new sample without truths.
func (s portableSample) sample() *sample {
	restored := newSample(reflect.Value{})
	restored.paths, restored.numbers = s.Paths, s.Numbers
	for _, path := range s.Bools {
		restored.types[path] = reflect.TypeFor[bool]()
	}
	for path, list := range s.Lists {
		for _, element := range list {
			restored.lists[path] = append(restored.lists[path], element.sample())
		}
	}
	return restored
}
