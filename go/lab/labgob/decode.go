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

type reader struct{ rest []byte }

const torn = failure("the data ends in the middle of a value")

func (from *reader) number() uint64 {
	number, length := binary.Uvarint(from.rest)
	if length <= 0 {
		panic(torn)
	}
	from.rest = from.rest[length:]
	return number
}

// A number of items, each of which takes at least a byte.
func (from *reader) count() int {
	count := from.number()
	if count > uint64(len(from.rest)) {
		panic(torn)
	}
	return int(count)
}

func (from *reader) run() (run []byte) {
	length := from.count()
	run, from.rest = from.rest[:length], from.rest[length:]
	return run
}

func (from *reader) decode(plan *plan, target reflect.Value) {
	if tag := from.number(); tag != uint64(plan.tag) || tag == tagNone {
		panic(failure("type mismatch: the next value is no " + pointee(target.Type()).String()))
	}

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
		for name := from.number(); name != 0; name = from.number() {
			if at := slices.IndexFunc(plan.fields, func(XX field) bool { return XX.name == name }); at >= 0 {
				from.decode(plan.fields[at].plan, target.Field(plan.fields[at].index))
			} else {
				from.skip()
			}
		}
	case tagInterface:
		from.decodeInterface(target)
	case tagMarshaled:
		unmarshal(slices.Clone(from.run()), target)
	}
}

func setNumber(target reflect.Value, tag byte, number uint64) {
	switch signed := int64(number>>1) ^ -int64(number&1); {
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

func (from *reader) decodeMap(plan *plan, target reflect.Value) {
	if target.IsNil() {
		target.Set(reflect.MakeMap(target.Type()))
	}
	for range from.count() {
		key, element := reflect.New(target.Type().Key()).Elem(), reflect.New(target.Type().Elem()).Elem()
		from.decode(plan.key, key)
		from.decode(plan.element, element)
		target.SetMapIndex(key, element)
	}
}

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
			if from.skip(); tag == tagMap {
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
