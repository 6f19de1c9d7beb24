package lab

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"time"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// Calls over Squall's network. Squall loses and delays messages. As in the course, a call without a reply returns false after a while, and
// replies may come seconds late.
type network struct {
	lastCall uint64
	// The calls that wait for their replies.
	waiting map[uint64]chan *letter
	// The number of calls that have not returned.
	open           int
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
}

func (it *network) begin(chance *rand.Rand, servers int) {
	// A reply may arrive after a restart.
	*it = network{lastCall: chance.Uint64() >> 16, waiting: map[uint64]chan *letter{}, hasLateReplies: chance.IntN(3) == 0,
		recent: make([]recentCalls, servers)}
}

func (n *node) layoutOf(method string) *callLayout {
	if known, ok := n.calls[method]; ok {
		return known
	}
	return &callLayout{}
}

func (n *node) send(to int, message squall.Message, content *letter) {
	message.Data = encode(append([]byte(content.description), '\n'), reflect.ValueOf(&content.envelope))
	if n.hasTalked = true; to == n.me {
		time.AfterFunc(time.Millisecond, func() { n.deliver(squall.Receive{From: squall.ID(to + 1), Data: message.Data}) })
		return
	}
	message.To, message.After = squall.ID(to+1), n.out.Written()
	n.out.Send(message)
}

func (n *node) deliver(message squall.Receive) {
	description, rest, _ := bytes.Cut(message.Data, []byte{'\n'})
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
	site, it, layout := shim.Here(3), &n.network, n.layoutOf(method)
	if shim.Guards.Holders == 0 {
		shim.Preempt(false)
	}
	n.look(nil, false)
	value := reflect.ValueOf(args)
	described, sent := describe(method, value), layout.read(value)
	it.lastCall++
	request := &letter{envelope{Call: it.lastCall, Method: method, Body: encode(nil, value), Snapshot: described.snapshot},
		string(described.text)}
	if layout.function == squall.RequestVote {
		if sent.term > n.elections.campaignedIn && n.memory.vote != n.me {
			n.story.add(event{kind: "vote", term: sent.term, text: fmt.Sprint("asks for votes in term ", sent.term), place: site.String()})
		}
		n.elections.campaignedIn = max(n.elections.campaignedIn, sent.term)
		request.HasLast = n.layout.showsLog() && sent.term == n.memory.term
		request.LastIndex, request.LastTerm = len(n.memory.log), n.memory.lastTerm()
	}
	n.send(to, squall.Message{Kind: layout.kind, Term: uint64(max(0, sent.term))}, request)
	it.open++
	answer := n.await(request.Call)
	it.open--
	told := &exchange{request: request.description, reply: "no reply", peer: to, place: site.String(), handler: layout.handler}
	it.recent[to].add(told, n.now)
	if n.hasTalked = true; answer == nil {
		return false
	}
	decode(answer.Body, reflect.ValueOf(reply))
	told.reply, n.story.cause = answer.description, told
	// The target may hold values of an earlier call.
	fresh := reflect.New(reflect.TypeOf(reply))
	decode(answer.Body, fresh)
	n.noteReply(to, layout, sent, layout.agrees.holds(fresh), &answer.envelope)
	return true
}

// Waits for the reply to a call; nil if none comes.
func (n *node) await(call uint64) (answer *letter) {
	it, milliseconds := &n.network, 100+n.chance.IntN(100)
	if n.now >= n.calm {
		milliseconds = 2000
	} else if n.chance.IntN(5) == 0 {
		milliseconds += n.chance.IntN(2000)
	}
	done, timer := make(chan *letter, 1), time.NewTimer(time.Duration(milliseconds)*time.Millisecond)
	it.waiting[call] = done
	select {
	case answer = <-done:
	case <-timer.C:
	}
	timer.Stop()
	delete(it.waiting, call)
	if answer != nil && it.hasLateReplies && n.now < n.calm && n.chance.IntN(3) < 2 {
		// As in the course's test of figure 8.
		time.Sleep(time.Duration(200+n.chance.IntN(1+n.chance.IntN(2000))) * time.Millisecond)
	}
	return answer
}

// The fields of figure 2 in a request; -1 for those that are not known.
type request struct {
	term, previous, previousTerm int
	entries                      []entry
}

func (layout *callLayout) read(args reflect.Value) request {
	return request{layout.term.number(args), layout.previous.number(args), layout.previousTerm.number(args),
		layout.entries.read(nil, layout.entries.slice.in(args), 0)}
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
	it := handled{request: layout.read(args), from: from, layout: layout, envelope: &content.envelope, reply: reply}
	before, step, isFree := n.memory.state, n.network.steps, shim.Guards.Holders == 0
	n.story.cause, n.grace = told, beforeFirstLock
	n.within(content.Method, func() { handler.Call([]reflect.Value{args, reply}) })
	n.story.cause, n.grace = told, noGrace
	n.look(nil, len(it.entries) > 0)
	told.reply, it.agrees = string(describe("reply", reply).text), layout.agrees.holds(reply)
	if after := n.memory.state; isFree && step == n.network.steps && n.layout.term != nil {
		it.before, it.after = &before, &after
	}
	message := squall.Message{Kind: layout.kind + 1, Term: uint64(max(n.term, n.memory.term))}
	switch layout.function {
	case squall.RequestVote:
		if message.GrantsVote = n.judgeVote(&it); message.GrantsVote {
			message.Term = uint64(it.term)
		}
	case squall.AppendEntries, squall.Heartbeat, squall.InstallSnapshot:
		n.judgeEntries(&it)
	}
	answer := envelope{Call: content.Call, Body: encode(nil, reply), HasLast: n.layout.showsLog(), LastIndex: len(n.memory.log),
		LastTerm: n.memory.lastTerm()}
	n.send(from, message, &letter{answer, told.reply})
}
