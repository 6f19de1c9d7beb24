package lab

import (
	"cmp"
	"fmt"
	"strings"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// What a server has done in the current step, in the student's terms. Each event becomes a remark for the
// report:
//
//	kind <TAB> term <TAB> first index <TAB> last index <TAB> rule <TAB> what it did
//	details, one a line
type story struct {
	events, counts []event
	// The request or reply that the server is working on.
	cause *exchange
	// Whether a rule is broken, so that later events explain nothing.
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

type event struct {
	kind eventKind
	term int
	// The indexes that it is about; 0 for none.
	first, last int
	// The rule of the paper that it departs from.
	rule, text, place string
	notes             []string
	cause             *exchange
}

func (told *event) isOnApplyCh() bool { return told.kind == applyEvent || told.kind == installEvent }

// Adds an event. What one request or reply causes is one event, but for departures and what comes on applyCh.
func (s *story) add(next event) {
	if s.isOver {
		return
	}
	if !next.isOnApplyCh() {
		next.cause = s.cause
	}
	if count := len(s.events); count > 0 && next.cause != nil && next.rule == "" {
		if last := &s.events[count-1]; last.cause == next.cause && last.rule == "" {
			last.text, last.term = last.text+"; "+next.text, next.term
			if next.kind == voteEvent || next.kind == leaderEvent || last.kind == termEvent {
				last.kind = next.kind
			}
			if last.first == 0 || next.first > 0 && next.first < last.first {
				last.first = next.first
			}
			if last.last = max(last.last, next.last); next.place != "" {
				last.place = next.place
			}
			return
		}
	}

	s.events = append(s.events, next)
}

// Adds a number that Squall compares with a limit of the course. It is no part of a story.
func (s *story) count(what string, number int, place string) {
	s.counts = append(s.counts, event{kind: eventKind("count " + what), first: number, place: place})
}

// Adds something that is worth telling only together with a change in the same step.
func (s *story) addToLast(text string) {
	if count := len(s.events); count > 0 && s.events[count-1].rule == "" &&
		!s.events[count-1].isOnApplyCh() &&
		!strings.HasSuffix(s.events[count-1].text, text) {
		s.events[count-1].text += "; " + text
	}
}

// Adds a line to the details of the last event.
func (s *story) note(text string) {
	if !s.isOver {
		last := &s.events[len(s.events)-1]
		last.notes = append(last.notes, text)
	}
}

func (s *story) publish(out *squall.Effects) {
	for _, told := range append(s.events, s.counts...) {
		out.Remark(told.remark())
	}
	s.events, s.counts, s.cause = s.events[:0], s.counts[:0], nil
}

func (told *event) remark() string {
	lines := []string{fmt.Sprintf("%s\t%d\t%d\t%d\t%s\t%s",
		told.kind, max(0, told.term), told.first, told.last, told.rule, told.text)}

	place := told.place
	if cause := told.cause; cause != nil {
		lines, place = append(lines, cause.lines()...), cmp.Or(place, cause.place)
	}
	if place != "" {
		lines = append(lines, "in "+place)
	}
	return strings.Join(append(lines, told.notes...), "\n")
}

func (rpc *exchange) lines() []string {
	switch {
	case rpc.peer < 0:
		return []string{rpc.request}
	case !rpc.isIncoming && rpc.lateness > 0:
		late := fmt.Sprintf("from %s, %.3fs late: ", server(rpc.peer), rpc.lateness.Seconds())
		return []string{"to " + server(rpc.peer) + ": " + rpc.request, late + rpc.reply}
	case !rpc.isIncoming:
		return []string{"to " + server(rpc.peer) + ": " + rpc.request,
			"from " + server(rpc.peer) + ": " + rpc.reply}
	case rpc.reply == "":
		return []string{"from " + server(rpc.peer) + ": " + rpc.request}
	}
	return []string{"from " + server(rpc.peer) + ": " + rpc.request,
		"to " + server(rpc.peer) + ": " + rpc.reply}
}

// Tells the changes of a state whose logs share their first entries.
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

	// A vote for itself may be left from an earlier term.
	if cause := n.story.cause; now.term != before.term && now.vote == n.me &&
		(cause == nil || !cause.isIncoming) {
		tell(voteEvent, 0, 0, "starts an election in term %d", now.term)
	} else if now.term != before.term {
		tell(termEvent, 0, 0, "moves to term %d", now.term)
	}
	if now.base > before.base {
		tell(logEvent, min(before.base, shared)+1, now.base, "compacts its log up to index %d", now.base)
	}

	// The entries after a snapshot may stay although those that it covers have changed.
	first := max(shared, now.base) + 1
	for first <= min(len(before.log), len(now.log)) && before.log[first-1] == now.log[first-1] {
		first++
	}
	if first <= len(before.log) {
		tell(logEvent, first, len(before.log), "deletes %s", describeRange(first, len(before.log)))
	}
	if first == len(now.log) {
		tell(logEvent, first, first, "appends entry %d of term %d, with %s",
			first, now.lastTerm(), describeCommand(now.log[first-1].command))
	} else if first < len(now.log) {
		tell(logEvent, first, len(now.log), "appends %s, the last of term %d",
			describeRange(first, len(now.log)), now.lastTerm())
	}
	if now.commit > before.commit {
		tell(commitEvent, before.commit+1, now.commit, "commits up to index %d", now.commit)
	}
}

// The name of a server, by its number in the lab.
func server(number int) string { return fmt.Sprint("S", number) }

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
