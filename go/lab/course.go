package lab

// This file is the harness while Squall plays one of the course's tests. crates/guests/src/lab/course has
// the tester, which gives each server orders and judges only what the course would see. So the harness
// neither reads the solution's memory here, nor describes its calls, which leaves the time for more runs. It
// calls the solution, passes on what comes on applyCh, and behaves like labrpc.

import (
	"encoding/binary"
	"reflect"
	"slices"
	"time"

	"example.org/squall/go"
)

// An order of the tester is one of these bytes, followed by a number of eight bytes.
const (
	// Call Start with the number.
	orderStart = iota
	orderGetState
	// The number is the [reliability] of the network from here on.
	orderNetwork
)

// How the course's network treats calls.
type reliability int

const (
	reliable reliability = iota
	// It delays each request a little, and loses one in ten of the requests and of the replies.
	lossy
	// It also holds most replies back.
	reordering
)

// Makes the solution's Raft, and the service that reads its applyCh.
//
// Its goroutines get no preemptions. Computing takes no time here, so even the shortest pause would let other
// goroutines get through any amount of work, and open races that a real machine hardly reaches.
func (n *node) startForTester() {
	go n.serveTester()
	n.make(n.me, n.servers, n.callLikeLabrpc)
}

// Carries out an order. Its answer is a remark, so the request itself is always refused.
func (n *node) obey(order squall.Propose) {
	n.out.Refuse(order.Request, 0)
	number := int(binary.LittleEndian.Uint64(order.Command[1:]))

	switch kind := order.Command[0]; {
	case kind == orderNetwork:
		n.network.reliability = reliability(number)
	case !n.isUp():
		n.tellTester("answered", false, 0)
	case kind == orderStart:
		go func() {
			index, _, leads := n.callStart(number)
			n.tellTester("answered", leads, index)
		}()
	case kind == orderGetState:
		go func() {
			term, leads := n.raft.GetState()
			n.tellTester("answered", leads, term)
		}()
	}
}

// Tells the tester whether something holds, and a number.
func (n *node) tellTester(what string, holds bool, number int) {
	told := event{kind: eventKind("count " + what), first: max(0, number)}
	if holds {
		told.last = 1
	}
	n.story.counts = append(n.story.counts, told)
}

// Reads applyCh for the tester, and takes snapshots as its service does.
func (n *node) serveTester() {
	// The tester ends the run at a gap, so a larger one need not be filled.
	const largestGap = 1000

	entries := n.storedSnapshot()
	if n.service.interval > 0 {
		n.tellTester("installed", true, len(entries))
	}

	for {
		message := n.receive()
		if message.isCommand {
			n.story.counts = append(n.story.counts,
				event{kind: "count applied", first: max(0, message.index), last: message.command})
		}

		switch {
		case n.service.interval == 0:
		case message.isSnapshot && n.mayInstall(message):
			snapshot := decodeSnapshot(message.snapshot)
			if snapshot == nil && n.allowsRepeats {
				continue
			}
			entries = snapshot
			n.tellTester("installed", snapshot != nil && len(snapshot) == message.index, len(snapshot))
		case message.isCommand && message.index > 0 && message.index < len(entries)+largestGap:
			entries = append(entries, make([]entry, max(0, message.index-len(entries)))...)
			entries[message.index-1] = entry{term: 1, command: message.command}
			if (message.index+1)%n.service.interval == 0 && n.hasSnapshot() {
				n.callSnapshot(message.index, encodeSnapshot(slices.Clip(entries[:message.index])))
			}
		}
	}
}

// Carries out a Call on the course's network. Returns whether a reply came.
func (n *node) callLikeLabrpc(to int, method string, args, reply any) bool {
	n.network.lastCall++
	body := encode(make([]byte, 0, usualBodyBytes), reflect.ValueOf(args))
	request := &letter{envelope: envelope{Call: n.network.lastCall, Method: method, Body: body}}
	if !n.survivesLabrpc(false) {
		return false
	}
	n.send(to, squall.Message{Kind: n.layoutOf(method).kind}, request, 0)

	answer := n.await(request.Call, 0)
	if answer == nil || !n.survivesLabrpc(true) {
		return false
	}
	decode(answer.Body, reflect.ValueOf(reply))
	return true
}

// Runs the solution's handler for a request, and sends its reply.
func (n *node) handleLikeLabrpc(from int, request *letter) {
	handler, args, reply := n.prepare(request.Method, request.Body)
	stopNotices := n.noticeWhileHandling(from, request)
	handler.Call([]reflect.Value{args, reply})
	stopNotices()

	answer := envelope{Call: request.Call, Body: encode(make([]byte, 0, usualBodyBytes), reply)}
	n.send(from, squall.Message{Kind: n.layoutOf(request.Method).kind + 1}, &letter{envelope: answer}, 0)
}

// Lets a request or a reply take its chances on the course's network. Returns whether it arrives.
func (n *node) survivesLabrpc(isReply bool) bool {
	const longestDelayMillis, lossOdds = 27, 10

	network := n.network.reliability
	if network == reliable {
		return true
	}
	if !isReply {
		time.Sleep(time.Duration(n.chance.IntN(longestDelayMillis)) * time.Millisecond)
	}
	if n.chance.IntN(lossOdds) == 0 {
		return false
	}
	if isReply && network == reordering {
		time.Sleep(time.Duration(n.drawReordering()) * time.Millisecond)
	}
	return true
}
