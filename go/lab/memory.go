package lab

import (
	"fmt"
	"reflect"
	"slices"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// The state of figure 2, as it was last seen in the solution's memory. What is not known is -1.
type state struct {
	term, vote, commit int
	leads              bool
	// The whole log from index 1 on. The compacted entries come from snapshots. It is never changed in place.
	log []entry
	// The last compacted index.
	base int
}

// Squall's disk mirrors the log in the solution's memory, saved or not, so that Squall can judge the rules of
// figure 3. What the solution fails to save shows at a restart.
type memory struct {
	state
	// The last state that was judged.
	judged state
	// The longest snapshot that this server has seen.
	snapshot []entry
	// The last index of the last snapshot that the service has taken over. The log may learn of it later.
	installed int
	outline   outline
	// Whether the solution has started, so that its memory can be read.
	isReadable bool
	// Whether the last change of the log is not yet mirrored and told.
	isHeldBack bool
}

// Enough of a log to notice nearly every change, without reading all of it.
type outline struct {
	address                 uintptr
	length, base, installed int
	last                    entry
}

func (seen *memory) begin(entries []squall.Entry) {
	seen.state = state{term: -1, vote: -1, commit: -1}
	for _, stored := range entries {
		mirrored := entry{term: int(stored.Term)}
		if stored.Kind == squall.Command {
			mirrored.command = commandNumber(stored.Data)
		}
		seen.log = append(seen.log, mirrored)
	}
}

func (seen *memory) learn(snapshot []entry) {
	if len(snapshot) >= len(seen.snapshot) {
		seen.snapshot = snapshot
	}
}

// Returns the term of the entry at this index; 0 at index 0, and -1 beyond the log.
func (s *state) termAt(index int) int {
	switch {
	case index <= 0:
		return 0
	case index > len(s.log):
		return -1
	}
	return s.log[index-1].term
}

func (s *state) lastTerm() int { return s.termAt(len(s.log)) }

func (s *state) describeLog() string { return describeEnd(len(s.log), s.lastTerm()) }

func describeEnd(index, term int) string {
	if index == 0 {
		return "is empty"
	}
	return fmt.Sprintf("ends at index %d of term %d", index, term)
}

// Reads the solution's memory, and judges what has changed. site is the code that has just run, if that is
// known. Only a thorough look notices an entry that was replaced in the middle of the log.
func (n *node) look(site *shim.Site, isThorough bool) {
	memory := &n.memory
	if n.glance(site, isThorough); memory.isReadable && !memory.judged.equals(&memory.state) {
		before := memory.judged
		memory.judged = memory.state
		n.judgeChanges(&before, &memory.state, site)
	}
}

// Reads the solution's memory, and mirrors and tells what has changed. It judges nothing, since the state may
// be half changed.
// Returns the state as it is in memory.
func (n *node) glance(site *shim.Site, isThorough bool) state {
	memory, stored := &n.memory, &n.storage
	if !memory.isReadable {
		return memory.state
	}

	before, outline := memory.state, memory.outline
	now := n.read(isThorough)
	if before.equals(&now) {
		return now
	}
	if stored.Index > 0 && now.termAt(stored.Index) != stored.IndexTerm {
		// The next save has this too.
		stored.Index, stored.IndexTerm = 0, 0
	}

	// Between the two steps of a compaction all entries seem to have other indexes. Nobody can see that while
	// the lock is held, so the checkers get the log only afterwards.
	memory.state = now
	wasHeldBack := memory.isHeldBack
	memory.isHeldBack = !isThorough && shim.Guards.Holders > 0 && memory.mayBeHalfCompacted(&before, outline)
	if memory.isHeldBack {
		memory.log, memory.base, memory.outline = before.log, before.base, outline
	}

	n.isStale = n.isStale || before.term != memory.term || before.leads != memory.leads
	n.tellChanges(&before, &memory.state, n.mirror(before.log, memory.log), site)
	if n.crashes && wasHeldBack && memory.base == stored.atSave.base &&
		slices.Equal(memory.log, stored.atSave.log) {
		n.story.addToLast("saves")
	}
	return now
}

// Whether only one of the two steps of a compaction shows: the base has moved, or the first entry has gone.
func (seen *memory) mayBeHalfCompacted(before *state, earlier outline) bool {
	switch base := before.base; {
	case seen.outline.installed != earlier.installed || len(before.log) <= base:
		return false
	case seen.base != base:
		return seen.outline.address == earlier.address && seen.outline.length == earlier.length
	default:
		return len(seen.log) <= base || seen.log[base] != before.log[base]
	}
}

func (s *state) equals(other *state) bool {
	isSameLog := len(s.log) == len(other.log) && (len(s.log) == 0 || &s.log[0] == &other.log[0])
	return isSameLog && s.term == other.term && s.vote == other.vote && s.commit == other.commit &&
		s.leads == other.leads && s.base == other.base
}

func (n *node) read(isThorough bool) state {
	layout, memory := n.layout, &n.memory
	now := state{
		term:   layout.Term.number(n.value),
		vote:   -1,
		commit: layout.Commit.number(n.value),
		leads:  layout.Leads.holds(n.value),
		log:    memory.log,
		base:   memory.base,
	}
	if vote, ok := leaf(layout.Vote.in(n.value)); ok && now.term != 0 && vote >= layout.FirstVote &&
		vote < layout.FirstVote+n.servers {
		now.vote = vote - layout.FirstVote
	}
	if !layout.showsLog() {
		return now
	}
	slice, base, position := layout.locateLog(n.value)
	if base < 0 {
		base = max(memory.base, len(n.storedSnapshot()))
	}
	seen := outline{base: base, installed: memory.installed}
	if slice.Kind() == reflect.Slice && slice.Len() > 0 {
		var last [1]entry
		seen.address, seen.length = slice.Pointer(), slice.Len()
		seen.last = layout.Log.read(last[:0], slice, slice.Len()-1)[0]
	}
	if seen == memory.outline && !isThorough {
		return now
	}
	compacted := memory.snapshot
	if base > len(compacted) {
		compacted = memory.log
	}
	if base > len(compacted) {
		// Its snapshot has yet to show.
		return now
	}
	log := layout.Log.read(append(make([]entry, 0, base+seen.length), compacted[:base]...), slice, position)
	if last := memory.installed; last > base && (last > len(log) || log[last-1] != memory.snapshot[last-1]) {
		log = memory.snapshot[:last:last]
	}
	if memory.outline, now.base = seen, base; !slices.Equal(log, memory.log) {
		now.log = log
	}
	return now
}

// Writes the difference between two logs to Squall's disk. Returns the number of entries that they share.
func (n *node) mirror(old, log []entry) (shared int) {
	for shared < min(len(old), len(log)) && old[shared] == log[shared] {
		shared++
	}
	if shared < len(old) {
		n.out.TruncateFrom(uint64(shared + 1))
	}
	if shared < len(log) {
		n.out.Append(uint64(shared+1), forSquall(log[shared:]))
	}
	return shared
}
