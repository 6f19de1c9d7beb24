package lab

import (
	"bytes"
	"fmt"
	"slices"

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
	// It takes a snapshot at each multiple of this index; 0 for never.
	interval int
	// Whether this life began after a crash, and whether a command has come in it.
	isRestarted, hasCommands bool
}

func (s *service) begin(snapshotEvery uint32) {
	s.requests, s.promises = map[int]squall.Request{}, map[int]position{}
	if size := (&squall.Entry{Data: make([]byte, putLength)}).Size(); snapshotEvery > 0 {
		s.interval = max(3, int(snapshotEvery)/size)
	}
}

func (n *node) serve() {
	for {
		shim.Preempt(false)
		switch message := n.receive(); {
		case message.isCommand:
			n.applyCommand(message)
		case message.isSnapshot && n.service.interval > 0:
			// Where the course's service takes no snapshots, it ignores those that it gets.
			n.applySnapshot(message)
		}
	}
}

func (n *node) applyCommand(message applyMessage) {
	service, index := &n.service, message.index
	n.look(nil, false)
	if index <= service.index && (n.allowsRepeats || service.interval == 0) {
		if index > 0 && service.applied[index-1].command != message.command {
			n.judge(appliedEntries,
				fmt.Sprintf("sent %s on applyCh for index %d, and before that %s",
					describeCommand(message.command), index,
					describeCommand(service.applied[index-1].command)))
		}
		n.depart(appliedAgain, nil, "sends index %d on applyCh after index %d", index, service.index)
		return
	}

	// Entries that the solution has added by itself need not reach the service.
	isOwnEntry := func(at int) bool { return at < len(n.memory.log) && n.memory.log[at].command == 0 }
	for ; index > service.index+1 && isOwnEntry(service.index); service.index++ {
		if service.index == len(service.applied) {
			service.applied = append(service.applied, n.memory.log[service.index])
		}
	}
	if index != service.index+1 {
		wrong := fmt.Sprintf("sent index %d on applyCh, but the service expected index %d",
			index, service.index+1)
		if service.isRestarted && !service.hasCommands {
			wrong += ": it has lost its state in the crash, and lastApplied is volatile"
		}
		n.judge(applyOrder, wrong)
		return
	}

	n.judge(applyOrder, "")
	service.hasCommands = true
	// Without the log the term is unknown.
	applied := entry{1, message.command}
	if n.layout.showsLog() && n.memory.isReadable {
		if !n.isInLog(index, message.command) {
			return
		}
		applied = n.memory.log[index-1]
	}

	n.judgeStart(index, applied)
	if service.index = index; index > len(service.applied) {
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
	if service.interval > 0 && (index+1)%service.interval == 0 && n.hasSnapshot() {
		n.tellSizeOfState()
		snapshot := slices.Clone(service.applied[:index])
		n.memory.learn(snapshot)
		n.story.cause = &exchange{request: fmt.Sprintf("the service calls Snapshot(%d, ..)", index), peer: -1}
		n.within("Snapshot", func() { n.callSnapshot(index, encodeSnapshot(snapshot)) })
		n.look(nil, true)
	}
}

// Checks that a command was applied at the index and in the term that Start has returned for it.
func (n *node) judgeStart(index int, applied entry) {
	promised, isOwn := n.service.promises[applied.command]
	wrong := ""
	switch {
	case !isOwn:
		return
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
		// In that year the course's snapshots were tiny, so a copy in the state did not count.
		size -= len(n.storage.Snapshot)
	}
	n.story.count("saved", size, n.storage.Place)
}

// Checks that the log has a command that came on applyCh.
func (n *node) isInLog(index, command int) bool {
	if index > len(n.memory.log) || n.memory.log[index-1].command != command {
		n.look(nil, true)
	}
	wrong := ""
	if log := n.memory.log; index > len(log) {
		wrong = "its log " + n.memory.describeLog()
	} else if log[index-1].command != command {
		wrong = "its log has " + describeCommand(log[index-1].command) + " there"
	}
	if wrong != "" {
		wrong = fmt.Sprintf("sent %s on applyCh for index %d, but %s", describeCommand(command), index, wrong)
	}
	n.judge(appliedEntries, wrong)
	return wrong == ""
}

func (n *node) applySnapshot(message applyMessage) {
	snapshot := decodeSnapshot(message.snapshot)
	n.memory.learn(snapshot)
	mayInstall := true
	if n.isUp() {
		n.within("CondInstallSnapshot", func() { mayInstall = n.mayInstall(message) })
	}

	switch {
	case !mayInstall:
	case snapshot == nil && message.index == 0 && n.allowsRepeats:
	case snapshot == nil:
		n.judge(appliedEntries,
			fmt.Sprintf("sent a snapshot on applyCh for index %d whose %d bytes are no snapshot of the "+
				"service",
				message.index, len(message.snapshot)))
	case len(snapshot) != message.index:
		n.judge(appliedEntries,
			fmt.Sprintf("sent a snapshot on applyCh with SnapshotIndex %d, but its bytes end at index %d",
				message.index,
				len(snapshot)))
	default:
		n.judge(appliedEntries, "")
		n.restoreService(snapshot, &event{
			kind:  installEvent,
			term:  n.memory.term,
			first: message.index,
			last:  message.index,
			text:  fmt.Sprintf("sends a snapshot up to index %d on applyCh", message.index),
		})
	}
}

// Puts a snapshot in the place of the service's state.
func (n *node) restoreService(snapshot []entry, told *event) {
	service := &n.service
	if told != nil {
		n.story.add(*told)
	}
	if len(snapshot) < service.index {
		n.depart(serviceGoesBack, nil, "sends a snapshot up to index %d on applyCh after index %d",
			len(snapshot), service.index)
	}
	if service.index = len(snapshot); service.index > len(service.applied) {
		service.applied = append(service.applied, snapshot[len(service.applied):]...)
		n.memory.installed = service.index
		n.look(nil, false)
	}
}

// Hands the applied entries to Squall, which answers their clients. This comes last in a step, after the
// writes to the mirror.
func (n *node) publishApplied() {
	service := &n.service
	if service.published == len(service.applied) || !n.memory.isReadable {
		return
	}
	for at, applied := range service.applied[service.published:] {
		if request, ok := service.requests[applied.command]; ok {
			delete(service.requests, applied.command)
			n.out.Accepted(request, uint64(service.published+at+1), uint64(applied.term))
		}
	}
	n.out.Apply(uint64(service.published+1), forSquall(service.applied[service.published:]))
	service.published = len(service.applied)
}

func describeCommand(command int) string {
	if command == 0 {
		return "no command of the service"
	}
	return fmt.Sprint("command ", command)
}
