package lab

// This file reads term, vote, log and commit index from the solution's own fields, at the paths that the
// survey has found. The harness looks whenever the solution releases its lock, saves, calls or applies.
// Each change is written to Squall's disk, told in the server's story, and judged.
//
// That is the hot path of a run. So a quick look compares only an [outline] of the log, and reads the
// entries only if the outline has changed.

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
	// The outline of the log when it was last read.
	outline outline
	// Whether the solution has started, so that its memory can be read.
	isReadable bool
	// Whether the last change of the log is not yet mirrored and told.
	isHeldBack bool
}

// Enough of a log to notice nearly every change, without reading all of it.
type outline struct {
	// The address, length and last element of the solution's slice.
	address uintptr
	length  int
	last    entry
	// The last compacted index, and the last index of the snapshot that the service has taken over.
	base, installed int
}

// How closely the harness looks at the log.
type scrutiny bool

const (
	// Read the entries only if the outline has changed.
	quickly scrutiny = false
	// Read all entries. Only this notices an entry that was replaced in the middle of the log.
	thoroughly scrutiny = true
)

// Starts from the log that Squall's disk has mirrored before a restart. All other state is not yet known.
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

// Keeps a snapshot if it is the longest yet. Its entries stand in for those that the solution has compacted.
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

// Says where a log ends, in words that follow "its log".
func describeEnd(index, term int) string {
	if index == 0 {
		return "is empty"
	}
	return fmt.Sprintf("ends at index %d of term %d", index, term)
}

// Reads the solution's memory, and judges what has changed since the last judgement. site is the code that
// has just run; nil if that is not known.
func (n *node) look(site *shim.Site, how scrutiny) {
	n.glance(site, how)

	memory := &n.memory
	if memory.isReadable && !memory.judged.equals(&memory.state) {
		before := memory.judged
		memory.judged = memory.state
		n.judgeChanges(&before, &memory.state, site)
	}
}

// Reads the solution's memory, writes changes of the log to Squall's disk, and adds events for the report. It
// judges nothing, since the state may be half changed.
//
// A log in the middle of a compaction is held back: n.memory keeps the old one. The result has the new log in
// any case.
func (n *node) glance(site *shim.Site, how scrutiny) state {
	memory, stored := &n.memory, &n.storage
	if !memory.isReadable {
		return memory.state
	}

	before, earlierOutline := memory.state, memory.outline
	now := n.read(how)
	if before.equals(&now) {
		return now
	}
	memory.state = now
	n.commitWitness.highest = max(n.commitWitness.highest, now.commit)

	// Once the last acknowledged entry is gone from memory, a restart need not bring it back. The next save
	// records that.
	if stored.Index > 0 && now.termAt(stored.Index) != stored.IndexTerm {
		stored.Index, stored.IndexTerm = 0, 0
	}

	// Between the two steps of a compaction all entries seem to have other indexes. Nobody can see that while
	// the lock is held, so the checkers get the log only afterwards.
	wasHeldBack := memory.isHeldBack
	memory.isHeldBack = how == quickly && shim.Guards.Holders > 0 &&
		memory.mayBeHalfCompacted(&before, earlierOutline)
	if memory.isHeldBack {
		memory.log = before.log
		memory.base = before.base
		memory.outline = earlierOutline
	}

	// GetState would give another answer now.
	if before.term != memory.term || before.leads != memory.leads {
		n.isStale = true
	}

	shared := n.mirror(before.log, memory.log)
	n.tellChanges(&before, &memory.state, shared, site)

	// A save of a log that was held back is told together with that log.
	if n.crashes && wasHeldBack && memory.hasSameLogAs(&stored.atSave) {
		n.story.addToLast("saves")
	}
	return now
}

func (s *state) hasSameLogAs(other *state) bool {
	return s.base == other.base && slices.Equal(s.log, other.log)
}

// Whether only one of the two steps of a compaction shows: the base has moved, or the first entry has gone.
//
// If Snapshot(5) has set lastIncludedIndex = 5 but not yet cut the slice, entry 1 seems to have index 6.
func (seen *memory) mayBeHalfCompacted(before *state, earlier outline) bool {
	// A snapshot that the service has taken over explains the change, and an empty log has nothing to cut.
	oldBase := before.base
	if seen.outline.installed != earlier.installed || len(before.log) <= oldBase {
		return false
	}

	// The base has moved. Is the slice still uncut?
	if seen.base != oldBase {
		return seen.outline.address == earlier.address && seen.outline.length == earlier.length
	}

	// The base has stayed. Has the entry after it gone?
	return len(seen.log) <= oldBase || seen.log[oldBase] != before.log[oldBase]
}

// Whether two states are the same. A log is never changed in place, so its address and length identify it.
func (s *state) equals(other *state) bool {
	isSameLog := len(s.log) == len(other.log) && (len(s.log) == 0 || &s.log[0] == &other.log[0])
	return isSameLog && s.term == other.term && s.vote == other.vote && s.commit == other.commit &&
		s.leads == other.leads && s.base == other.base
}

// Returns the state that the solution's fields have now. An unchanged log keeps its slice.
func (n *node) read(how scrutiny) state {
	layout, memory := n.layout, &n.memory
	now := state{
		term:   n.fields.term.number(),
		vote:   -1,
		commit: n.fields.commit.number(),
		leads:  layout.Leads.Path != nil && n.fields.leads.number() == layout.Leads.Value,
		log:    memory.log,
		base:   memory.base,
	}

	// Any number that is no server's means no vote. In term 0 the field may just have its zero value.
	vote, hasVote := n.fields.vote.leaf()
	candidate := vote - layout.FirstVote
	if hasVote && now.term != 0 && 0 <= candidate && candidate < n.servers {
		now.vote = candidate
	}

	if layout.showsLog() {
		n.readLog(&now, how)
	}
	return now
}

// Brings the log and the base of a state up to date, and notes the log's outline.
func (n *node) readLog(now *state, how scrutiny) {
	layout, memory := n.layout, &n.memory
	slice, base, position := layout.locateLog(&n.fields)
	if base < 0 {
		// The log does not tell where it begins, so the snapshot in the persister has to.
		base = max(memory.base, len(n.storedSnapshot()))

		// A snapshot that has just emptied the slice may be saved only under the next lock.
		if memory.outline.length > 0 {
			base = max(base, len(memory.snapshot))
		}
	}

	seen := outline{base: base, installed: memory.installed}
	if slice.Kind() == reflect.Slice && slice.Len() > 0 {
		var buffer [1]entry
		seen.address = slice.Pointer()
		seen.length = slice.Len()
		seen.last = layout.Log.read(buffer[:0], slice, slice.Len()-1)[0]
	}
	if seen == memory.outline && how == quickly {
		return
	}

	// The entries up to the base come from a snapshot, or else from the log as it was before.
	compacted := memory.snapshot
	if base > len(compacted) {
		compacted = memory.log
	}
	if base > len(compacted) {
		// The harness has not seen the compacted entries yet, so the state keeps its old log.
		return
	}
	log := append(make([]entry, 0, base+seen.length), compacted[:base]...)
	log = layout.Log.read(log, slice, position)

	// The service may take over a snapshot before the log does. That snapshot replaces a log that lacks its
	// last entry.
	installed := memory.installed
	if installed > base && (installed > len(log) || log[installed-1] != memory.snapshot[installed-1]) {
		log = memory.snapshot[:installed:installed]
	}

	memory.outline = seen
	now.base = base
	if !slices.Equal(log, memory.log) {
		now.log = log
	}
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
