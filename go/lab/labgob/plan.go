package labgob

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
	tag          byte
	key, element *plan
	fields       []field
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

func planOf(kind reflect.Type) *plan {
	kind = pointee(kind)
	if known, ok := plans[kind]; ok {
		return known
	}

	made := &plan{tag: tagOf(kind)}
	plans[kind] = made
	switch made.tag {
	case tagMap:
		made.key, made.element = planOf(kind.Key()), planOf(kind.Elem())
	case tagList:
		made.element = planOf(kind.Elem())
	case tagStruct:
		for index := range kind.NumField() {
			member := kind.Field(index)
			if !member.IsExported() {
				fmt.Printf("labgob: the field %s of %s is not sent or saved, since it begins with a "+
					"small letter\n", member.Name, kind.Name())
			} else if inner := planOf(member.Type); inner.tag != tagNone {
				hash := fnv.New32a()
				hash.Write([]byte(member.Name))
				made.fields = append(made.fields, field{index, uint64(hash.Sum32()>>4 | 1), inner})
			}
		}
		made.isPrivate = kind.NumField() > 0 && len(made.fields) == 0
	}
	return made
}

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
