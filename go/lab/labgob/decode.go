package labgob

import (
	"encoding"
	"encoding/binary"
	"errors"
	"math"
	"reflect"
	"slices"
)

// Read reads what [Append] wrote into what target points to. Any bytes may come.
func Read(bytes []byte, target reflect.Value) (err error) {
	if target.Kind() != reflect.Pointer || target.IsNil() {
		return errors.New("gob: attempt to decode into a non-pointer")
	}
	defer catch(&err)
	(&reader{bytes}).decode(planOf(target.Type()), target)
	return nil
}

// The bytes that are not read yet. Its methods panic with a [failure] if the bytes are not what they expect.
type reader struct{ rest []byte }

const torn = failure("the data ends in the middle of a value")

// Reads an unsigned varint.
func (from *reader) number() uint64 {
	number, length := binary.Uvarint(from.rest)
	if length <= 0 {
		panic(torn)
	}
	from.rest = from.rest[length:]
	return number
}

// Reads a number of items. Each takes at least a byte, so a garbage number fails before memory is taken.
func (from *reader) count() int {
	count := from.number()
	if count > uint64(len(from.rest)) {
		panic(torn)
	}
	return int(count)
}

// Reads a number of bytes, and then these bytes. The result shares the reader's memory.
func (from *reader) run() (run []byte) {
	length := from.count()
	run, from.rest = from.rest[:length], from.rest[length:]
	return run
}

// Reads one value into the target, by the plan for the target's type.
func (from *reader) decode(plan *plan, target reflect.Value) {
	if tag := from.number(); tag != uint64(plan.tag) || tag == tagNone {
		panic(failure("type mismatch: the next value is no " + pointee(target.Type()).String()))
	}

	// Follow the target's pointers, and make what they lack.
	for ; target.Kind() == reflect.Pointer; target = target.Elem() {
		if target.IsNil() {
			target.Set(reflect.New(target.Type().Elem()))
		}
	}

	switch plan.tag {
	case tagBool, tagInt, tagUint, tagFloat:
		setNumber(target, plan.tag, from.number())
	case tagString:
		target.SetString(string(from.run()))
	case tagBytes:
		run := from.run()
		resize(target, len(run))
		copy(target.Bytes(), run)
	case tagList:
		resize(target, from.count())
		for index := range target.Len() {
			from.decode(plan.element, target.Index(index))
		}
	case tagMap:
		from.decodeMap(plan, target)
	case tagStruct:
		from.decodeStruct(plan, target)
	case tagInterface:
		from.decodeInterface(target)
	case tagMarshaled:
		unmarshal(slices.Clone(from.run()), target)
	}
}

// Reads the fields of a struct, up to the name 0. Fields that the data lacks keep their values.
func (from *reader) decodeStruct(plan *plan, target reflect.Value) {
	for name := from.number(); name != 0; name = from.number() {
		at := slices.IndexFunc(plan.fields, func(known field) bool { return known.name == name })
		if at < 0 {
			from.skip()
			continue
		}
		from.decode(plan.fields[at].plan, target.Field(plan.fields[at].index))
	}
}

// Sets a bool or a number from the varint that it was written as.
func setNumber(target reflect.Value, tag byte, number uint64) {
	// binary.AppendVarint keeps the sign in the lowest bit, and inverts the other bits of a negative number.
	signed := int64(number>>1) ^ -int64(number&1)

	switch {
	case tag == tagBool:
		target.SetBool(number != 0)
	case tag == tagFloat:
		target.SetFloat(math.Float64frombits(number))
	case tag == tagInt && !target.OverflowInt(signed):
		target.SetInt(signed)
	case tag == tagUint && !target.OverflowUint(number):
		target.SetUint(number)
	default:
		panic(failure("value out of range for " + target.Type().String()))
	}
}

// Gives a slice this length, in its own memory if that is large enough. An array must have the length.
func resize(list reflect.Value, length int) {
	switch {
	case list.Kind() == reflect.Array:
		if list.Len() != length {
			panic(failure("length mismatch in an array"))
		}
	case list.Cap() < length:
		list.Set(reflect.MakeSlice(list.Type(), length, length))
	default:
		list.SetLen(length)
	}
}

// Reads pairs into a map. As in gob, the keys that the map already has stay.
func (from *reader) decodeMap(plan *plan, target reflect.Value) {
	if target.IsNil() {
		target.Set(reflect.MakeMap(target.Type()))
	}
	for range from.count() {
		key := reflect.New(target.Type().Key()).Elem()
		element := reflect.New(target.Type().Elem()).Elem()
		from.decode(plan.key, key)
		from.decode(plan.element, element)
		target.SetMapIndex(key, element)
	}
}

// Reads the name of a registered type, and then a value of that type. An empty name stands for nil.
func (from *reader) decodeInterface(target reflect.Value) {
	name := from.run()
	if len(name) == 0 {
		target.SetZero()
		return
	}

	kind, ok := types[string(name)]
	if !ok || !kind.AssignableTo(target.Type()) {
		panic(failure("name not registered for interface: " + string(name)))
	}
	held := reflect.New(kind).Elem()
	from.decode(planOf(kind), held)
	target.Set(held)
}

// Lets the target decode itself, with GobDecode or else with UnmarshalBinary.
func unmarshal(bytes []byte, target reflect.Value) {
	err := errors.New(target.Type().String() + " has no method to decode itself")
	switch own := target.Addr().Interface().(type) {
	case gobDecoder:
		err = own.GobDecode(bytes)
	case encoding.BinaryUnmarshaler:
		err = own.UnmarshalBinary(bytes)
	}
	if err != nil {
		panic(failure(err.Error()))
	}
}

// Passes over a field that the target lacks.
func (from *reader) skip() {
	switch tag := from.number(); tag {
	case tagBool, tagInt, tagUint, tagFloat:
		from.number()
	case tagString, tagBytes, tagMarshaled:
		from.run()
	case tagList, tagMap:
		for range from.count() {
			from.skip()
			if tag == tagMap {
				// That was the key, and this is its value.
				from.skip()
			}
		}
	case tagStruct:
		for from.number() != 0 {
			from.skip()
		}
	case tagInterface:
		if len(from.run()) > 0 {
			from.skip()
		}
	default:
		panic(torn)
	}
}
