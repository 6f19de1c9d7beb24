package rpc

import (
	"bytes"
	"encoding/gob"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
)

type (
	request struct {
		Term    int
		Entries []entry
	}
	entry struct{ Command any }
	put   struct{ Key string }
)

// Returns a command, which may need definitions inside of an interface, even inside of another one.
func drawCommand(chance *rand.Rand) any {
	switch chance.IntN(5) {
	case 0:
		return put{"key"}
	case 1:
		return entry{drawCommand(chance)}
	}
	return strings.Repeat("x", chance.IntN(300))
}

func TestABodyTravelsAloneAsWithANewEncoderAndDecoder(t *testing.T) {
	gob.Register(put{})
	gob.Register(entry{})

	chance := rand.New(rand.NewPCG(1, 1))
	for range 2000 {
		sent := request{Term: chance.IntN(1000)}
		for range chance.IntN(3) {
			sent.Entries = append(sent.Entries, entry{drawCommand(chance)})
		}
		body := []any{sent, sent, sent.Term, put{"key"}}[chance.IntN(4)]

		var wanted bytes.Buffer
		if err := gob.NewEncoder(&wanted).Encode(body); err != nil {
			t.Fatal(err)
		}
		data, err := encodeAlone(body)
		if err != nil || !bytes.HasSuffix(data, wanted.Bytes()) {
			t.Fatalf("%+v is written as %x, not as %x: %v", body, data, wanted.Bytes(), err)
		}

		target := reflect.New(reflect.TypeOf(body))
		err = decodeAlone(data, target)
		if err != nil || !reflect.DeepEqual(target.Elem().Interface(), body) {
			t.Fatalf("%+v is read as %+v: %v", body, target.Elem(), err)
		}
	}
}
