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
	d := describer{text: append(make([]byte, 0, 256), name...)}
	d.add(value, 0)
	return d
}

func (d *describer) write(text string) { d.text = append(d.text, text...) }

func (d *describer) number(number int) { d.text = strconv.AppendInt(d.text, int64(number), 10) }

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

func (d *describer) add(value reflect.Value, depth int) {
	switch value = follow(value); {
	case !value.IsValid():
		d.write("nil")
	case value.CanInt(), value.CanUint():
		number, _ := leaf(value)
		d.number(number)
	case value.Kind() == reflect.Bool:
		d.text = strconv.AppendBool(d.text, value.Bool())
	case value.Kind() == reflect.String:
		text := value.String()
		d.text = strconv.AppendQuote(d.text, text[:min(len(text), 24)])
	case value.Kind() == reflect.Slice && value.Type().Elem().Kind() == reflect.Uint8:
		d.addBytes(value.Bytes())
	case value.Kind() == reflect.Slice && depth < deepest:
		d.addList(value, depth)
	case value.Kind() == reflect.Struct && depth < deepest:
		d.write("{")
		begin := len(d.text)
		for index, name := range exportedNames(value.Type()) {
			if name != "" {
				if len(d.text) > begin {
					d.write(" ")
				}
				d.write(name)
				d.write(":")
				d.add(value.Field(index), depth+1)
			}
		}
		d.write("}")
	default:
		d.write("..")
	}
}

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

// A long list shows its first and its last element.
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
