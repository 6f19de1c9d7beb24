package lab

// This file plays the service above the solution's Raft. It checks each message on applyCh against the log
// and against the messages before it, takes snapshots, and hands the applied entries to Squall.
//
// [node.look] reads the solution's fields into n.memory. [node.judge] fails the run unless its text is empty,
// while [node.depart] only records a step that the paper does not allow.

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// The service above a Raft. Like the course's tester it reads applyCh, and calls Snapshot from the same
// goroutine.
type service struct {
	// The entries that it has had in this life, by commands or snapshots.
	applied []entry
	// The index that it stands at. An old snapshot may take it back.
	index int
	// The number of applied entries that Squall has.
	published int
	// The clients that wait, by their commands.
	requests map[int]squall.Request
	// What Start has returned for each command of a drill.
	promises map[int]position
	// The number of indexes from one snapshot to the next; 0 if it takes none.
	interval int
	// Whether this life began after a crash, and whether a command has come in it.
	isRestarted, hasCommands bool
	// The end of its latest pause.
	pausedUntil time.Duration
}

// Sets up the service. Squall asks for a snapshot after a number of bytes, and the service counts entries.
func (s *service) begin(snapshotEvery uint32) {
	const shortestInterval = 3

	s.requests = map[int]squall.Request{}
	s.promises = map[int]position{}

	entrySize := (&squall.Entry{Data: make([]byte, putLength)}).Size()
	if snapshotEvery > 0 {
		s.interval = max(shortestInterval, int(snapshotEvery)/entrySize)
	}
}

// Reads applyCh for as long as the server lives.
func (n *node) serve() {
	// One service in this many is slow. It draws its own numbers, which leaves those of the network alone.
	const slowOneIn = 3
	pauses := rand.New(rand.NewPCG(uint64(n.now), uint64(n.me)))
	isSlow := n.service.interval > 0 && pauses.IntN(slowOneIn) == 0

	for {
		shim.Preempt(false)
		message := n.receive()
		sender := shim.TakeSender()

		wasSound := !n.story.isOver
		switch {
		case message.isCommand:
			n.applyCommand(message)
		case message.isSnapshot && n.service.interval > 0:
			// Where the course's service takes no snapshots, it ignores those that it gets.
			n.applySnapshot(message)
		}
		if wasSound && n.story.isOver {
			n.story.count("misapplied", max(0, message.index), sender.String())
		}

		if isSlow {
			n.pauseService(pauses)
		}
	}
}

// Sometimes stops reading applyCh during a storm, for so long that the server may fall behind and get a
// snapshot. That snapshot must not overtake the commands that the solution is still waiting to send.
func (n *node) pauseService(pauses *rand.Rand) {
	const oneIn, longest = 4, 3 * time.Second

	if n.now < n.calm && pauses.IntN(oneIn) == 0 {
		pause := min(time.Duration(pauses.Int64N(int64(longest))), n.calm-n.now)
		n.service.pausedUntil = n.now + pause
		time.Sleep(pause)
	}
}

// Checks a command that came on applyCh, and applies it if it is in order.
func (n *node) applyCommand(message applyMessage) {
	service, index := &n.service, message.index
	n.look(nil, quickly)

	// The course's tester lets an index come again, except in its tests of snapshots from 2022 on.
	mayRepeat := n.allowsRepeats || service.interval == 0
	if index <= service.index && mayRepeat {
		n.judgeRepeat(message)
		return
	}

	n.skipOwnEntries(index)
	if !n.isNextIndex(index) {
		return
	}
	service.hasCommands = true
	n.commitWitness.applied = index

	// The message has no term. Without the log, every entry counts as one of term 1.
	applied := entry{term: 1, command: message.command}
	if n.layout.showsLog() && n.memory.isReadable {
		if !n.isInLog(index, message.command) {
			return
		}
		applied = n.memory.log[index-1]
	}
	n.judgeStart(index, applied)

	// After an old snapshot the service passes indexes that it has had before.
	service.index = index
	if index > len(service.applied) {
		service.applied = append(service.applied, applied)
		n.story.add(event{
			kind:  applyEvent,
			term:  n.memory.term,
			first: index,
			last:  index,
			text:  fmt.Sprintf("applies %s at index %d", describeCommand(message.command), index),
		})
	}
	n.printStateBeforePanic()

	isSnapshotDue := service.interval > 0 && (index+1)%service.interval == 0
	if isSnapshotDue && n.hasSnapshot() {
		n.takeSnapshot(index)
	}
}

// Judges a command for an index that the service has passed. That is a departure, and a failure if the
// command differs from the first one.
func (n *node) judgeRepeat(message applyMessage) {
	service, index := &n.service, message.index
	if index > 0 {
		if earlier := service.applied[index-1].command; earlier != message.command {
			n.judge(appliedEntries, fmt.Sprintf("sent %s on applyCh for index %d, and before that %s",
				describeCommand(message.command), index, describeCommand(earlier)))
		}
	}
	n.depart(appliedAgain, nil, "sends index %d on applyCh after index %d", index, service.index)
}

// Moves the service towards this index, over the entries that the solution has added by itself. Those have
// no command, and need not come on applyCh.
//
// If the service is at index 3, entry 4 is a leader's no-op, and index 5 comes, it moves to index 4.
func (n *node) skipOwnEntries(index int) {
	service, log := &n.service, n.memory.log
	for service.index+1 < index && service.index < len(log) {
		next := log[service.index]
		if next.command != 0 {
			return
		}

		if service.index == len(service.applied) {
			service.applied = append(service.applied, next)
		}
		service.index++
	}
}

// Checks that a command on applyCh has the index that the service expects, and returns whether it has.
func (n *node) isNextIndex(index int) bool {
	expected := n.service.index + 1
	if index == expected {
		n.judge(applyOrder, "")
		return true
	}

	wrong := fmt.Sprintf("sent index %d on applyCh, but the service expected index %d", index, expected)
	if n.service.isRestarted && !n.service.hasCommands && index > expected {
		wrong += ": it has lost its state in the crash, and lastApplied is volatile"
	}
	n.judge(applyOrder, wrong)
	return false
}

// Calls the solution's Snapshot with the applied entries up to this index.
func (n *node) takeSnapshot(index int) {
	n.tellSizeOfState()

	// The harness needs these entries once the solution has dropped them.
	snapshot := slices.Clone(n.service.applied[:index])
	n.memory.learn(snapshot)

	n.story.cause = &exchange{request: fmt.Sprintf("the service calls Snapshot(%d, ..)", index), peer: -1}
	n.within("Snapshot", func() { n.callSnapshot(index, encodeSnapshot(snapshot)) })
	n.look(nil, thoroughly)
}

// Checks that a command was applied at the index and in the term that Start has returned for it.
func (n *node) judgeStart(index int, applied entry) {
	promised, wasStartedHere := n.service.promises[applied.command]
	if !wasStartedHere {
		return
	}

	wrong := ""
	switch {
	case promised.index != index:
		wrong = fmt.Sprintf("index %d, but it came on applyCh with index %d", promised.index, index)
	case n.layout.showsLog() && promised.term != applied.term:
		wrong = fmt.Sprintf("term %d, but its entry has term %d", promised.term, applied.term)
	}

	if wrong != "" {
		wrong = fmt.Sprintf("was given %s, for which Start returned %s",
			describeCommand(applied.command), wrong)
	}
	n.judge(resultOfStart, wrong)
}

// Tells how many bytes the saved state has, for the course's limit on them.
func (n *node) tellSizeOfState() {
	if !n.isDrill {
		return
	}

	size := len(n.storage.State)
	if n.allowsRepeats && bytes.Contains(n.storage.State, n.storage.Snapshot) {
		// Up to 2021 the course's snapshots were tiny, so a copy in the state did not count.
		size -= len(n.storage.Snapshot)
	}
	n.story.count("saved", size, n.storage.Place)
}

// Checks that the log has a command that came on applyCh, and returns whether it has.
func (n *node) isInLog(index, command int) bool {
	// A quick look may have missed a change, so look again before accusing the solution.
	if index > len(n.memory.log) || n.memory.log[index-1].command != command {
		n.look(nil, thoroughly)
	}

	var instead string
	switch log := n.memory.log; {
	case index > len(log):
		instead = "its log " + n.memory.describeLog()
	case log[index-1].command != command:
		instead = "its log has " + describeCommand(log[index-1].command) + " there"
	default:
		n.judge(appliedEntries, "")
		return true
	}

	// The harness may be the one that errs, so Squall looks for the same harm without reading the log.
	n.doubt(logField, "a server applied %s at index %d, which that field did not have there",
		describeCommand(command), index)
	n.judge(appliedEntries,
		fmt.Sprintf("sent %s on applyCh for index %d, but %s", describeCommand(command), index, instead))
	return false
}

// Checks a snapshot that came on applyCh, and lets the service take it over if it is sound.
func (n *node) applySnapshot(message applyMessage) {
	snapshot := decodeSnapshot(message.snapshot)
	n.memory.learn(snapshot)

	// A solution with CondInstallSnapshot may still turn the snapshot down.
	mayInstall := true
	if n.isUp() {
		n.within("CondInstallSnapshot", func() { mayInstall = n.mayInstall(message) })
	}
	if !mayInstall {
		return
	}

	switch {
	case snapshot == nil && message.index == 0 && n.allowsRepeats:
		// Up to 2021 an empty snapshot passes, as a repeated index does.
	case snapshot == nil:
		n.judge(appliedEntries, fmt.Sprintf(
			"sent a snapshot on applyCh for index %d whose %d bytes are no snapshot of the service",
			message.index, len(message.snapshot)))
	case len(snapshot) != message.index:
		n.judge(appliedEntries, fmt.Sprintf(
			"sent a snapshot on applyCh with SnapshotIndex %d, but its bytes end at index %d",
			message.index, len(snapshot)))
	default:
		n.judge(appliedEntries, "")
		n.story.add(event{
			kind:  installEvent,
			term:  n.memory.term,
			first: message.index,
			last:  message.index,
			text:  fmt.Sprintf("sends a snapshot up to index %d on applyCh", message.index),
		})
		n.restoreService(snapshot)
	}
}

// Puts a snapshot in the place of the service's state.
func (n *node) restoreService(snapshot []entry) {
	service := &n.service
	if len(snapshot) < service.index {
		n.depart(serviceGoesBack, nil, "sends a snapshot up to index %d on applyCh after index %d",
			len(snapshot), service.index)
	}
	service.index = len(snapshot)

	// Entries that are new to the service count as applied, and as part of the server's log.
	if len(snapshot) > len(service.applied) {
		service.applied = append(service.applied, snapshot[len(service.applied):]...)
		n.memory.installed = len(snapshot)
		n.look(nil, quickly)
	}
}

// Hands the applied entries to Squall, which answers their clients. This comes last in a step, after the
// writes to the mirror.
func (n *node) publishApplied() {
	service := &n.service
	if service.published == len(service.applied) || !n.memory.isReadable {
		return
	}

	// A crash before a save is durable counts as one before that save, so nothing may be applied by then.
	if n.storage.durable < n.storage.lastSave {
		return
	}

	// Squall learns only here at which index a waiting client's command stands.
	firstIndex := service.published + 1
	unpublished := service.applied[service.published:]
	for at, applied := range unpublished {
		if request, isWaiting := service.requests[applied.command]; isWaiting {
			delete(service.requests, applied.command)
			n.out.Accepted(request, uint64(firstIndex+at), uint64(applied.term))
		}
	}

	n.out.Apply(uint64(firstIndex), forSquall(unpublished))
	service.published = len(service.applied)
}

func describeCommand(command int) string {
	if command == 0 {
		return "no command of the service"
	}
	return fmt.Sprint("command ", command)
}
