package tcp

// This file makes a connection reliable. A segment is sent again once a later one has arrived (RFC 8985), or
// after a timeout. That timeout hardly backs off, so a connection recovers from a partition within a second.
// Real ones may take minutes, but no Raft is to blame for that.

import (
	"cmp"
	"slices"
	"time"
)

const (
	// What a sender waits for an acknowledgement, besides a round trip. The least is Linux's.
	leastWait = 200 * time.Millisecond
	mostWait  = time.Second
	// How long an acknowledgement waits for a segment to travel with.
	acknowledgementDelay = 150 * time.Millisecond
)

// After how long a connection gives up on a segment. These follow from the defaults of Linux, and from Go's
// nine probes that are 15 s apart.
func (s *segment) patience() time.Duration {
	switch s.purpose {
	case opens:
		return 131 * time.Second
	case probes:
		return 9 * keepAlivePeriod
	}
	return 925 * time.Second
}

// Both directions of a connection, as one end sees them.
type stream struct {
	lastSent uint64
	// In the order of their numbers.
	unacknowledged []*segment
	// The bytes of their payloads.
	buffered int
	// Since when the first of these has been the first.
	waitingSince time.Duration
	// The shortest that was seen; 0 if none was.
	roundTrip time.Duration

	received receipt
	// The segments beyond a gap, in the order of their numbers.
	early []*segment

	retransmission, acknowledgement alarm
}

// Returns the time since the node has started, which is never 0.
func clock() time.Duration { return time.Since(host.started) + 1 }

// Sends a segment until it is acknowledged.
func (conn *TCPConn) push(outgoing *segment) {
	conn.lastSent++
	outgoing.number = conn.lastSent
	conn.unacknowledged = append(conn.unacknowledged, outgoing)
	conn.buffered += len(outgoing.Payload)
	conn.sendOnce(outgoing)

	if len(conn.unacknowledged) == 1 {
		conn.awaitAcknowledgement()
	}
}

// Sends a segment, with a receipt for the other direction.
func (conn *TCPConn) sendOnce(outgoing *segment) {
	outgoing.from, outgoing.to = conn.ownEnd, conn.otherEnd
	outgoing.sent = clock()
	outgoing.attempts++
	outgoing.receipt = conn.received

	conn.acknowledgement.stop()
	transmit(conn.peer, outgoing)
}

func (conn *TCPConn) acknowledge() { conn.sendOnce(&segment{purpose: acknowledges}) }

func (conn *TCPConn) awaitAcknowledgement() {
	conn.waitingSince = clock()
	conn.retransmission.set(2*conn.roundTrip+leastWait, conn.retransmit)
}

// Repeats the oldest segment. Its receipt will tell which others are lost.
func (conn *TCPConn) retransmit() {
	oldest := conn.unacknowledged[0]
	waited := clock() - conn.waitingSince
	if waited >= oldest.patience() {
		conn.abandon(errTimedOut)
		return
	}

	conn.sendOnce(oldest)
	conn.retransmission.set(conn.roundTrip+min(waited, mostWait), conn.retransmit)
}

// Forgets the segments that have arrived, and repeats those that a later one has overtaken by far.
func (conn *TCPConn) readReceipt(theirs receipt) {
	hasAdvanced := false
	for len(conn.unacknowledged) > 0 && conn.unacknowledged[0].number <= theirs.upTo {
		conn.buffered -= len(conn.unacknowledged[0].Payload)
		conn.unacknowledged[0] = nil
		conn.unacknowledged = conn.unacknowledged[1:]
		hasAdvanced = true
	}

	if hasAdvanced {
		wake(conn.drained)
		measured := clock() - theirs.latest
		conn.roundTrip = min(cmp.Or(conn.roundTrip, measured), measured)
		conn.retransmission.stop()
		if len(conn.unacknowledged) > 0 {
			conn.awaitAcknowledgement()
		}
	}

	for _, missing := range conn.unacknowledged {
		if theirs.afterGap != 0 && missing.number >= theirs.afterGap {
			break
		}
		if missing.sent+conn.roundTrip < theirs.latest {
			conn.sendOnce(missing)
		}
	}
}

// Takes a numbered segment, and returns those that are now in order.
func (conn *TCPConn) order(arrived *segment) (ready []*segment) {
	byNumber := func(one, other *segment) int { return cmp.Compare(one.number, other.number) }
	place, isKnown := slices.BinarySearchFunc(conn.early, arrived, byNumber)
	if !isKnown && arrived.number > conn.received.upTo {
		conn.early = slices.Insert(conn.early, place, arrived)
	}

	for len(conn.early) > 0 && conn.early[0].number == conn.received.upTo+1 {
		ready = append(ready, conn.early[0])
		conn.early = conn.early[1:]
		conn.received.upTo++
	}

	conn.received.latest = max(conn.received.latest, arrived.sent)
	conn.received.afterGap = 0
	if len(conn.early) > 0 {
		conn.received.afterGap = conn.early[0].number
	}

	// After a loss the sender needs a receipt at once.
	switch {
	case len(conn.early) > 0 || arrived.attempts > 1:
		conn.acknowledge()
	case !conn.acknowledgement.isSet():
		conn.acknowledgement.set(acknowledgementDelay, conn.acknowledge)
	}
	return ready
}

// A timer that never rings once it is stopped, even if it was already due.
type alarm struct{ timer *time.Timer }

func (a *alarm) isSet() bool { return a.timer != nil }

func (a *alarm) set(after time.Duration, ring func()) {
	a.stop()

	var timer *time.Timer
	timer = time.AfterFunc(after, func() {
		if a.timer == timer {
			a.timer = nil
			ring()
		}
	})
	a.timer = timer
}

func (a *alarm) stop() {
	if a.timer != nil {
		a.timer.Stop()
		a.timer = nil
	}
}
