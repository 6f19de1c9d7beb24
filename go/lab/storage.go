package lab

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// What a server keeps across crashes, in one save: the persister's bytes, and the harness's notes of what the
// server has promised.
type saved struct {
	State, Snapshot []byte
	// The last vote that it gave to another server, or that made itself leader.
	VoteTerm, Vote int
	// The last term in which it has lost its vote while it ran. That is no fault of its saves.
	ErasedIn int
	// The last entry that it has acknowledged, unless a leader has replaced it.
	Index, IndexTerm int
	// Where it last saved a new snapshot.
	SnapshotPlace string
	// Where it last saved, and what it had in memory then.
	Place                                   string
	HadTerm, HadVote, HadIndex, HadLastTerm int
}

type storage struct {
	saved
	// Its state in memory when it last saved.
	atSave state
	buffer []byte
	// The persister's slice at that time. Each save brings a new one, also if it has the same bytes.
	persisted []byte
}

func isSameSlice(one, other []byte) bool {
	return len(one) == len(other) && (len(one) == 0 || &one[0] == &other[0])
}

func (store *storage) load(data []byte) {
	if len(data) > 0 {
		decode(data, reflect.ValueOf(&store.saved))
	}
}

const neverSaved = "it has never saved its state"

func (store *storage) describeSavedVote() string {
	if len(store.State) == 0 {
		return neverSaved
	}
	return fmt.Sprintf("what it last saved was term %d with %s",
		max(0, store.atSave.term), describeVote(store.atSave.vote))
}

func (store *storage) describeSavedLog() string {
	if len(store.State) == 0 {
		return neverSaved
	}
	return "the log that it last saved " + store.atSave.describeLog()
}

// The lab's saves take no time. It comes to the same if no later message leaves before the save is durable.
func (n *node) save() {
	if n.crashes {
		n.storage.buffer = encode(n.storage.buffer[:0], reflect.ValueOf(&n.storage.saved))
		n.out.Save(n.storage.buffer)
	}
}

// Returns the snapshot in the persister. Where the course's tester never reads it, a solution may wrap it in
// a struct of its own, or keep it with its state.
func (n *node) storedSnapshot() []entry {
	switch {
	case !n.mayWrapSnapshots:
		return decodeSnapshot(n.storage.Snapshot)
	case len(n.storage.Snapshot) == 0:
		return findSnapshot(n.storage.State)
	}
	return findSnapshot(n.storage.Snapshot)
}

// Called at the end of each method of the persister.
func (n *node) noticeSave() {
	store := &n.storage
	isNewSnapshot := !bytes.Equal(store.Snapshot, *n.savedSnapshot)
	if !isNewSnapshot && isSameSlice(store.persisted, *n.savedState) &&
		bytes.Equal(store.State, *n.savedState) {
		return
	}

	store.persisted = *n.savedState
	if store.State = bytes.Clone(*n.savedState); isNewSnapshot {
		store.Snapshot = bytes.Clone(*n.savedSnapshot)
		n.memory.learn(n.storedSnapshot())
	}

	site := shim.Here(4)
	if store.Place = site.String(); isNewSnapshot {
		store.SnapshotPlace = store.Place
	}
	if shim.Guards.Holders > 0 {
		site = shim.Guards.Taken
	}

	store.atSave = n.glance(&site, false)
	store.HadTerm, store.HadVote = store.atSave.term, store.atSave.vote
	store.HadIndex, store.HadLastTerm = len(store.atSave.log), store.atSave.lastTerm()
	if n.crashes && !n.memory.isHeldBack {
		n.story.addToLast("saves")
	}

	n.save()
}

// Notes that the server has lost its vote of this term while it runs.
func (n *node) noteErasedVote(term int) {
	n.storage.ErasedIn = term
	n.save()
}

// Notes a vote that others rely on.
func (n *node) promiseVote(term, vote int) {
	if store := &n.storage; term > store.VoteTerm || term == store.VoteTerm && vote != store.Vote {
		store.VoteTerm, store.Vote = term, vote
		n.save()
		n.out.HardState(uint64(term), squall.ID(vote+1))
	}
}

// Notes that a leader may count on the log up to this index.
func (n *node) promiseEntries(index int) {
	if store := &n.storage; index > store.Index && index <= len(n.memory.log) {
		store.Index, store.IndexTerm = index, n.memory.termAt(index)
		n.save()
	}
}

// Takes the first look at a solution that has started, and checks that it has kept its promises. stored is
// from before its Make.
func (n *node) recover(isRestart bool, stored *saved) {
	store, mirrored := &n.storage, n.memory.log
	n.memory.isReadable = true
	n.memory.state = n.read(true)
	now := &n.memory.state
	n.memory.judged = *now
	n.mirror(mirrored, now.log)
	if store.atSave = *now; !isRestart {
		return
	}
	n.story.add(event{
		kind: restartEvent,
		term: now.term,
		text: "restarts" + n.describeState(now.term, now.vote, len(now.log), now.lastTerm()),
	})
	if store.SnapshotPlace != "" && len(store.Snapshot) == 0 {
		n.story.note("its snapshot was replaced by an empty one in " + store.SnapshotPlace)
	}
	n.tellLastSave(stored)

	// The leader of that entry's term may still count on it.
	n.elections.confirmed, n.elections.confirmedIn = stored.Index, stored.IndexTerm
	if !bytes.Equal(store.State, stored.State) {
		n.story.note("while it started, it saved something else in " + store.Place)
	}
	if end := len(n.service.applied); n.layout.showsLog() && end > now.base {
		n.depart(snapshotAhead, nil,
			"restarts with a snapshot up to index %d, but its log is compacted only up to index %d",
			end, now.base)
		n.story.note("the snapshot was saved in " + store.SnapshotPlace)
	}
	n.judge(persistentState, n.forgotten())
}

// Adds to the event of a restart what the server had when it last saved, and whether it has less now.
func (n *node) tellLastSave(stored *saved) {
	if len(stored.State) == 0 {
		n.story.note("it had never saved its state")
		return
	}
	had := n.describeState(stored.HadTerm, stored.HadVote, stored.HadIndex, stored.HadLastTerm)
	n.story.note("its last save" + had + ": " + stored.Place)

	now := &n.memory.state
	lacksVote := now.term == stored.HadTerm && now.vote < 0 && stored.HadVote >= 0
	if now.term < stored.HadTerm || lacksVote || len(now.log) < stored.HadIndex {
		n.story.note("it had more then than now: that save left something out, or Make has not restored it")
	}
}

// Returns what is known of a state, as in " (term 2, no vote)".
func (n *node) describeState(term, vote, lastIndex, lastTerm int) string {
	var parts []string
	if n.layout.Term != nil && term >= 0 {
		parts = append(parts, fmt.Sprint("term ", term))
	}
	if n.layout.Vote != nil {
		parts = append(parts, describeVote(vote))
	}
	if n.layout.showsLog() {
		parts = append(parts, "a log that "+describeEnd(lastIndex, lastTerm))
	}
	if len(parts) == 0 {
		return ""
	}
	return " (" + strings.Join(parts, ", ") + ")"
}

// Says what a restarted server has forgotten; empty if nothing.
func (n *node) forgotten() string {
	store, now := &n.storage, &n.memory.state
	gave := fmt.Sprintf("it had voted for %s in term %d", server(store.Vote), store.VoteTerm)
	if store.Vote == n.me {
		gave = fmt.Sprintf("it had been leader of term %d", store.VoteTerm)
	}

	switch {
	case n.layout.Term != nil && now.term < store.VoteTerm:
		return fmt.Sprintf("restarted in term %d, although %s", now.term, gave)
	case n.layout.Term != nil && n.layout.Vote != nil && store.VoteTerm > store.ErasedIn &&
		now.term == store.VoteTerm && now.vote < 0:
		return "restarted with no vote, although " + gave
	case !n.layout.showsLog():
		return ""
	}
	if _, base, _ := n.layout.locateLog(n.value); base > len(n.service.applied) {
		return fmt.Sprintf("restarted with a log that begins after index %d, but %s",
			base, describeSnapshot(len(n.service.applied)))
	}
	if store.Index > now.base && now.termAt(store.Index) != store.IndexTerm {
		return fmt.Sprintf("restarted without entry %d of term %d, which it had acknowledged; its log %s",
			store.Index, store.IndexTerm,
			now.describeLog())
	}
	return ""
}

func describeSnapshot(index int) string {
	if index == 0 {
		return "its persister has no snapshot that the service can read"
	}
	return fmt.Sprintf("the snapshot in its persister ends at index %d", index)
}
