package lab

import (
	"bytes"
	"math/rand/v2"
	"regexp"
	"testing"
)

// Returns runs of equal bytes, most of them short.
func drawnCommand(chance *rand.Rand) (data []byte) {
	for range chance.IntN(8) {
		length := 1 + chance.IntN(1<<chance.IntN(12))
		data = append(data, bytes.Repeat([]byte{byte(chance.IntN(256))}, length)...)
	}
	return data
}

func TestACommandIsReadBackFromTheTextAroundItsWord(t *testing.T) {
	chance, plain := rand.New(rand.NewPCG(1, 1)), regexp.MustCompile(`^[a-z0-9]+$`)
	for range 5000 {
		number, data := leastNumber+chance.IntN(15*leastNumber), drawnCommand(chance)
		word := commandWord(number, data)
		text := `{"op":"set","value":"` + word + `","id":12}`

		found, _ := findCommand(text)
		if !plain.MatchString(word) || found != number || !bytes.Equal(commandData(text), data) {
			t.Fatalf("%s has the number %x and the bytes %x", text, found, commandData(text))
		}
	}
}

func TestAWordThatIsCutShortGivesABeginningOfItsCommand(t *testing.T) {
	chance := rand.New(rand.NewPCG(2, 2))
	for range 5000 {
		data := drawnCommand(chance)
		word := commandWord(leastNumber, data)
		if cut := word[:chance.IntN(len(word))]; !bytes.HasPrefix(data, commandData(cut)) {
			t.Fatalf("%s of %s has the bytes %x", cut, word, commandData(cut))
		}
	}
}
