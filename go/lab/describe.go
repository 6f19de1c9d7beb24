package lab

import (
	"reflect"
	"strconv"
)

// Writes a request or a reply on one line, with the names of its fields.
type describer struct {
	text []byte
	// The snapshot in it, if there is one.
	snapshot []byte
}

// Describes a value after a name, as in `RequestVote{Term:2 CandidateId:1}`.
func describe(name string, value reflect.Value) describer {
	d := describer{text: append(make([]byte, 0, 256), name...)}
	d.add(value, 0)
	return d
}

func (d *describer) write(text string) { d.text = append(d.text, text...) }

func (d *describer) number(number int) { d.text = strconv.AppendInt(d.text, int64(number), 10) }

// The results of [exportedNames], since reflection is slow to give names.
var fieldNames = map[reflect.Type][]string{}

// Returns the name of each field of a struct. It is empty for a private field, which an RPC does not carry.
func exportedNames(kind reflect.Type) []string {
	names, ok := fieldNames[kind]
	if !ok {
		names = make([]string, kind.NumField())
		for index := range names {
			if field := kind.Field(index); field.IsExported() {
				names[index] = field.Name
			}
		}
		fieldNames[kind] = names
	}
	return names
}

// Appends a value. Structs and lists that are nested too deeply, and all other kinds, are shown as "..".
func (d *describer) add(value reflect.Value, depth int) {
	const longestText = 24

	value = follow(value)
	switch {
	case !value.IsValid():
		d.write("nil")
	case value.CanInt(), value.CanUint():
		number, _ := leaf(value)
		d.number(number)
	case value.Kind() == reflect.Bool:
		d.text = strconv.AppendBool(d.text, value.Bool())
	case value.Kind() == reflect.String:
		text := value.String()
		d.text = strconv.AppendQuote(d.text, text[:min(len(text), longestText)])
	case value.Kind() == reflect.Slice && value.Type().Elem().Kind() == reflect.Uint8:
		d.addBytes(value.Bytes())
	case value.Kind() == reflect.Slice && depth < deepest:
		d.addList(value, depth)
	case value.Kind() == reflect.Struct && depth < deepest:
		d.addStruct(value, depth)
	default:
		d.write("..")
	}
}

// Appends the exported fields of a struct with their names.
func (d *describer) addStruct(value reflect.Value, depth int) {
	d.write("{")
	isFirst := true
	for index, name := range exportedNames(value.Type()) {
		if name == "" {
			continue
		}
		if !isFirst {
			d.write(" ")
		}
		isFirst = false

		d.write(name)
		d.write(":")
		d.add(value.Field(index), depth+1)
	}
	d.write("}")
}

// Appends the number of bytes. If they are a snapshot, it appends its last index, and keeps the snapshot.
func (d *describer) addBytes(data []byte) {
	if entries := decodeSnapshot(data); entries != nil {
		d.snapshot = data
		d.write("<snapshot up to ")
		d.number(len(entries))
		d.write(">")
		return
	}

	d.write("<")
	d.number(len(data))
	d.write(" bytes>")
}

// Appends the first and the last element of a list, and the number of those between them.
func (d *describer) addList(list reflect.Value, depth int) {
	d.write("[")
	if length := list.Len(); length > 0 {
		d.add(list.Index(0), depth+1)
		if length > 2 {
			d.write(" ..")
			d.number(length - 2)
			d.write(" more..")
		}
		if length > 1 {
			d.write(" ")
			d.add(list.Index(length-1), depth+1)
		}
	}
	d.write("]")
}
