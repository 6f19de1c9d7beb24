package lab

// A package gets each command as a short word of letters and digits, which fits into a string, a slice of
// bytes or a field of its own commands. The word has a number that tells it from all others, and the bytes
// of the client's command:
//
//	sqz | the number in hexadecimal | each run of equal bytes | z
//
// A run is its byte in hexadecimal. If it is longer than one, its length follows with g to p as digits.

import (
	"bytes"
	"encoding/hex"
	"reflect"
	"strconv"
	"strings"
	"unsafe"
)

const (
	commandStart = "sqz"
	commandEnd   = 'z'
	zeroOfLength = 'g'

	// All numbers have this many digits, so none is taken for an index, a term or the hash of a text.
	numberDigits = 12
	leastNumber  = 1 << (4 * (numberDigits - 1))
)

// Returns the word for a command.
func commandWord(number int, data []byte) string {
	word := strconv.AppendInt([]byte(commandStart), int64(number), 16)
	for len(data) > 0 {
		length := 1
		for length < len(data) && data[length] == data[0] {
			length++
		}

		word = hex.AppendEncode(word, data[:1])
		if length > 1 {
			for _, digit := range []byte(strconv.Itoa(length)) {
				word = append(word, digit-'0'+zeroOfLength)
			}
		}
		data = data[length:]
	}
	return string(append(word, commandEnd))
}

// Returns the number of the first command in a text, and the text after it; 0 if there is none.
func findCommand(text string) (number int, rest string) {
	_, word, _ := strings.Cut(text, commandStart)
	if len(word) < numberDigits {
		return 0, ""
	}

	parsed, err := strconv.ParseUint(word[:numberDigits], 16, 64)
	if err != nil {
		return 0, ""
	}
	return int(parsed), word[numberDigits:]
}

// Returns the bytes of the first command in a text. Of a word that the Raft has damaged, it returns the part
// that can be read.
func commandData(text string) (data []byte) {
	// No client's command is longer.
	const longest = 1 << 24

	_, runs := findCommand(text)
	for len(runs) >= 2 {
		value, err := strconv.ParseUint(runs[:2], 16, 8)
		if err != nil {
			break
		}

		length := 0
		for runs = runs[2:]; runs != "" && runs[0]-zeroOfLength < 10; runs = runs[1:] {
			length = min(10*length+int(runs[0]-zeroOfLength), longest-len(data))
		}
		data = append(data, bytes.Repeat([]byte{byte(value)}, max(1, length))...)
	}
	return data
}

// Returns a string or a slice of bytes as a text, which is good until the Raft runs again; empty for all
// other values.
func textIn(value reflect.Value) string {
	switch {
	case value.Kind() == reflect.String:
		return value.String()
	case value.Kind() == reflect.Slice && value.Type().Elem().Kind() == reflect.Uint8:
		return unsafe.String((*byte)(value.UnsafePointer()), value.Len())
	}
	return ""
}
