package lab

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

// Returns a number, a bool or a text as a number.
func leaf(value reflect.Value) (int, bool) {
	switch value = follow(value); {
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

// Whether the fields of a struct may hold state of the solution.
func isOpen(kind reflect.Type) bool {
	from := kind.PkgPath()
	return from == "" || from == "sync/atomic" ||
		strings.HasPrefix(from+"/", shim.Module+"/") && kind.Name() != "Persister"
}

// Calls visit for each field in or behind a struct that is no open struct itself, with its path, in the order
// of declaration.
func walk(root reflect.Value, visit func(path string, value reflect.Value)) {
	type place struct {
		address uintptr
		kind    reflect.Type
	}

	seen := map[place]bool{}
	var descend func(value reflect.Value, path string, depth int)
	descend = func(value reflect.Value, path string, depth int) {
		if value.CanAddr() {
			here := place{value.UnsafeAddr(), value.Type()}
			if seen[here] {
				return
			}
			seen[here] = true
		}
		for index := range value.NumField() {
			field, name := follow(value.Field(index)), path+value.Type().Field(index).Name
			if field.Kind() == reflect.Struct && isOpen(field.Type()) && depth < deepest {
				descend(field, name+".", depth+1)
			} else if field.IsValid() {
				visit(name, field)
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
		if kind := value.Type(); value.CanAddr() &&
			(kind == reflect.TypeFor[sync.Mutex]() || kind == reflect.TypeFor[sync.RWMutex]()) {
			visit((*shim.Lock)(value.Field(0).Addr().UnsafePointer()))
		}
	})
}

// The way to a field. It is nil if the field is unknown.
type path []pathStep

type pathStep struct {
	Name string
	// The struct that was met here last, and the place of the field in it.
	kind  reflect.Type
	index int
	// What is added to the number at the end of the path.
	Shift int
}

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

// Returns the field in this value; invalid if it is not there.
func (steps path) in(value reflect.Value) reflect.Value {
	if steps == nil {
		return reflect.Value{}
	}
	for at := range steps {
		step := &steps[at]
		if value = follow(value); value.Kind() != reflect.Struct {
			return reflect.Value{}
		}
		if value.Type() != step.kind {
			field, ok := value.Type().FieldByName(step.Name)
			if !ok || len(field.Index) > 1 {
				return reflect.Value{}
			}
			step.kind, step.index = value.Type(), field.Index[0]
		}
		value = value.Field(step.index)
	}
	return follow(value)
}

// Returns the field as a number, or -1 if it is not there.
func (steps path) number(value reflect.Value) int {
	if number, ok := leaf(steps.in(value)); ok {
		return number + steps[len(steps)-1].Shift
	}
	return -1
}
