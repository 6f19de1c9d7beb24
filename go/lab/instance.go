package lab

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
	raft     raft
	value    reflect.Value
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

func hasParametersOfMake(maker reflect.Type) bool {
	if maker.NumIn() != 4 || maker.NumOut() != 1 {
		return false
	}

	peers, me, persister, applyCh := maker.In(0), maker.In(1), maker.In(2), maker.In(3)
	return peers == reflect.TypeFor[[]*labrpc.ClientEnd]() && me.Kind() == reflect.Int &&
		persister.Kind() == reflect.Pointer && persister.Elem().Kind() == reflect.Struct &&
		applyCh.Kind() == reflect.Chan
}

func hasStart(kind reflect.Type) bool {
	start, ok := kind.MethodByName("Start")
	return ok && start.Type.NumIn() > 0 && start.Type.NumOut() == 3 &&
		start.Type.In(start.Type.NumIn()-1).Kind() == reflect.Interface
}

// Calls Start. Its parameter may have an interface type with a name of its own.
func (server *instance) callStart(command int) (index, term int, leads bool) {
	results := server.value.MethodByName("Start").Call([]reflect.Value{reflect.ValueOf(command)})
	return int(results[0].Int()), int(results[1].Int()), results[2].Bool()
}

// Whether the Raft has the lab's method Snapshot. It may return anything, as the course's tester allows.
func (server *instance) hasSnapshot() bool {
	if server.raft == nil {
		return false
	}
	method := server.value.MethodByName("Snapshot")
	return method.IsValid() && method.Type().NumIn() == 2 && method.Type().In(0) == reflect.TypeFor[int]() &&
		reflect.TypeFor[[]byte]().AssignableTo(method.Type().In(1))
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
	arguments := []reflect.Value{reflect.ValueOf(index), reflect.ValueOf(snapshot)}
	server.value.MethodByName("Snapshot").Call(arguments)
}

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
	maker := reflect.TypeOf(solution.Make)
	server := &instance{
		solution:  solution,
		persister: reflect.New(maker.In(2).Elem()),
		handlers:  map[string]reflect.Value{},
	}
	server.applyCh = reflect.MakeChan(reflect.ChanOf(reflect.BothDir, maker.In(3).Elem()), 0)
	fields := byteFields(server.persister)
	server.savedState, server.savedSnapshot = fields[0], fields[1]
	*server.savedState, *server.savedSnapshot = slices.Clone(state), slices.Clone(snapshot)
	eachLock(server.persister, func(lock *shim.Lock) { lock.OnRelease = onUse })
	return server
}

// Calls Make. call carries an RPC to one of the servers.
func (server *instance) make(me, servers int, call func(to int, method string, args, reply any) bool) {
	peers := make([]*labrpc.ClientEnd, servers)
	for to := range peers {
		peers[to] = labrpc.NewEnd(func(method string, args, reply any) bool {
			dot := strings.LastIndex(method, ".")
			server.checkService(method[:max(0, dot)], method)
			return call(to, method[dot+1:], args, reply)
		})
	}
	arguments := []reflect.Value{reflect.ValueOf(peers), reflect.ValueOf(me), server.persister,
		server.applyCh}
	server.raft = reflect.ValueOf(server.solution.Make).Call(arguments)[0].Interface().(raft)
	server.value = reflect.ValueOf(server.raft)
}

// Ends the program, as labrpc does, if a call names another service than the type of the Raft.
func (server *instance) checkService(service, method string) {
	if !server.value.IsValid() {
		return
	}
	if name := reflect.Indirect(server.value).Type().Name(); service != name {
		panic("Call names " + method + ", but labrpc knows only the service " + name)
	}
}

// Decodes the arguments of a request, and returns them with its handler and an empty reply.
func (server *instance) prepare(method string, encoded []byte) (handler, args, reply reflect.Value) {
	handler, ok := server.handlers[method]
	if !ok {
		isNamed := func(known Method) bool { return known.Name == method }
		if at := slices.IndexFunc(server.solution.Methods, isNamed); at >= 0 {
			handler = server.solution.Methods[at].Of(server.value)
		}
		if !handler.IsValid() || handler.Type().NumIn() != 2 ||
			handler.Type().In(1).Kind() != reflect.Pointer {
			panic("Call names the method " + method + ", but Raft has no RPC handler of that name")
		}
		server.handlers[method] = handler
	}
	args = reflect.New(handler.Type().In(0))
	decode(encoded, args)
	return handler, args.Elem(), reflect.New(handler.Type().In(1).Elem())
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

// Waits for the next message on applyCh.
func (server *instance) receive() (message applyMessage) {
	value, isOpen := server.applyCh.Recv()
	if !isOpen {
		select {}
	}

	number := func(name string) int {
		number, _ := leaf(reflect.Indirect(value).FieldByName(name))
		return number
	}

	command := commandIn(reflect.Indirect(value).FieldByName("Command"))
	if !reflect.Indirect(value).FieldByName("CommandValid").IsValid() {
		// The fields of 2017, which some courses still use.
		return applyMessage{isCommand: number("UseSnapshot") == 0, index: number("Index"), command: command}
	}
	if number("CommandValid") == 1 {
		return applyMessage{isCommand: true, index: number("CommandIndex"), command: command}
	}
	if number("SnapshotValid") == 1 {
		data := reflect.Indirect(value).FieldByName("Snapshot").Bytes()
		return applyMessage{
			isSnapshot: true,
			index:      number("SnapshotIndex"),
			term:       number("SnapshotTerm"),
			snapshot:   data,
		}
	}
	return message
}

// Whether the service may take over a snapshot that came on applyCh.
func (server *instance) mayInstall(message applyMessage) bool {
	installer, ok := server.raft.(conditionalInstaller)
	return !ok || installer.CondInstallSnapshot(message.term, message.index, message.snapshot)
}

// An entry of a log. Commands are positive numbers, and 0 stands for anything that the solution adds by
// itself.
type entry struct{ term, command int }

func commandIn(value reflect.Value) int {
	if value = follow(value); value.Kind() == reflect.Int {
		return max(0, int(value.Int()))
	}
	return 0
}

// A snapshot is its last index and then all entries up to there, like that of the course's tester.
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

// Returns nil if the bytes are no snapshot.
func decodeSnapshot(data []byte) []entry {
	var index int
	var numbers []int
	decoder := labgob.NewDecoder(bytes.NewReader(data))
	if len(data) == 0 || decoder.Decode(&index) != nil || decoder.Decode(&numbers) != nil ||
		len(numbers) != 2*index {
		return nil
	}
	entries := make([]entry, index)
	for at := range entries {
		entries[at] = entry{numbers[2*at], numbers[2*at+1]}
	}
	return entries
}

// Returns the snapshot in these bytes, which may have the solution's own data around it; nil if there is
// none.
func findSnapshot(data []byte) []entry {
	// A snapshot begins with the length of an encoded number, in four bytes.
	const longestNumber = 1 + binary.MaxVarintLen64

	for ; len(data) > 4; data = data[1:] {
		if length := binary.LittleEndian.Uint32(data); length > 0 && length <= longestNumber {
			if snapshot := decodeSnapshot(data); snapshot != nil {
				return snapshot
			}
		}
	}
	return nil
}
