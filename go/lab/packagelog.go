package lab

// This file follows the log of a package's node. It mirrors the log on Squall's disk, and finds the index and
// the term of each command that the Raft applies.

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// What is known of a node's log, and of the commands that it has applied.
type watchedLog struct {
	// What Squall's disk has, from index 1 on.
	entries []mirroredEntry
	// The commands that the Raft has applied, and that are not yet found in the log.
	unplaced []string
	// The entries that it has applied after those that Squall has, whose number is published.
	applied   []mirroredEntry
	published int
	// The clients that wait, by the numbers of their commands.
	clients map[int]squall.Request
	// The commands of this term whose submit has not returned, and that are not in the log yet.
	entering    map[int]bool
	isRestarted bool
}

type mirroredEntry struct {
	squall.Entry
	// The number of its command; 0 for none, and [unknownCommand] until the log is read after a restart.
	command int
	write   squall.Write
}

const unknownCommand = -1

func newWatchedLog(boot squall.Boot) watchedLog {
	log := watchedLog{clients: map[int]squall.Request{}, entering: map[int]bool{}}
	log.isRestarted = len(boot.Entries) > 0
	for _, stored := range boot.Entries {
		log.entries = append(log.entries, mirroredEntry{Entry: stored, command: unknownCommand})
	}
	return log
}

// Returns the entry for a text, which may hold no command.
func newMirroredEntry(term int, text string) mirroredEntry {
	made := mirroredEntry{Entry: squall.Entry{Term: uint64(max(0, term))}}
	if made.command, _ = findCommand(text); made.command != 0 {
		made.Kind, made.Data = squall.Command, commandData(text)
	}
	return made
}

func (log *watchedLog) lastApplied() int { return log.published + len(log.applied) }

// The Raft's slice of entries, without its dummy.
type logInMemory struct {
	*entriesLayout
	slice           reflect.Value
	dummies, length int
}

// Returns the log as it is now; an empty one if it can't be read.
func (n *packageNode) logInMemory() logInMemory {
	log := logInMemory{entriesLayout: &n.layout.Log, slice: n.fields.log.value()}
	if log.slice.Kind() != reflect.Slice || log.slice.Len() == 0 {
		return log
	}

	// Some Rafts add their dummy only with the first entry.
	if n.layout.FirstIndex == 0 || log.Term.number(log.slice.Index(0)) <= 0 {
		log.dummies = 1
	}
	log.length = log.slice.Len() - log.dummies
	return log
}

func (n *packageNode) lengthOfLog() int { return n.logInMemory().length }

// Returns the term and the text of the entry at a position, which counts from 0.
func (log *logInMemory) at(position int) (term int, text string) {
	element := log.slice.Index(position + log.dummies)
	return max(0, log.Term.number(element)), textIn(log.Command.in(element))
}

// Whether the log has a mirrored entry at a position. An entry of an earlier life gets its number back.
func (log *logInMemory) has(position int, mirrored *mirroredEntry) bool {
	term, text := log.at(position)
	command, _ := findCommand(text)
	if mirrored.command == unknownCommand && bytes.Equal(commandData(text), mirrored.Data) {
		mirrored.command = command
	}
	return uint64(term) == mirrored.Term && command == mirrored.command
}

// Writes the changes of the log to Squall's disk.
func (n *packageNode) mirrorLog(how scrutiny) {
	log, memory := &n.log, n.logInMemory()
	common := min(len(log.entries), memory.length)

	// Go back to an entry that has stayed, and from there on to the first that has changed.
	shared := common
	if how == thoroughly || (common > 0 && log.entries[0].command == unknownCommand) {
		shared = min(shared, log.lastApplied())
	}
	for shared > 0 && !memory.has(shared-1, &log.entries[shared-1]) {
		shared--
	}
	for shared < common && memory.has(shared, &log.entries[shared]) {
		shared++
	}

	if shared < len(log.entries) {
		if n.mayCompact && shared == 0 && log.lastApplied()+len(log.unplaced) > 0 {
			n.out.Unsupported("it compacts its log\nhelp: turn snapshots off in SquallStart, or see " +
				"\"Snapshots\" in docs/reference/go-packages.md")
		}
		log.entries = log.entries[:shared]
		n.noted = n.out.TruncateFrom(uint64(shared + 1))
	}

	for position := shared; position < memory.length; position++ {
		added := newMirroredEntry(memory.at(position))
		added.write = n.out.Written() + 1
		log.entries = append(log.entries, added)
		delete(log.entering, added.command)
	}
	if shared < memory.length {
		n.noted = n.out.Append(uint64(shared+1), squallEntries(log.entries[shared:]))
	}
}

func squallEntries(mirrored []mirroredEntry) []squall.Entry {
	entries := make([]squall.Entry, len(mirrored))
	for at := range mirrored {
		entries[at] = mirrored[at].Entry
	}
	return entries
}

// Apply implements [Watcher]. It ignores entries that the Raft has added by itself.
func (n *packageNode) Apply(command string) {
	shim.KeepAwake()
	if number, _ := findCommand(command); number != 0 {
		n.log.unplaced = append(n.log.unplaced, command)
	}
}

// Finds an applied command in the log. The entries before it count as applied too.
func (n *packageNode) place(command string) {
	log := &n.log

	// Without the log, commands are numbered as they come, and count as entries of term 1.
	if !n.layout.showsLog() {
		log.applied = append(log.applied, newMirroredEntry(1, command))
		return
	}

	number, _ := findCommand(command)
	isWanted := func(known mirroredEntry) bool { return known.command == number }
	last := min(log.lastApplied(), len(log.entries))
	distance := slices.IndexFunc(log.entries[last:], isWanted)
	if distance < 0 {
		wrong := "applied a command that its log lacks or has dropped"
		if earlier := slices.IndexFunc(log.entries, isWanted); earlier >= 0 {
			wrong = fmt.Sprintf("applied entry %d after entry %d", earlier+1, last)
		}
		n.judge(appliedInOrder, wrong)
		return
	}

	n.judge(appliedInOrder, log.describeSkip(last, last+distance))
	log.applied = append(log.applied, log.entries[last:last+distance+1]...)
}

// Says which command was left out between two positions; empty if that did no harm.
func (log *watchedLog) describeSkip(from, to int) string {
	// A state machine may be durable, and go on where it was before the restart.
	if from == 0 && log.isRestarted {
		return ""
	}

	// A Raft may leave out the second copy of a command that it has retried.
	for position := from; position < to; position++ {
		skipped := log.entries[position].command
		isCopy := func(earlier mirroredEntry) bool { return earlier.command == skipped }
		if skipped != 0 && !slices.ContainsFunc(log.entries[:position], isCopy) {
			return fmt.Sprintf("applied entry %d before entry %d", to+1, position+1)
		}
	}
	return ""
}

// Hands the applied entries to Squall, which answers their clients.
func (n *packageNode) publishApplied() {
	log := &n.log
	if len(log.unplaced) > 0 {
		n.endRestart()
		n.mirrorLog(quickly)
	}
	for _, command := range log.unplaced {
		n.place(command)
	}
	log.unplaced = nil

	// The mirror is written a little later than the Raft's own files, and must not seem to lack a commit.
	ready := 0
	for ; ready < len(log.applied) && log.applied[ready].write <= n.durable; ready++ {
		applied := &log.applied[ready]
		if client, isWaiting := log.clients[applied.command]; isWaiting {
			delete(log.clients, applied.command)
			n.out.Accepted(client, uint64(log.published+ready+1), applied.Term)
		}
	}

	if ready > 0 {
		n.out.Apply(uint64(log.published+1), squallEntries(log.applied[:ready]))
		log.applied = log.applied[ready:]
		log.published += ready
	}
}
