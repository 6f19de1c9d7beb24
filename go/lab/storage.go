package lab

// This file keeps what outlives a crash. Whenever the solution uses its persister, the harness copies the new
// bytes to Squall's disk. With them it saves its own notes of the votes and entries that the server has
// promised to others. After a restart it checks the solution's restored state against those notes.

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

// What is saved, and what the harness knows of the last save in this life.
type storage struct {
	saved
	// The solution's state in memory when it last saved.
	atSave state
	// The persister's slice at that time. Each save brings a new one, also if it has the same bytes.
	persisted []byte
	// The last encoding of saved, whose memory the next one reuses.
	buffer []byte
	// The write of the solution's last save, and the last write that is durable.
	lastSave, durable squall.Write
	// Where Make has last set each field, by its name; nil until the persister is first used.
	setWhileStarting map[string]shim.Site
}

// Whether two slices are the same memory, which is more than having equal bytes.
func isSameSlice(one, other []byte) bool {
	return len(one) == len(other) && (len(one) == 0 || &one[0] == &other[0])
}

// Takes over what an earlier life has saved. data is empty at the first start.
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

// Writes the persister's bytes and the harness's notes to Squall's disk, if this run has crashes.
//
// The lab's saves take no time, but Squall's do. That comes to the same, since no later message leaves before
// the save is durable.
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

// Notices whether the solution has saved, and if so saves the same in Squall. It is called at the end of each
// method of the persister, also of those that only read.
func (n *node) noticeSave() {
	store := &n.storage
	if store.setWhileStarting == nil {
		store.setWhileStarting = map[string]shim.Site{}
	}

	isNewSnapshot := !bytes.Equal(store.Snapshot, *n.savedSnapshot)
	isSameState := isSameSlice(store.persisted, *n.savedState) && bytes.Equal(store.State, *n.savedState)
	if isSameState && !isNewSnapshot {
		return
	}

	store.persisted = *n.savedState
	store.State = bytes.Clone(*n.savedState)
	if isNewSnapshot {
		store.Snapshot = bytes.Clone(*n.savedSnapshot)
		n.memory.learn(n.storedSnapshot())
	}

	// Finding the code that saves is slow. Only the parts with crashes need it, or a save without a lock.
	var site shim.Site
	if !n.isCourse && (n.crashes || shim.Guards.Holders == 0) {
		// This function, Lock.Released, Mutex.Unlock and the persister's method stand above that code.
		const harnessFrames = 4
		site = shim.Here(harnessFrames)
		store.Place = site.String()
	}
	if isNewSnapshot {
		store.SnapshotPlace = store.Place
	}

	// The harness can't decode the solution's bytes, so it takes the state in memory for what was saved.
	// Changes of that state belong to the code that took the lock.
	if shim.Guards.Holders > 0 {
		site = shim.Guards.Taken
	}
	store.atSave = n.glance(&site, quickly)
	store.HadTerm = store.atSave.term
	store.HadVote = store.atSave.vote
	store.HadIndex = len(store.atSave.log)
	store.HadLastTerm = store.atSave.lastTerm()

	if n.crashes && !n.memory.isHeldBack {
		n.story.addToLast("saves")
	}
	n.save()
	if n.crashes {
		store.lastSave = n.out.Written()
	}
}

// Notes that the server has lost its vote of this term while it runs.
func (n *node) noteErasedVote(term int) {
	n.storage.ErasedIn = term
	n.save()
}

// Notes a vote that others rely on, unless that vote or one of a later term is noted already.
func (n *node) promiseVote(term, vote int) {
	store := &n.storage
	isNew := term > store.VoteTerm || (term == store.VoteTerm && vote != store.Vote)
	if !isNew {
		return
	}

	store.VoteTerm = term
	store.Vote = vote
	n.save()
	n.out.HardState(uint64(term), squallID(vote))
}

// Notes that a leader may count on the log up to this index.
func (n *node) promiseEntries(index int) {
	if store := &n.storage; index > store.Index && index <= len(n.memory.log) {
		store.Index, store.IndexTerm = index, n.memory.termAt(index)
		n.save()
	}
}

// Takes the first look at a solution whose Make has returned. After a restart it checks that the server has
// kept its promises. stored is what was saved before Make.
func (n *node) recover(isRestart bool, stored *saved) {
	// Squall's disk still has the log from before a crash, so bring it up to date. The first state counts as
	// judged: a shorter log after a restart is no deletion by the solution.
	mirrored := n.memory.log
	n.memory.isReadable = true
	n.memory.state = n.read(thoroughly)
	n.memory.judged = n.memory.state
	n.storage.atSave = n.memory.state
	n.commitWitness.highest = n.memory.commit
	n.mirror(mirrored, n.memory.log)

	if !isRestart {
		return
	}
	n.tellRestart(stored)
	n.elections.restartedIn = max(n.memory.term, n.term)

	// The leader of the last acknowledged entry's term may still count on that entry.
	n.elections.confirmed = stored.Index
	n.elections.confirmedIn = stored.IndexTerm

	snapshotEnd := len(n.service.applied)
	if n.layout.showsLog() && snapshotEnd > n.memory.base {
		n.depart(snapshotAhead, nil,
			"restarts with a snapshot up to index %d, but its log is compacted only up to index %d",
			snapshotEnd, n.memory.base)
		n.story.note("the snapshot was saved in " + n.storage.SnapshotPlace)
	}
	n.judge(persistentState, n.forgotten())
}

// Adds a restart to the story, with notes on the saves that may explain a loss of state.
func (n *node) tellRestart(stored *saved) {
	store, now := &n.storage, &n.memory.state
	n.story.add(event{
		kind: restartEvent,
		term: now.term,
		text: "restarts" + n.describeState(now.term, now.vote, len(now.log), now.lastTerm()),
	})

	if store.SnapshotPlace != "" && len(store.Snapshot) == 0 {
		n.story.note("its snapshot was replaced by an empty one in " + store.SnapshotPlace)
	}
	n.tellLastSave(stored)
	if !bytes.Equal(store.State, stored.State) {
		n.story.note("while it started, it saved something else in " + store.Place)
	}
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
	switch {
	case now.term < stored.HadTerm:
		n.tellWhoLost(termField, n.layout.Term, stored)
	case now.term == stored.HadTerm && now.vote < 0 && stored.HadVote >= 0:
		n.tellWhoLost(voteField, n.layout.Vote, stored)
	case len(now.log) < stored.HadIndex && len(stored.Snapshot) == 0:
		n.tellWhoLost(logField, n.layout.Log.Slice, stored)
	case len(now.log) < stored.HadIndex:
		n.story.note("it had more then than now: " +
			"a part of the log or its base was not saved, or not restored")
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

// Says which promise a restarted server has forgotten; empty if none.
func (n *node) forgotten() string {
	if lost := n.forgottenVote(); lost != "" {
		return lost
	}
	return n.forgottenEntries()
}

// Says how a restarted server has lost the term or the vote that it had promised; empty if it has both.
func (n *node) forgottenVote() string {
	store, now := &n.storage, &n.memory.state
	promise := fmt.Sprintf("it had voted for %s in term %d", server(store.Vote), store.VoteTerm)
	if store.Vote == n.me {
		promise = fmt.Sprintf("it had been leader of term %d", store.VoteTerm)
	}

	if n.layout.Term == nil {
		return ""
	}
	if now.term < store.VoteTerm {
		return fmt.Sprintf("restarted in term %d, although %s", now.term, promise)
	}

	// A vote that the server had erased before the crash is no fault of its saves.
	lacksVote := n.layout.Vote != nil && now.term == store.VoteTerm && now.vote < 0
	if lacksVote && store.VoteTerm > store.ErasedIn {
		return "restarted with no vote, although " + promise
	}
	return ""
}

// Says which entries a restarted server has lost, be it in a gap between its snapshot and its log, or at the
// end of its log; empty if none.
func (n *node) forgottenEntries() string {
	if !n.layout.showsLog() {
		return ""
	}

	snapshotEnd := len(n.service.applied)
	if _, base, _ := n.layout.locateLog(&n.fields); base > snapshotEnd {
		return fmt.Sprintf("restarted with a log that begins after index %d, but %s",
			base, describeSnapshot(snapshotEnd))
	}

	store, now := &n.storage, &n.memory.state
	if store.Index > now.base && now.termAt(store.Index) != store.IndexTerm {
		return fmt.Sprintf("restarted without entry %d of term %d, which it had acknowledged; its log %s",
			store.Index, store.IndexTerm, now.describeLog())
	}
	return ""
}

func describeSnapshot(index int) string {
	if index == 0 {
		return "its persister has no snapshot that the service can read"
	}
	return fmt.Sprintf("the snapshot in its persister ends at index %d", index)
}
