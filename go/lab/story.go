package lab

// This file collects what a server does in one step, in the words of a report. At the end of the step each
// event goes to Squall as a remark. crates/guests/src/lab/event.rs reads these remarks.

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// What a server has done in the current step, in the student's terms. Each event becomes a remark for the
// report:
//
//	kind <TAB> term <TAB> first index <TAB> last index <TAB> rule <TAB> what it did
//	details for people, one a line
//	<TAB> name <TAB> value, for each [fact]
type story struct {
	events []event
	// What only Squall reads: counts, and doubts about fields.
	counts []event
	// The request or reply that the server is working on.
	cause *exchange
	// Whether further events would explain nothing: a rule is broken, or the run gets no report.
	isOver bool
}

// What an event is about, by its name in a remark. Each departure and each count is a kind, too.
type eventKind string

const (
	voteEvent       eventKind = "vote"
	leaderEvent     eventKind = "leader"
	termEvent       eventKind = "term"
	logEvent        eventKind = "log"
	commitEvent     eventKind = "commit"
	applyEvent      eventKind = "apply"
	installEvent    eventKind = "install"
	restartEvent    eventKind = "restart"
	stateEvent      eventKind = "state"
	callEvent       eventKind = "call"
	goroutinesEvent eventKind = "goroutines"
)

// Something about an event that Squall decides by. Its sentences are only for people.
type fact struct{ name, value string }

var (
	startsElection = fact{name: "starts election"}
	inHandler      = fact{name: "in handler"}
	wasRefused     = fact{name: "refused"}
)

func grantsVote(candidate int) fact {
	return fact{"grants vote", strconv.Itoa(int(squallID(candidate)))}
}
func happenedIn(place string) fact  { return fact{"place", place} }
func sentIn(place string) fact      { return fact{"sent in", place} }
func lockedIn(place string) fact    { return fact{"locked in", place} }
func blockedSend(place string) fact { return fact{"blocked send", place} }
func lostBySave(place string) fact  { return fact{"lost by save", place} }

// The place is empty if it is not known.
func lostByStart(place string) fact { return fact{"lost by start", place} }

// One thing that a server has done.
type event struct {
	kind eventKind
	term int
	// The indexes that it is about; 0 for none.
	first, last int
	// The rule of the paper that it departs from; empty if it is no departure.
	rule string
	// What the server did, and where in the solution.
	text, place string
	// Further lines of detail.
	notes []string
	facts []fact
	// The request or reply that led to it; nil if there is none.
	cause *exchange
	// Whether the server deletes entries of its log. In a remark " deleting" then follows the kind.
	deletes bool
}

func (told *event) isDeparture() bool { return told.rule != "" }

func (told *event) isOnApplyCh() bool { return told.kind == applyEvent || told.kind == installEvent }

// Adds an event. All that one request or reply causes becomes a single event. Only departures and messages on
// applyCh stay events of their own.
func (s *story) add(next event) {
	if s.isOver {
		return
	}
	if !next.isOnApplyCh() {
		next.cause = s.cause
	}

	last := s.lastEvent()
	hasSameCause := last != nil && next.cause != nil && last.cause == next.cause
	if hasSameCause && !last.isDeparture() && !next.isDeparture() {
		last.absorb(&next)
		return
	}
	s.events = append(s.events, next)
}

// Returns the last event of this step; nil if there is none.
func (s *story) lastEvent() *event {
	if len(s.events) == 0 {
		return nil
	}
	return &s.events[len(s.events)-1]
}

// Extends an event by the next one with the same cause.
//
// The text becomes, say, "moves to term 3; grants its vote to S1 in term 3".
func (told *event) absorb(next *event) {
	told.text += "; " + next.text
	told.term = next.term
	if next.place != "" {
		told.place = next.place
	}

	// The more telling kind wins. A vote or a leadership matters most, and a mere change of term least.
	if next.kind == voteEvent || next.kind == leaderEvent || told.kind == termEvent {
		told.kind = next.kind
	}

	// The range of indexes grows to cover both events.
	if told.first == 0 || (next.first > 0 && next.first < told.first) {
		told.first = next.first
	}
	told.last = max(told.last, next.last)
}

// Adds a number that Squall compares with a limit of the course. It is no part of a story.
func (s *story) count(what string, number int, place string) {
	s.counts = append(s.counts, event{kind: eventKind("count " + what), first: number, place: place})
}

// Appends words such as "saves" to the last event, unless it already ends with them. They are dropped if this
// step has no event yet, or if the last one is a departure from the paper or a message on applyCh.
func (s *story) addToLast(text string) {
	last := s.lastEvent()
	if last == nil || last.isDeparture() || last.isOnApplyCh() {
		return
	}

	if !strings.HasSuffix(last.text, text) {
		last.text += "; " + text
	}
}

// Adds a line to the details of the event that was just added.
func (s *story) note(text string) {
	if !s.isOver {
		last := s.lastEvent()
		last.notes = append(last.notes, text)
	}
}

// Adds a fact to the event that was just added.
func (s *story) mark(what fact) {
	if !s.isOver {
		last := s.lastEvent()
		last.facts = append(last.facts, what)
	}
}

// Hands the events and counts of this step to Squall, and begins the next step with none.
func (s *story) publish(out *squall.Effects) {
	for _, told := range append(s.events, s.counts...) {
		out.Remark(told.remark())
	}

	s.events = s.events[:0]
	s.counts = s.counts[:0]
	s.cause = nil
}

// Returns the event in the form that [story] describes. Its details are its RPC, its place and its notes.
func (told *event) remark() string {
	const usualBytes = 512

	// A run has thousands of remarks, and fmt is slow.
	text := append(make([]byte, 0, usualBytes), told.kind...)
	if told.deletes {
		text = append(text, " deleting"...)
	}
	for _, number := range [...]int{max(0, told.term), told.first, told.last} {
		text = strconv.AppendInt(append(text, '\t'), int64(number), 10)
	}
	add := func(before string, parts ...string) {
		for _, part := range parts {
			text = append(append(text, before...), part...)
		}
	}
	add("\t", told.rule, told.text)

	// An event without a place of its own gets that of its RPC. But a caller may have passed its reply on, so
	// the event is not said to be in the caller.
	place, preposition, asFact := told.place, "\nin ", happenedIn
	if cause := told.cause; cause != nil {
		add("\n", cause.lines()...)
		if place == "" && !cause.isIncoming && cause.peer >= 0 {
			preposition, asFact = "\nsent in ", sentIn
		}
		place = cmp.Or(place, cause.place)
	}
	if place != "" {
		add(preposition, place)
	}
	add("\n", told.notes...)

	addFact := func(known fact) {
		add("\n\t", known.name)
		add("\t", known.value)
	}
	for _, known := range told.facts {
		addFact(known)
	}
	if place != "" {
		addFact(asFact(place))
	}
	if told.cause != nil && told.cause.isIncoming {
		addFact(inHandler)
	}
	return string(text)
}

// Returns a line for the request and, if there is one yet, a line for the reply.
func (rpc *exchange) lines() []string {
	to := func(text string) string { return "to " + server(rpc.peer) + ": " + text }
	from := func(text string) string { return "from " + server(rpc.peer) + ": " + text }

	switch {
	case rpc.peer < 0:
		// The service has called, and no server.
		return []string{rpc.request}
	case rpc.isIncoming && rpc.reply == "":
		return []string{from(rpc.request)}
	case rpc.isIncoming:
		return []string{from(rpc.request), to(rpc.reply)}
	case rpc.lateness > 0:
		late := fmt.Sprintf("from %s, %.3fs late: ", server(rpc.peer), rpc.lateness.Seconds())
		return []string{to(rpc.request), late + rpc.reply}
	default:
		return []string{to(rpc.request), from(rpc.reply)}
	}
}

// Adds an event for each change of term, log and commit index between two states. shared is the number of
// entries at the beginning that both logs have in common.
func (n *node) tellChanges(before, now *state, shared int, site *shim.Site) {
	tell := func(kind eventKind, first, last int, format string, args ...any) {
		n.story.add(event{
			kind:  kind,
			term:  now.term,
			first: first,
			last:  last,
			text:  fmt.Sprintf(format, args...),
			place: site.String(),
		})
	}

	if now.term != before.term {
		// In a handler, a vote for itself is left over from an earlier term.
		isInHandler := n.story.cause != nil && n.story.cause.isIncoming
		if now.vote == n.me && !isInHandler {
			tell(voteEvent, 0, 0, "starts an election in term %d", now.term)
			n.story.mark(startsElection)
		} else {
			tell(termEvent, 0, 0, "moves to term %d", now.term)
		}
	}

	// A snapshot may also change entries that were compacted before.
	if now.base > before.base {
		tell(logEvent, min(before.base, shared)+1, now.base, "compacts its log up to index %d", now.base)
	}

	// From their first difference on, the old entries are deleted and the new ones appended. The entries
	// after a snapshot may stay although those that it covers have changed, so the search begins after the
	// base.
	first := firstDifference(before.log, now.log, max(shared, now.base)+1)
	if first <= len(before.log) {
		tell(logEvent, first, len(before.log), "deletes %s", describeRange(first, len(before.log)))
		if !n.story.isOver {
			n.story.lastEvent().deletes = true
		}
	}
	if first == len(now.log) {
		tell(logEvent, first, first, "appends entry %d of term %d, with %s",
			first, now.lastTerm(), describeCommand(now.log[first-1].command))
	} else if first < len(now.log) {
		tell(logEvent, first, len(now.log), "appends %s, the last of term %d",
			describeRange(first, len(now.log)), now.lastTerm())
	}

	if now.commit > before.commit {
		// A change without a lock shows only later, when some other code may be running.
		site = n.commitSetter.siteOf(now.commit, site)
		tell(commitEvent, before.commit+1, now.commit, "commits up to index %d", now.commit)
	}
}

// Returns the first index, from this one on, at which two logs differ or one of them has ended.
func firstDifference(one, other []entry, index int) int {
	for index <= min(len(one), len(other)) && one[index-1] == other[index-1] {
		index++
	}
	return index
}

// The name of a server, by its number in the lab.
func server(number int) string { return "S" + strconv.Itoa(number) }

func describeVote(vote int) string {
	if vote < 0 {
		return "no vote"
	}
	return "a vote for " + server(vote)
}

func describeRange(first, last int) string {
	if first >= last {
		return fmt.Sprint("entry ", last)
	}
	return fmt.Sprintf("entries %d to %d", first, last)
}
