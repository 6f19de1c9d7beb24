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

func describe(name string, value reflect.Value) describer {
	it := describer{text: append(make([]byte, 0, 256), name...)}
	it.add(value, 0)
	return it
}

func (it *describer) write(text string) { it.text = append(it.text, text...) }

func (it *describer) number(number int) { it.text = strconv.AppendInt(it.text, int64(number), 10) }

// The names of the exported fields of structs; empty for the others.
var fieldNames = map[reflect.Type][]string{}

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

func (it *describer) add(value reflect.Value, depth int) {
	switch value = follow(value); {
	case !value.IsValid():
		it.write("nil")
	case value.CanInt(), value.CanUint():
		number, _ := leaf(value)
		it.number(number)
	case value.Kind() == reflect.Bool:
		it.text = strconv.AppendBool(it.text, value.Bool())
	case value.Kind() == reflect.String:
		text := value.String()
		it.text = strconv.AppendQuote(it.text, text[:min(len(text), 24)])
	case value.Kind() == reflect.Slice && value.Type().Elem().Kind() == reflect.Uint8:
		it.addBytes(value.Bytes())
	case value.Kind() == reflect.Slice && depth < deepest:
		it.addList(value, depth)
	case value.Kind() == reflect.Struct && depth < deepest:
		it.write("{")
		begin := len(it.text)
		for index, name := range exportedNames(value.Type()) {
			if name != "" {
				if len(it.text) > begin {
					it.write(" ")
				}
				it.write(name)
				it.write(":")
				it.add(value.Field(index), depth+1)
			}
		}
		it.write("}")
	default:
		it.write("..")
	}
}

func (it *describer) addBytes(data []byte) {
	if entries := decodeSnapshot(data); entries != nil {
		it.snapshot = data
		it.write("<snapshot up to ")
		it.number(len(entries))
		it.write(">")
		return
	}
	it.write("<")
	it.number(len(data))
	it.write(" bytes>")
}

// A long list shows its first and its last element.
func (it *describer) addList(list reflect.Value, depth int) {
	it.write("[")
	if length := list.Len(); length > 0 {
		it.add(list.Index(0), depth+1)
		if length > 2 {
			it.write(" ..")
			it.number(length - 2)
			it.write(" more..")
		}
		if length > 1 {
			it.write(" ")
			it.add(list.Index(length-1), depth+1)
		}
	}
	it.write("]")
}
