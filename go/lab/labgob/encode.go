package labgob

// Each value is written as a tag, and then its content:
//
//	bool, number      a varint
//	text, bytes       a run: the number of bytes, and the bytes
//	list, map         the number of items, and each value, or each key and its value
//	struct            for each field the hash of its name and its value; then 0
//	interface         a run with the name of the type, and the value; an empty run for nil
//	marshaled value   a run with the bytes that the value has made of itself

import (
	"encoding"
	"encoding/binary"
	"errors"
	"math"
	"reflect"
)

// Append appends a value to these bytes.
func Append(bytes []byte, value reflect.Value) (_ []byte, err error) {
	if !value.IsValid() {
		return nil, errors.New("gob: encodeReflectValue: nil element")
	}
	defer catch(&err)
	return encode(bytes, planOf(value.Type()), value), nil
}

// Follows pointers. The result is invalid if one is nil.
func follow(value reflect.Value) reflect.Value {
	for value.Kind() == reflect.Pointer {
		value = value.Elem()
	}
	return value
}

func appendRun[Run string | []byte](bytes []byte, run Run) []byte {
	return append(binary.AppendUvarint(bytes, uint64(len(run))), run...)
}

// Appends a value by the plan for its type. It panics with a [failure] if the value can't be written.
func encode(bytes []byte, plan *plan, value reflect.Value) []byte {
	if value = follow(value); !value.IsValid() {
		panic(failure("encodeReflectValue: nil element"))
	}

	bytes = append(bytes, plan.tag)
	switch plan.tag {
	case tagBool:
		if value.Bool() {
			return append(bytes, 1)
		}
		return append(bytes, 0)
	case tagInt:
		return binary.AppendVarint(bytes, value.Int())
	case tagUint:
		return binary.AppendUvarint(bytes, value.Uint())
	case tagFloat:
		return binary.AppendUvarint(bytes, math.Float64bits(value.Float()))
	case tagString:
		return appendRun(bytes, value.String())
	case tagBytes:
		return appendRun(bytes, value.Bytes())
	case tagList:
		bytes = binary.AppendUvarint(bytes, uint64(value.Len()))
		for index := range value.Len() {
			bytes = encode(bytes, plan.element, value.Index(index))
		}
		return bytes
	case tagMap:
		bytes = binary.AppendUvarint(bytes, uint64(value.Len()))
		for pair := value.MapRange(); pair.Next(); {
			bytes = encode(bytes, plan.key, pair.Key())
			bytes = encode(bytes, plan.element, pair.Value())
		}
		return bytes
	case tagStruct:
		return encodeStruct(bytes, plan, value)
	case tagInterface:
		return encodeInterface(bytes, value.Elem())
	case tagMarshaled:
		return appendRun(bytes, marshaled(value))
	}

	panic(failure("can't encode a value of type " + value.Type().String()))
}

func encodeStruct(bytes []byte, plan *plan, value reflect.Value) []byte {
	if plan.isPrivate {
		panic(failure("type " + value.Type().String() + " has no exported fields"))
	}

	for _, field := range plan.fields {
		// A solution encodes its whole log at each save, so terms and commands take the shortest way.
		switch member := follow(value.Field(field.index)); {
		case field.plan.tag == tagInt && member.IsValid():
			if number := member.Int(); number != 0 {
				bytes = append(binary.AppendUvarint(bytes, field.name), tagInt)
				bytes = binary.AppendVarint(bytes, number)
			}
		case field.plan.tag == tagInterface && member.IsValid():
			if held := member.Elem(); held.IsValid() {
				bytes = append(binary.AppendUvarint(bytes, field.name), tagInterface)
				bytes = encodeInterface(bytes, held)
			}
		case !isLeftOut(member, field.plan):
			bytes = binary.AppendUvarint(bytes, field.name)
			bytes = encode(bytes, field.plan, member)
		}
	}
	return append(bytes, 0)
}

// Whether gob would leave this field out, so that decoding keeps what the target has there. That holds for
// nil pointers, empty slices and zero values, but a plain struct or array is always written.
func isLeftOut(member reflect.Value, plan *plan) bool {
	switch member.Kind() {
	case reflect.Invalid:
		return true
	case reflect.Slice:
		return member.Len() == 0
	case reflect.Struct, reflect.Array:
		return plan.tag == tagMarshaled && member.IsZero()
	}
	return member.IsZero()
}

// IntInInterface begins the encoding of an int in an interface, such as a command.
const IntInInterface = "\x03int\x02"

var intType = reflect.TypeFor[int]()

// Appends the value that an interface holds, after the name under which its type is registered.
func encodeInterface(bytes []byte, held reflect.Value) []byte {
	switch {
	case !held.IsValid():
		return append(bytes, 0)
	case held.Type() == intType:
		// Nearly all are commands.
		return binary.AppendVarint(append(bytes, IntInInterface...), held.Int())
	}

	name, ok := names[pointee(held.Type())]
	if !ok {
		panic(failure("type not registered for interface: " + held.Type().String()))
	}
	return encode(appendRun(bytes, name), planOf(held.Type()), held)
}

// Returns the bytes that a value makes of itself, with GobEncode or else with MarshalBinary.
func marshaled(value reflect.Value) (bytes []byte) {
	// The method may have a pointer as receiver, so it is called on a copy that has an address.
	pointer := reflect.New(value.Type())
	pointer.Elem().Set(value)

	// GobEncode comes first, as in gob.
	var err error
	if own, ok := pointer.Interface().(gobEncoder); ok {
		bytes, err = own.GobEncode()
	} else {
		bytes, err = pointer.Interface().(encoding.BinaryMarshaler).MarshalBinary()
	}
	if err != nil {
		panic(failure(err.Error()))
	}
	return bytes
}
