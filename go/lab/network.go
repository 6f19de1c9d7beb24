package lab

// This file carries the solution's RPCs over Squall's network. [node.call] is the caller's side: it sends a
// request, and blocks the solution's goroutine until a reply comes or the call fails. [node.handle] is the
// other side: it runs the solution's handler, has the outcome judged, and sends the reply.
//
// The bytes of a message are a line that describes it for the report, a newline, an encoded [envelope], and
// four bytes that ask Squall to delay the message by that number of milliseconds.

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

// The number of bytes at the end of a message that hold its delay.
const delayLength = 4

// Most of a solution's requests and replies fit into this many bytes.
const usualBodyBytes = 64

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
	// The number of the latest call.
	lastCall uint64
	// The calls that wait for their replies.
	waiting map[uint64]chan *letter
	// The number of calls that have not returned, and of those whose handlers are blocked.
	open, blocked int
	// Whether replies to this server may be delayed by seconds.
	hasLateReplies bool
	// What the tester has ordered, in one of the course's tests.
	reliability reliability
	// The last calls to each server that have returned.
	recent []recentCalls
	// The number of steps. A handler that begins and ends in one step has run alone.
	steps int
}

// A request, a reply or a notice, with what the sender's harness tells the receiver's.
type envelope struct {
	// The number of the call, which the reply repeats.
	Call uint64
	// Empty in a reply.
	Method string
	// The solution's encoded arguments or reply.
	Body []byte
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

// Sets up the network of a server that has just started. One server in three gets late replies.
func (net *network) begin(chance *rand.Rand, servers int) {
	*net = network{
		// A reply may arrive after a restart, so each life numbers its calls from another random start.
		lastCall:       chance.Uint64() >> 16,
		waiting:        map[uint64]chan *letter{},
		hasLateReplies: chance.IntN(3) == 0,
		recent:         make([]recentCalls, servers),
	}
}

// Returns where a method's request and reply have their fields. For an unknown method no field is known.
func (n *node) layoutOf(method string) *callLayout {
	if known, ok := n.calls[method]; ok {
		return known
	}
	return &callLayout{}
}

// Sends a letter, which the network delays by this many milliseconds.
func (n *node) send(to int, message squall.Message, content *letter, lateness int) {
	// With room for the envelope's small fields too, the bytes need not grow.
	const smallFieldBytes = 96
	data := make([]byte, 0, len(content.description)+len(content.Body)+len(content.Snapshot)+smallFieldBytes)
	data = append(append(data, content.description...), '\n')
	message.Data = encode(data, reflect.ValueOf(&content.envelope))
	message.Data = binary.LittleEndian.AppendUint32(message.Data, uint32(lateness))
	n.hasTalked = true

	// A call of a server to itself does not go over Squall's network, and is never lost.
	if to == n.me {
		time.AfterFunc(time.Millisecond, func() {
			n.deliver(squall.Receive{From: squallID(to), Data: message.Data})
		})
		return
	}

	// The message waits until everything that the server has written is durable.
	message.To = squallID(to)
	message.After = n.out.Written()
	n.out.Send(message)
}

// Hands a request to its handler, and a reply or a notice to the call that waits for it.
func (n *node) deliver(message squall.Receive) {
	withoutDelay := message.Data[:len(message.Data)-delayLength]
	description, encoded, _ := bytes.Cut(withoutDelay, []byte{'\n'})
	content := &letter{description: string(description)}
	decode(encoded, reflect.ValueOf(&content.envelope))

	if isRequest := content.Method != ""; isRequest {
		switch {
		case !n.isUp():
		case n.isCourse:
			go n.handleLikeLabrpc(labNumber(message.From), content)
		default:
			go n.handle(labNumber(message.From), content)
		}
		return
	}

	// A call that has already failed has no channel, and the letter is dropped.
	select {
	case n.network.waiting[content.Call] <- content:
	default:
	}
}

// Carries out labrpc's Call on the solution's goroutine. Returns whether a reply came.
func (n *node) call(to int, method string, args, reply any) bool {
	// This function, the closure in instance.make and ClientEnd.Call stand above the solution's code.
	const harnessFrames = 3
	site := shim.Here(harnessFrames)
	network, layout := &n.network, n.layoutOf(method)

	// Other goroutines may overtake a caller that holds no lock. Then read the server's state, so that the
	// report lists its changes before this request.
	if shim.Guards.Holders == 0 {
		shim.Preempt(false)
	}
	n.look(nil, quickly)

	arguments := reflect.ValueOf(args)
	sent := layout.read(arguments)
	request := n.newRequest(method, arguments)
	if n.isDrill {
		// The course limits the number of requests, and the commands in them.
		n.story.count("sent", bytes.Count(request.Body, []byte(labgob.IntInInterface)), site.String())
	}
	if layout.Function == squall.RequestVote {
		n.noteCampaign(sent.term, &site)

		// The voter's harness checks that the candidate's log is up to date, unless the request misleads it.
		isLogKnown := n.layout.showsLog() && sent.term == n.memory.term && n.elections.heardIn < sent.term
		request.HasLast = isLogKnown && n.judgeCandidate(layout, arguments, &site)
		request.LastIndex = len(n.memory.log)
		request.LastTerm = n.memory.lastTerm()
	}
	n.send(to, squall.Message{Kind: layout.kind, Term: uint64(max(0, sent.term))}, request, 0)

	lateness := time.Duration(request.Lateness) * time.Millisecond
	network.open++
	answer := n.await(request.Call, lateness)
	network.open--
	n.hasTalked = true

	// A report on a stuck cluster shows the last calls, also those that failed.
	told := &exchange{
		request: request.description,
		reply:   "no reply",
		peer:    to,
		place:   site.String(),
		handler: layout.handler,
	}
	network.recent[to].add(told, n.now)
	if answer == nil {
		return false
	}

	// The reply is the cause of whatever the caller does next.
	decode(answer.Body, reflect.ValueOf(reply))
	told.reply = answer.description
	told.lateness = lateness
	n.story.cause = told

	// The caller's reply may still hold values of an earlier call, so the harness reads a copy of its own.
	fresh := reflect.New(reflect.TypeOf(reply))
	decode(answer.Body, fresh)
	agrees := layout.Agrees.holds(fresh)
	told.isRefused = layout.Agrees.Path != nil && !agrees
	if layout.Function != squall.RequestVote {
		n.judgeMatchIndexes(sent.term)
	}
	n.noteReply(to, layout, sent, agrees, &answer.envelope)
	return true
}

// Returns the letter for a new call, and draws how late its reply will be.
func (n *node) newRequest(method string, args reflect.Value) *letter {
	described := describe(method, args)
	n.network.lastCall++

	request := &letter{description: string(described.text)}
	request.envelope = envelope{
		Call:     n.network.lastCall,
		Method:   method,
		Body:     encode(make([]byte, 0, usualBodyBytes), args),
		Snapshot: described.snapshot,
	}
	request.Lateness = n.drawLateness()
	return request
}

// Notes that the server asks for votes in a term.
func (n *node) noteCampaign(term int, site *shim.Site) {
	// If its memory shows a vote for itself, the story already tells of this election.
	if term > n.elections.campaignedIn && n.memory.vote != n.me {
		n.story.add(event{
			kind:  voteEvent,
			term:  term,
			text:  fmt.Sprint("asks for votes in term ", term),
			place: site.String(),
		})
	}
	if term > n.elections.campaignedIn {
		n.elections.campaignedIn = term
		n.elections.campaignedAt = n.now
	}
}

// Returns by how many milliseconds the next reply is late in a storm.
func (n *node) drawLateness() int {
	if !n.network.hasLateReplies || n.now >= n.calm {
		return 0
	}
	return n.drawReordering()
}

// Returns by how many milliseconds the course's test of figure 8 would hold a reply back. Two replies in
// three are late, and short delays are likelier than long ones.
func (n *node) drawReordering() int {
	const leastMillis, spreadMillis = 200, 2000

	if n.chance.IntN(3) == 0 {
		return 0
	}
	return leastMillis + n.chance.IntN(1+n.chance.IntN(spreadMillis))
}

// Returns after how long a call without a reply fails. In labrpc that takes long if the server is cut off,
// and no time if a message is lost. A caller can't tell these apart, but in a drill nothing is lost.
func (n *node) drawSilence() time.Duration {
	// In a storm, four calls in five fail soon, as if their message was lost.
	longest := longestSilence
	if !n.isDrill && !n.isCourse && n.chance.IntN(5) > 0 {
		longest = 2 * shortestSilence
	}
	return shortestSilence + time.Duration(n.chance.Int64N(int64(longest-shortestSilence)))
}

// Waits for the reply to a call; nil if none comes. Each notice that the handler is still running extends
// the wait. [describeWait] knows this function by its name.
func (n *node) await(call uint64, lateness time.Duration) *letter {
	// The channel has room for two, since the reply may come in the same step as a notice.
	letters := make(chan *letter, 2)
	n.network.waiting[call] = letters
	defer delete(n.network.waiting, call)

	timer := time.NewTimer(n.drawSilence() + lateness)
	defer timer.Stop()

	isBlocked := false
	for {
		select {
		case <-timer.C:
			return nil
		case answer := <-letters:
			if !answer.IsNotice {
				return answer
			}
		}

		// From the first notice until it returns, the call counts as blocked.
		timer.Reset(noticesMissed + lateness)
		if !isBlocked {
			isBlocked = true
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
	// The paper's term, prevLogIndex and prevLogTerm.
	term, previous, previousTerm int
	entries                      []entry
}

// Returns the index of the request's last entry, or the previous index if it has no entries.
func (sent *request) lastIndex() int { return sent.previous + len(sent.entries) }

// Reads the fields of figure 2 from the solution's arguments.
func (layout *callLayout) read(args reflect.Value) request {
	return request{
		term:         layout.Term.number(args),
		previous:     layout.Previous.number(args),
		previousTerm: layout.PreviousTerm.number(args),
		entries:      layout.Entries.read(nil, layout.Entries.Slice.in(args), 0),
	}
}

// A request that was handled.
type handled struct {
	request
	from   int
	layout *callLayout
	// What the sender's harness has added.
	envelope *envelope
	reply    reflect.Value
	// Whether the reply grants the vote or accepts the entries.
	agrees bool
	// The receiver before and after; both nil if other code may have run in between.
	before, after *state
}

// Whether the receiver's state before and after is known, and only the handler has changed it.
func (rpc *handled) ranAlone() bool { return rpc.after != nil }

// Runs the solution's handler for a request, judges what it has done, and sends its reply.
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

	before := n.memory.state
	firstStep := n.network.steps
	wasUnlocked := shim.Guards.Holders == 0

	// The handler is not preempted at its first lock, so that it mostly runs in one piece.
	n.story.cause = told
	n.grace = beforeFirstLock
	stopNotices := n.noticeWhileHandling(from, content)
	n.within(content.Method, func() { handler.Call([]reflect.Value{args, reply}) })
	stopNotices()
	n.grace = noGrace

	// If the handler has waited, other goroutines have set their own causes meanwhile. New entries may have
	// replaced old ones anywhere in the log, which only a thorough look finds.
	n.story.cause = told
	if len(rpc.entries) > 0 {
		n.look(nil, thoroughly)
	} else {
		n.look(nil, quickly)
	}
	told.reply = string(describe("reply", reply).text)
	rpc.agrees = layout.Agrees.holds(reply)

	// A change can be blamed on the handler only if it has waited neither for a lock nor for a later step.
	after := n.memory.state
	if wasUnlocked && firstStep == n.network.steps && n.layout.Term != nil {
		rpc.before, rpc.after = &before, &after
	}
	message := n.judgeAnswer(&rpc)

	answer := envelope{
		Call:      content.Call,
		Body:      encode(make([]byte, 0, usualBodyBytes), reply),
		HasLast:   n.layout.showsLog(),
		LastIndex: len(n.memory.log),
		LastTerm:  n.memory.lastTerm(),
	}
	n.send(from, message, &letter{answer, told.reply}, content.Lateness)
}

// Judges a handler's answer. Returns the message for it, with what Squall's checkers have to know.
func (n *node) judgeAnswer(rpc *handled) squall.Message {
	replyKind := rpc.layout.kind + 1
	message := squall.Message{Kind: replyKind, Term: uint64(max(n.term, n.memory.term))}

	switch rpc.layout.Function {
	case squall.RequestVote:
		if n.judgeVote(rpc) {
			message.GrantsVote = true
			message.Term = uint64(rpc.term)
		}
	case squall.AppendEntries, squall.Heartbeat, squall.InstallSnapshot:
		n.judgeEntries(rpc)
	}
	return message
}
