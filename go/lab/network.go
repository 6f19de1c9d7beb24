package lab

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"reflect"
	"time"

	"example.org/squall/go"
	"example.org/squall/go/lab/labgob"
	"example.org/squall/go/lab/shim"
)

// The times of the course's labrpc.
const (
	// A call to a server that is cut off or down returns false after up to this time.
	longestSilence = 7 * time.Second
	// No call fails sooner than this, since a round trip may take half of it.
	shortestSilence = 120 * time.Millisecond
)

// A call does not return while its handler is blocked. The caller can't see that, so it gets notices: the
// first soon after the request has arrived, and then at this interval.
const (
	firstNotice    = 30 * time.Millisecond
	betweenNotices = time.Second
	// A caller waits this long for the next, so that two in a row may be lost.
	noticesMissed = 3*betweenNotices + shortestSilence
)

// The kind of those notices. Of Squall's functions only this one is neither request nor reply.
var waitNotice = squall.Kind{
	Number:          127,
	Name:            "HandlerWaits",
	Function:        squall.TimeoutNow,
	PromisesNothing: true,
}

// Calls over Squall's network, which loses and delays messages. As in the course, a call without a reply
// returns false after a while, and replies may come seconds late.
type network struct {
	lastCall uint64
	// The calls that wait for their replies.
	waiting map[uint64]chan *letter
	// The number of calls that have not returned, and of those whose handlers are blocked.
	open, blocked  int
	hasLateReplies bool
	// The last calls to each server that have returned.
	recent []recentCalls
	// The number of steps. A handler that begins and ends in one step has run alone.
	steps int
}

// A message after its description.
type envelope struct {
	Call uint64
	// Empty in a reply.
	Method string
	Body   []byte
	// In a request: by how many milliseconds the network is to delay the reply.
	Lateness int
	// Whether this is no reply, but a notice that the handler has not returned.
	IsNotice bool
	// The snapshot in the request.
	Snapshot []byte
	// Where the sender's log ends, if HasLast.
	HasLast             bool
	LastIndex, LastTerm int
}

// An envelope with the line that describes it.
type letter struct {
	envelope
	description string
}

// A request with its reply, as the report shows it.
type exchange struct {
	request, reply string
	// The other server; -1 for a call of the service.
	peer       int
	isIncoming bool
	// The handler, or the caller and the peer's handler.
	place, handler string
	// By how much the network has delayed the reply.
	lateness time.Duration
	// Whether the reply refuses the vote or the entries.
	isRefused bool
}

func (net *network) begin(chance *rand.Rand, servers int) {
	// A reply may arrive after a restart.
	*net = network{
		lastCall:       chance.Uint64() >> 16,
		waiting:        map[uint64]chan *letter{},
		hasLateReplies: chance.IntN(3) == 0,
		recent:         make([]recentCalls, servers),
	}
}

func (n *node) layoutOf(method string) *callLayout {
	if known, ok := n.calls[method]; ok {
		return known
	}
	return &callLayout{}
}

// Sends a letter, which the network delays by this many milliseconds.
func (n *node) send(to int, message squall.Message, content *letter, lateness int) {
	message.Data = encode(append([]byte(content.description), '\n'), reflect.ValueOf(&content.envelope))
	message.Data = binary.LittleEndian.AppendUint32(message.Data, uint32(lateness))
	if n.hasTalked = true; to == n.me {
		time.AfterFunc(time.Millisecond,
			func() { n.deliver(squall.Receive{From: squall.ID(to + 1), Data: message.Data}) })
		return
	}
	message.To, message.After = squall.ID(to+1), n.out.Written()
	n.out.Send(message)
}

func (n *node) deliver(message squall.Receive) {
	description, rest, _ := bytes.Cut(message.Data[:len(message.Data)-4], []byte{'\n'})
	content := &letter{description: string(description)}
	decode(rest, reflect.ValueOf(&content.envelope))
	if content.Method == "" {
		select {
		case n.network.waiting[content.Call] <- content:
		default:
		}
	} else if n.isUp() {
		go n.handle(int(message.From)-1, content)
	}
}

// Carries out labrpc's Call.
func (n *node) call(to int, method string, args, reply any) bool {
	site, network, layout := shim.Here(3), &n.network, n.layoutOf(method)
	if shim.Guards.Holders == 0 {
		shim.Preempt(false)
	}
	n.look(nil, false)
	value := reflect.ValueOf(args)
	described, sent := describe(method, value), layout.read(value)
	network.lastCall++
	request := &letter{description: string(described.text)}
	request.envelope = envelope{
		Call:     network.lastCall,
		Method:   method,
		Body:     encode(nil, value),
		Snapshot: described.snapshot,
	}
	request.Lateness = n.drawLateness()
	if n.isDrill {
		// The course limits the number of requests, and the commands in them.
		n.story.count("sent", bytes.Count(request.Body, []byte(labgob.IntInInterface)), site.String())
	}
	if layout.Function == squall.RequestVote {
		if sent.term > n.elections.campaignedIn && n.memory.vote != n.me {
			n.story.add(event{
				kind:  voteEvent,
				term:  sent.term,
				text:  fmt.Sprint("asks for votes in term ", sent.term),
				place: site.String(),
			})
		}
		n.elections.campaignedIn = max(n.elections.campaignedIn, sent.term)
		request.HasLast = n.layout.showsLog() && sent.term == n.memory.term
		request.LastIndex, request.LastTerm = len(n.memory.log), n.memory.lastTerm()
	}
	n.send(to, squall.Message{Kind: layout.kind, Term: uint64(max(0, sent.term))}, request, 0)
	lateness := time.Duration(request.Lateness) * time.Millisecond
	network.open++
	answer := n.await(request.Call, lateness)
	network.open--
	told := &exchange{
		request: request.description,
		reply:   "no reply",
		peer:    to,
		place:   site.String(),
		handler: layout.handler,
	}
	network.recent[to].add(told, n.now)
	if n.hasTalked = true; answer == nil {
		return false
	}
	decode(answer.Body, reflect.ValueOf(reply))
	told.reply, told.lateness, n.story.cause = answer.description, lateness, told
	// The target may hold values of an earlier call.
	fresh := reflect.New(reflect.TypeOf(reply))
	decode(answer.Body, fresh)
	agrees := layout.Agrees.holds(fresh)
	told.isRefused = layout.Agrees.Path != nil && !agrees
	n.noteReply(to, layout, sent, agrees, &answer.envelope)
	return true
}

// Returns by how many milliseconds the next reply is late, as in the course's test of figure 8.
func (n *node) drawLateness() int {
	if !n.network.hasLateReplies || n.now >= n.calm || n.chance.IntN(3) == 0 {
		return 0
	}
	return 200 + n.chance.IntN(1+n.chance.IntN(2000))
}

// Returns after how long a call without a reply fails. In labrpc that takes long if the server is cut off,
// and no time if a message is lost. A caller can't tell these apart, but in a drill nothing is lost.
func (n *node) drawSilence() time.Duration {
	longest := longestSilence
	if !n.isDrill && n.chance.IntN(5) > 0 {
		longest = 2 * shortestSilence
	}
	return shortestSilence + time.Duration(n.chance.Int64N(int64(longest-shortestSilence)))
}

// Waits for the reply to a call; nil if none comes.
func (n *node) await(call uint64, lateness time.Duration) *letter {
	// The reply may come in the same step as a notice.
	letters := make(chan *letter, 2)
	n.network.waiting[call] = letters
	defer delete(n.network.waiting, call)

	timer := time.NewTimer(n.drawSilence() + lateness)
	defer timer.Stop()

	for isBlocked := false; ; isBlocked = true {
		select {
		case <-timer.C:
			return nil
		case answer := <-letters:
			if !answer.IsNotice {
				return answer
			}
		}

		timer.Reset(noticesMissed + lateness)
		if !isBlocked {
			n.network.blocked++
			defer func() { n.network.blocked-- }()
		}
	}
}

// Sends notices to a caller until the function that is returned is called.
func (n *node) noticeWhileHandling(caller int, request *letter) (stop func()) {
	notice := &letter{envelope{Call: request.Call, IsNotice: true}, request.Method + " has not returned yet"}

	var timer *time.Timer
	timer = time.AfterFunc(firstNotice, func() {
		n.send(caller, squall.Message{Kind: waitNotice.Number}, notice, 0)
		timer.Reset(betweenNotices)
	})
	return func() { timer.Stop() }
}

// The fields of figure 2 in a request; -1 for those that are not known.
type request struct {
	term, previous, previousTerm int
	entries                      []entry
}

func (layout *callLayout) read(args reflect.Value) request {
	return request{layout.Term.number(args), layout.Previous.number(args), layout.PreviousTerm.number(args),
		layout.Entries.read(nil, layout.Entries.Slice.in(args), 0)}
}

// A request that was handled.
type handled struct {
	request
	from   int
	layout *callLayout
	// What the sender's harness has added.
	envelope *envelope
	reply    reflect.Value
	agrees   bool
	// The receiver before and after; nil if other code has run in between.
	before, after *state
}

func (n *node) handle(from int, content *letter) {
	layout := n.layoutOf(content.Method)
	handler, args, reply := n.prepare(content.Method, content.Body)
	n.memory.learn(decodeSnapshot(content.Snapshot))
	told := &exchange{request: content.description, peer: from, isIncoming: true, place: layout.handler}
	rpc := handled{
		request:  layout.read(args),
		from:     from,
		layout:   layout,
		envelope: &content.envelope,
		reply:    reply,
	}
	before, step, isFree := n.memory.state, n.network.steps, shim.Guards.Holders == 0
	n.story.cause, n.grace = told, beforeFirstLock
	stopNotices := n.noticeWhileHandling(from, content)
	n.within(content.Method, func() { handler.Call([]reflect.Value{args, reply}) })
	stopNotices()
	n.story.cause, n.grace = told, noGrace
	n.look(nil, len(rpc.entries) > 0)
	told.reply, rpc.agrees = string(describe("reply", reply).text), layout.Agrees.holds(reply)
	if after := n.memory.state; isFree && step == n.network.steps && n.layout.Term != nil {
		rpc.before, rpc.after = &before, &after
	}
	message := squall.Message{Kind: layout.kind + 1, Term: uint64(max(n.term, n.memory.term))}
	switch layout.Function {
	case squall.RequestVote:
		if message.GrantsVote = n.judgeVote(&rpc); message.GrantsVote {
			message.Term = uint64(rpc.term)
		}
	case squall.AppendEntries, squall.Heartbeat, squall.InstallSnapshot:
		n.judgeEntries(&rpc)
	}
	answer := envelope{
		Call:      content.Call,
		Body:      encode(nil, reply),
		HasLast:   n.layout.showsLog(),
		LastIndex: len(n.memory.log),
		LastTerm:  n.memory.lastTerm(),
	}
	n.send(from, message, &letter{answer, told.reply}, content.Lateness)
}
