package labgob

// A plan says how the values of one type are written. It is worked out once for each type, since reflection
// on types is slow.

import (
	"encoding"
	"fmt"
	"hash/fnv"
	"reflect"
)

// Each value begins with one of these.
const (
	tagNone = iota
	tagBool
	tagInt
	tagUint
	tagFloat
	tagString
	tagBytes
	tagList
	tagMap
	tagStruct
	tagInterface
	tagMarshaled
)

// How the values of a type are written, after all pointers are followed.
type plan struct {
	tag byte
	// The plans for the keys of a map, and for the elements of a map or a list.
	key, element *plan
	// The fields of a struct that are written.
	fields []field
	// Whether it is a struct that has fields, but only private ones.
	isPrivate bool
}

type field struct {
	index int
	// The hash of its name; never 0, which ends a struct.
	name uint64
	plan *plan
}

type gobEncoder interface{ GobEncode() ([]byte, error) }
type gobDecoder interface{ GobDecode([]byte) error }

var plans = map[reflect.Type]*plan{}

// Returns the plan for a type, or for the type behind a pointer.
func planOf(kind reflect.Type) *plan {
	kind = pointee(kind)
	if known, ok := plans[kind]; ok {
		return known
	}

	// The plan is noted before it is complete, since a type may contain itself.
	made := &plan{tag: tagOf(kind)}
	plans[kind] = made

	switch made.tag {
	case tagMap:
		made.key, made.element = planOf(kind.Key()), planOf(kind.Elem())
	case tagList:
		made.element = planOf(kind.Elem())
	case tagStruct:
		made.fields = fieldsOf(kind)
		made.isPrivate = kind.NumField() > 0 && len(made.fields) == 0
	}
	return made
}

// Returns the fields of a struct that can be written. Like the course's labgob it warns of private ones.
func fieldsOf(kind reflect.Type) (fields []field) {
	for index := range kind.NumField() {
		member := kind.Field(index)
		if !member.IsExported() {
			fmt.Printf("labgob: the field %s of %s is not sent or saved, since it begins with a "+
				"small letter\n", member.Name, kind.Name())
			continue
		}

		// As in gob, channels and functions are left out.
		if inner := planOf(member.Type); inner.tag != tagNone {
			fields = append(fields, field{index: index, name: hashOfName(member.Name), plan: inner})
		}
	}
	return fields
}

// Returns a hash of 28 bits, which takes at most four bytes as a varint. It is odd, and so never 0.
func hashOfName(name string) uint64 {
	hash := fnv.New32a()
	hash.Write([]byte(name))
	return uint64(hash.Sum32()>>4 | 1)
}

// Returns the tag for the values of a type; tagNone if they can't be written.
func tagOf(kind reflect.Type) byte {
	switch reflect.New(kind).Interface().(type) {
	case gobEncoder, encoding.BinaryMarshaler:
		return tagMarshaled
	}

	switch zero := reflect.Zero(kind); {
	case zero.CanInt():
		return tagInt
	case zero.CanUint():
		return tagUint
	case zero.CanFloat():
		return tagFloat
	case kind.Kind() == reflect.Slice && kind.Elem().Kind() == reflect.Uint8:
		return tagBytes
	}
	return map[reflect.Kind]byte{
		reflect.Bool:      tagBool,
		reflect.String:    tagString,
		reflect.Slice:     tagList,
		reflect.Array:     tagList,
		reflect.Map:       tagMap,
		reflect.Struct:    tagStruct,
		reflect.Interface: tagInterface,
	}[kind.Kind()]
}
