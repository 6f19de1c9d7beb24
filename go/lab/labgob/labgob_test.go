package labgob

import (
	"bytes"
	"encoding/gob"
	"math/rand"
	"reflect"
	"testing"
	"testing/quick"
	"time"
)

type inner struct {
	Term  int
	Small uint8
	Text  string
}

type outer struct {
	Count   int
	Flag    bool
	Share   float64
	Data    []byte
	Entries []inner
	Pointer *inner
	Number  *int
	Table   map[int]string
	Pair    [2]int32
	Inner   inner
}

// Sets a third of the fields to zero, since those are the ones that gob treats specially.
func thin(value reflect.Value, chance *rand.Rand) {
	switch {
	case chance.Intn(3) == 0:
		value.SetZero()
	case value.Kind() == reflect.Struct:
		for index := range value.NumField() {
			thin(value.Field(index), chance)
		}
	case value.Kind() == reflect.Slice:
		for index := range value.Len() {
			thin(value.Index(index), chance)
		}
	}
}

func random(seed int64) *outer {
	chance := rand.New(rand.NewSource(seed))
	value, _ := quick.Value(reflect.TypeFor[outer](), chance)
	thin(value, chance)
	example := value.Interface().(outer)
	return &example
}

// Passes a value through this package and through gob, each into its own target.
func both(value, ours, theirs any) (ourError, theirError error) {
	var a, b bytes.Buffer
	if ourError = NewEncoder(&a).Encode(value); ourError == nil {
		ourError = NewDecoder(&a).Decode(ours)
	}
	if theirError = gob.NewEncoder(&b).Encode(value); theirError == nil {
		theirError = gob.NewDecoder(&b).Decode(theirs)
	}
	return ourError, theirError
}

func TestUsedTargetsEndAsWithGob(t *testing.T) {
	for seed := range int64(3000) {
		ours, theirs := random(-seed-1), random(-seed-1)
		if ourError, theirError := both(random(seed), ours, theirs); ourError != nil || theirError != nil ||
			!reflect.DeepEqual(ours, theirs) {
			t.Fatalf("seed %d: %v, %v\n%+v\n%+v", seed, ourError, theirError, ours, theirs)
		}
	}
}

func TestOddValuesFareAsWithGob(t *testing.T) {
	type (
		hidden  struct{ term int }
		partial struct{ Term, index int }
		holder  struct{ Command any }
		unknown struct{ Term int }
	)
	Register(inner{})
	gob.Register(inner{})
	for _, example := range [][2]any{{0, 7}, {int64(5), 0}, {300, int8(0)}, {1, uint(0)}, {1, ""},
		{[]int{}, []int{1}}, {[]int{1}, 0}, {1, []int{}},
		{hidden{1}, hidden{}}, {partial{1, 2}, partial{}}, {inner{1, 2, "a"}, partial{}},
		{[]*inner{nil}, []*inner{}}, {nil, 0},
		{[]holder{{1}, {"a"}, {nil}, {inner{Term: 3}}}, []holder{}}, {holder{unknown{}}, holder{}},
		{[]any{nil, 1}, []any{}},
		{struct{ At time.Time }{time.Unix(5, 0)}, struct{ At time.Time }{}}} {
		ours, theirs := reflect.New(reflect.TypeOf(example[1])), reflect.New(reflect.TypeOf(example[1]))
		ours.Elem().Set(reflect.ValueOf(example[1]))
		theirs.Elem().Set(reflect.ValueOf(example[1]))
		ourError, theirError := both(example[0], ours.Interface(), theirs.Interface())
		if (ourError == nil) != (theirError == nil) ||
			ourError == nil && !reflect.DeepEqual(ours.Interface(), theirs.Interface()) {
			t.Errorf("%#v into %#v: %v, %v; %v, %v",
				example[0], example[1], ours.Elem(), ourError, theirs.Elem(), theirError)
		}
	}
}

func TestDamagedBytesAreErrorsAtWorst(t *testing.T) {
	errors := 0
	for seed := range int64(3000) {
		data, _ := Append(nil, reflect.ValueOf(random(seed)))
		chance := rand.New(rand.NewSource(seed))
		data[chance.Intn(len(data))] = byte(chance.Intn(256))
		if Read(data[:len(data)-chance.Intn(2)], reflect.ValueOf(&outer{})) != nil {
			errors++
		}
	}
	if errors < 1000 {
		t.Errorf("only %d of 3000 were noticed", errors)
	}
}
