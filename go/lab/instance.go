package lab

// This file calls the lab's API: Make, Start, Snapshot, the RPC handlers and applyCh. Their types belong to
// the solution and differ between the years of the course, so most calls go through reflection. Both the
// survey and the servers of a test use it.

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"slices"
	"strings"

	"example.org/squall/go/lab/labgob"
	"example.org/squall/go/lab/labrpc"
	"example.org/squall/go/lab/shim"
)

// What every year's Raft has, besides Start.
type raft interface{ GetState() (int, bool) }

// Rafts whose methods have exactly the course's signatures. These are called without reflection, which is
// slow.
type (
	starter     interface{ Start(any) (int, int, bool) }
	snapshotter interface{ Snapshot(int, []byte) }
)

// A Raft whose service asks before it takes over a snapshot. The arguments are its term, index and bytes.
type conditionalInstaller interface {
	CondInstallSnapshot(int, int, []byte) bool
}

// One Raft of the solution, with its persister and its applyCh.
type instance struct {
	solution  *Solution
	persister reflect.Value
	applyCh   reflect.Value
	// The persister's two fields.
	savedState, savedSnapshot *[]byte
	// Nil until Make has returned.
	raft raft
	// The same Raft, for reflection.
	value reflect.Value
	// The RPC handlers that have been looked up, by their names.
	handlers map[string]reflect.Value
}

// Says how the solution departs from the lab's API; empty if it does not.
func (solution *Solution) flaw() string {
	maker := reflect.TypeOf(solution.Make)
	switch {
	case !hasParametersOfMake(maker):
		return "Make does not take peers, me, persister and applyCh"
	case !maker.Out(0).Implements(reflect.TypeFor[raft]()) || !hasStart(maker.Out(0)):
		return "its Raft lacks GetState() (int, bool) or Start(interface{}) (int, int, bool)"
	case len(byteFields(reflect.New(maker.In(2).Elem()))) < 2:
		return "its Persister lacks the two fields of []byte for state and snapshot"
	}
	return ""
}

// Whether a function takes peers, me, persister and applyCh, and has one result.
func hasParametersOfMake(maker reflect.Type) bool {
	if maker.NumIn() != 4 || maker.NumOut() != 1 {
		return false
	}

	peers, me, persister, applyCh := maker.In(0), maker.In(1), maker.In(2), maker.In(3)
	return peers == reflect.TypeFor[[]*labrpc.ClientEnd]() && me.Kind() == reflect.Int &&
		persister.Kind() == reflect.Pointer && persister.Elem().Kind() == reflect.Struct &&
		applyCh.Kind() == reflect.Chan
}

// Whether a type has a method Start that takes a command of any type, and has three results.
func hasStart(kind reflect.Type) bool {
	start, exists := kind.MethodByName("Start")
	if !exists || start.Type.NumIn() == 0 || start.Type.NumOut() != 3 {
		return false
	}

	// The method of a concrete type has its receiver as first parameter, but that of an interface has not.
	command := start.Type.In(start.Type.NumIn() - 1)
	return command.Kind() == reflect.Interface
}

// Calls Start. Its parameter may have an interface type with a name of its own.
func (server *instance) callStart(command int) (index, term int, leads bool) {
	if usual, ok := server.raft.(starter); ok {
		return usual.Start(command)
	}

	results := server.value.MethodByName("Start").Call([]reflect.Value{reflect.ValueOf(command)})
	return int(results[0].Int()), int(results[1].Int()), results[2].Bool()
}

// Whether the Raft has the lab's method Snapshot. It may return anything, as the course's tester allows.
func (server *instance) hasSnapshot() bool {
	if server.raft == nil {
		return false
	}
	if _, isUsual := server.raft.(snapshotter); isUsual {
		return true
	}

	method := server.value.MethodByName("Snapshot")
	if !method.IsValid() {
		return false
	}

	signature := method.Type()
	return signature.NumIn() == 2 && signature.In(0) == reflect.TypeFor[int]() &&
		reflect.TypeFor[[]byte]().AssignableTo(signature.In(1))
}

// Whether the Raft has one of the lab's methods for snapshots with other parameters. Its author has then
// changed the tester too, and the harness can't play that tester's part.
func (server *instance) hasOwnSnapshotAPI() bool {
	if server.raft == nil {
		return false
	}

	_, installsAsUsual := server.raft.(conditionalInstaller)
	if server.value.MethodByName("CondInstallSnapshot").IsValid() && !installsAsUsual {
		return true
	}
	return server.value.MethodByName("Snapshot").IsValid() && !server.hasSnapshot()
}

func (server *instance) callSnapshot(index int, snapshot []byte) {
	if usual, ok := server.raft.(snapshotter); ok {
		usual.Snapshot(index, snapshot)
		return
	}

	arguments := []reflect.Value{reflect.ValueOf(index), reflect.ValueOf(snapshot)}
	server.value.MethodByName("Snapshot").Call(arguments)
}

// Returns pointers to the persister's private fields of type []byte. The course's has two: the state, and
// then the snapshot.
func byteFields(persister reflect.Value) (fields []*[]byte) {
	for index := range persister.Elem().NumField() {
		if field := persister.Elem().Field(index); field.Type() == reflect.TypeFor[[]byte]() {
			fields = append(fields, (*[]byte)(field.Addr().UnsafePointer()))
		}
	}
	return fields
}

// Returns an instance whose persister holds these bytes. onUse is called at the end of each method of the
// persister.
func newInstance(solution *Solution, state, snapshot []byte, onUse func()) *instance {
	// The types of the persister and of the messages are known only from the parameters of Make.
	maker := reflect.TypeOf(solution.Make)
	persisterType, messageType := maker.In(2).Elem(), maker.In(3).Elem()
	server := &instance{
		solution:  solution,
		persister: reflect.New(persisterType),
		handlers:  map[string]reflect.Value{},
	}
	server.applyCh = reflect.MakeChan(reflect.ChanOf(reflect.BothDir, messageType), 0)

	fields := byteFields(server.persister)
	server.savedState, server.savedSnapshot = fields[0], fields[1]
	*server.savedState = slices.Clone(state)
	*server.savedSnapshot = slices.Clone(snapshot)

	// Each method of the persister ends by releasing its lock.
	eachLock(server.persister, func(lock *shim.Lock) { lock.OnRelease = onUse })
	return server
}

// Calls Make. call carries an RPC to one of the servers.
func (server *instance) make(me, servers int, call func(to int, method string, args, reply any) bool) {
	peers := make([]*labrpc.ClientEnd, servers)
	for to := range peers {
		peers[to] = labrpc.NewEnd(func(method string, args, reply any) bool {
			shim.Activity++

			// The solution names a method as in "Raft.RequestVote".
			dot := strings.LastIndex(method, ".")
			server.checkService(method[:max(0, dot)], method)
			return call(to, method[dot+1:], args, reply)
		})
	}

	results := reflect.ValueOf(server.solution.Make).Call([]reflect.Value{
		reflect.ValueOf(peers), reflect.ValueOf(me), server.persister, server.applyCh,
	})
	server.raft = results[0].Interface().(raft)
	server.value = reflect.ValueOf(server.raft)
}

// Ends the program, as labrpc does, if a call names another service than the type of the Raft.
func (server *instance) checkService(service, method string) {
	if !server.value.IsValid() {
		// Make has not returned, so the type is not known.
		return
	}
	if name := reflect.Indirect(server.value).Type().Name(); service != name {
		panic("Call names " + method + ", but labrpc knows only the service " + name)
	}
}

// Decodes the arguments of a request, and returns them with its handler and an empty reply.
func (server *instance) prepare(method string, encoded []byte) (handler, args, reply reflect.Value) {
	handler, isKnown := server.handlers[method]
	if !isKnown {
		handler = server.findHandler(method)
		server.handlers[method] = handler
	}

	args = reflect.New(handler.Type().In(0))
	decode(encoded, args)
	reply = reflect.New(handler.Type().In(1).Elem())
	return handler, args.Elem(), reply
}

// Returns the Raft's method of this name, if it takes arguments and a pointer to a reply. Otherwise it ends
// the program, as labrpc does.
func (server *instance) findHandler(name string) reflect.Value {
	var handler reflect.Value
	for _, method := range server.solution.Methods {
		if method.Name == name {
			handler = method.Of(server.value)
			break
		}
	}

	if !handler.IsValid() || handler.Type().NumIn() != 2 || handler.Type().In(1).Kind() != reflect.Pointer {
		panic("Call names the method " + name + ", but Raft has no RPC handler of that name")
	}
	return handler
}

// Encodes as labrpc does, which ends the program if that fails.
func encode(to []byte, value reflect.Value) []byte {
	to, err := labgob.Append(to, value)
	if err != nil {
		panic(err.Error())
	}
	return to
}

func decode(from []byte, target reflect.Value) {
	if err := labgob.Read(from, target); err != nil {
		panic(err.Error())
	}
}

// A message on applyCh.
type applyMessage struct {
	isCommand, isSnapshot bool
	// Of the command, or of the snapshot.
	index int
	// 0 for anything that the harness did not start.
	command  int
	term     int
	snapshot []byte
}

// Waits for the next message on applyCh, and for ever if the solution has closed the channel.
func (server *instance) receive() applyMessage {
	value, isOpen := server.applyCh.Recv()
	if !isOpen {
		select {}
	}

	// A bool counts as 0 or 1, and a field that this year's ApplyMsg lacks as 0.
	fields := reflect.Indirect(value)
	number := func(name string) int {
		number, _ := leaf(fields.FieldByName(name))
		return number
	}

	command := commandIn(fields.FieldByName("Command"))
	switch {
	case !fields.FieldByName("CommandValid").IsValid():
		// These are the fields of 2017, which some courses still use.
		return applyMessage{isCommand: number("UseSnapshot") == 0, index: number("Index"), command: command}
	case number("CommandValid") == 1:
		return applyMessage{isCommand: true, index: number("CommandIndex"), command: command}
	case number("SnapshotValid") == 1:
		data := fields.FieldByName("Snapshot").Bytes()
		return applyMessage{
			isSnapshot: true,
			index:      number("SnapshotIndex"),
			term:       number("SnapshotTerm"),
			snapshot:   data,
		}
	}
	return applyMessage{}
}

// Whether the service may take over a snapshot that came on applyCh.
func (server *instance) mayInstall(message applyMessage) bool {
	installer, ok := server.raft.(conditionalInstaller)
	return !ok || installer.CondInstallSnapshot(message.term, message.index, message.snapshot)
}

// An entry of a log. Commands are positive numbers, and 0 stands for anything that the solution adds by
// itself.
type entry struct{ term, command int }

// Returns the command in a field of the solution; 0 if the field holds no positive int.
func commandIn(value reflect.Value) int {
	if value = follow(value); value.Kind() == reflect.Int {
		return max(0, int(value.Int()))
	}
	return 0
}

// Returns the bytes of a snapshot. Like that of the course's tester it has its last index, and then all
// entries up to there. Each entry is two numbers: its term and its command.
func encodeSnapshot(entries []entry) []byte {
	numbers := make([]int, 0, 2*len(entries))
	for _, applied := range entries {
		numbers = append(numbers, applied.term, applied.command)
	}

	var buffer bytes.Buffer
	encoder := labgob.NewEncoder(&buffer)
	if encoder.Encode(len(entries)) != nil || encoder.Encode(numbers) != nil {
		panic("numbers can be encoded")
	}
	return buffer.Bytes()
}

// Returns the entries of a snapshot that [encodeSnapshot] has written; nil if the bytes are no snapshot.
func decodeSnapshot(data []byte) []entry {
	if len(data) == 0 {
		return nil
	}

	var index int
	var numbers []int
	decoder := labgob.NewDecoder(bytes.NewReader(data))
	if decoder.Decode(&index) != nil || decoder.Decode(&numbers) != nil || len(numbers) != 2*index {
		return nil
	}

	entries := make([]entry, index)
	for at := range entries {
		entries[at] = entry{term: numbers[2*at], command: numbers[2*at+1]}
	}
	return entries
}

// Returns the snapshot in these bytes, which may have the solution's own data around it; nil if there is
// none.
func findSnapshot(data []byte) []entry {
	// A snapshot begins with its last index. labgob writes that as four bytes of length, a tag and a varint.
	const lengthBytes = 4
	const longestNumber = 1 + binary.MaxVarintLen64

	// Try each position, but decode only where such a length stands.
	for ; len(data) > lengthBytes; data = data[1:] {
		length := binary.LittleEndian.Uint32(data)
		if length == 0 || length > longestNumber {
			continue
		}
		if snapshot := decodeSnapshot(data); snapshot != nil {
			return snapshot
		}
	}
	return nil
}
