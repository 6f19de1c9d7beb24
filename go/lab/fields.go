package lab

// This file reaches into the solution's structs by reflection, since the harness knows none of their types.
// [walk] visits all fields, for the survey. A [path] leads to one field. A [boundField] is that field in
// one Raft, and is fast enough to be read whenever a lock is released.

import (
	"hash/fnv"
	"reflect"
	"strings"

	"example.org/squall/go/lab/shim"
	"example.org/squall/go/lab/sync"
)

// How deep fields may be nested.
const deepest = 5

// Follows pointers and interfaces. The result is invalid if one is nil.
func follow(value reflect.Value) reflect.Value {
	for value.Kind() == reflect.Pointer || value.Kind() == reflect.Interface {
		value = value.Elem()
	}
	return value
}

// Returns an integer, a bool or a text as a number: true is 1, and a text is its hash. Some solutions keep
// their role as a text. The second result is false for all other values.
func leaf(value reflect.Value) (int, bool) {
	// Nearly all are plain numbers.
	if value.Kind() == reflect.Int {
		return int(value.Int()), true
	}

	value = follow(value)
	switch {
	case value.CanInt():
		return int(value.Int()), true
	case value.CanUint():
		return int(value.Uint()), true
	case value.Kind() == reflect.Bool:
		if value.Bool() {
			return 1, true
		}
		return 0, true
	case value.Kind() == reflect.String:
		hash := fnv.New32a()
		hash.Write([]byte(value.String()))
		return int(hash.Sum32()), true
	}
	return 0, false
}

// Whether the fields of a struct may hold state of the solution. That is so for unnamed structs, for atomics,
// and for the solution's own types other than the persister.
func isOpen(kind reflect.Type) bool {
	from := kind.PkgPath()
	if from == "" || from == "sync/atomic" {
		return true
	}
	return strings.HasPrefix(from+"/", shim.Module+"/") && kind.Name() != "Persister"
}

// Calls visit for each field of a struct, in the order of declaration, with a path such as "state.term". It
// follows pointers, and descends into the structs that may hold state in place of visiting them.
func walk(root reflect.Value, visit func(path string, value reflect.Value)) {
	// A struct has the same address as its first field, so the type is part of its identity.
	type place struct {
		address uintptr
		kind    reflect.Type
	}
	seen := map[place]bool{}

	var descend func(value reflect.Value, prefix string, depth int)
	descend = func(value reflect.Value, prefix string, depth int) {
		// Pointers may lead back to a struct that was visited.
		if value.CanAddr() {
			here := place{value.UnsafeAddr(), value.Type()}
			if seen[here] {
				return
			}
			seen[here] = true
		}

		for index := range value.NumField() {
			field := follow(value.Field(index))
			path := prefix + value.Type().Field(index).Name
			if field.Kind() == reflect.Struct && isOpen(field.Type()) && depth < deepest {
				descend(field, path+".", depth+1)
			} else if field.IsValid() {
				visit(path, field)
			}
		}
	}

	if root = follow(root); root.Kind() == reflect.Struct {
		descend(root, "", 0)
	}
}

// Calls visit for each lock in or behind a struct, but not for those in slices and maps: a lock for one peer
// may be held during a call.
func eachLock(root reflect.Value, visit func(*shim.Lock)) {
	walk(root, func(_ string, value reflect.Value) {
		kind := value.Type()
		isLock := kind == reflect.TypeFor[sync.Mutex]() || kind == reflect.TypeFor[sync.RWMutex]()
		if isLock && value.CanAddr() {
			// Both types have a shim.Lock as their first field. It is private, so only a pointer reaches it.
			visit((*shim.Lock)(value.Field(0).Addr().UnsafePointer()))
		}
	})
}

// The way to a field. It is nil if the field is unknown.
type path []pathStep

// The name of one field on a path.
type pathStep struct {
	Name string
	// The struct that was met here last, and the place of the field in it.
	kind  reflect.Type
	index int
	// What is added to the number at the end of the path.
	Shift int
}

// Returns the path for a text such as "state.term"; nil for an empty text.
func parsePath(text string) (steps path) {
	if text != "" {
		for name := range strings.SplitSeq(text, ".") {
			steps = append(steps, pathStep{Name: name})
		}
	}
	return steps
}

// String returns the path as the user would write it.
func (steps path) String() string {
	var names []string
	for _, step := range steps {
		names = append(names, step.Name)
	}
	return strings.TrimSuffix(strings.Join(names, "."), atomicValue)
}

// Returns the path of a log index in a solution that counts its entries from 0. It adds 1 to the number.
func parseIndexFromZero(text string) path {
	steps := parsePath(text)
	steps[len(steps)-1].Shift = 1
	return steps
}

// Returns the field in this value, such as rf.state.term for the path "state.term"; invalid if it is not
// there.
func (steps path) in(value reflect.Value) reflect.Value {
	if steps == nil {
		return reflect.Value{}
	}

	for at := range steps {
		value = follow(value)
		if value.Kind() != reflect.Struct {
			return reflect.Value{}
		}
		value = steps[at].in(value)
	}
	return follow(value)
}

// Returns the field of this name in a struct; invalid if the struct has none.
func (step *pathStep) in(value reflect.Value) reflect.Value {
	// A search by name is slow, so the step remembers its result until it meets another type.
	if value.Type() != step.kind {
		field, exists := value.Type().FieldByName(step.Name)
		isPromoted := len(field.Index) > 1
		if !exists || isPromoted {
			return reflect.Value{}
		}
		step.kind, step.index = value.Type(), field.Index[0]
	}
	return value.Field(step.index)
}

// Returns the field as a number, or -1 if it is not there.
func (steps path) number(value reflect.Value) int {
	if number, ok := leaf(steps.in(value)); ok {
		return number + steps[len(steps)-1].Shift
	}
	return -1
}

// A field of one Raft. Its path is followed once, up to the first pointer or interface. The solution may
// replace these, so the rest of the path is followed at each read.
type boundField struct {
	start reflect.Value
	rest  path
	// What is added to its number.
	shift int
}

// Whether the last field on the path has this name.
func (steps path) endsWith(name string) bool {
	return len(steps) > 0 && steps[len(steps)-1].Name == name
}

// Returns the field at this path in a Raft.
func (steps path) bind(raft reflect.Value) boundField {
	if steps == nil {
		return boundField{}
	}

	field := boundField{start: follow(raft), rest: steps, shift: steps[len(steps)-1].Shift}
	for len(field.rest) > 0 && field.start.Kind() == reflect.Struct {
		field.start = field.rest[0].in(field.start)
		field.rest = field.rest[1:]
	}
	return field
}

// Returns the present value of the field; invalid if it is not there.
func (field *boundField) value() reflect.Value {
	if len(field.rest) > 0 {
		return field.rest.in(field.start)
	}
	return follow(field.start)
}

// Returns the field as [leaf] does, without the shift.
func (field *boundField) leaf() (int, bool) {
	if len(field.rest) > 0 {
		return leaf(field.value())
	}
	return leaf(field.start)
}

// Returns the field as a number, or -1 if it is not there.
func (field *boundField) number() int {
	if number, ok := field.leaf(); ok {
		return number + field.shift
	}
	return -1
}
