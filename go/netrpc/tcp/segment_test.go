package tcp

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"example.org/squall/go"
)

func TestASegmentArrivesAsItWasSentOrNotAtAll(t *testing.T) {
	chance := rand.New(rand.NewPCG(1, 1))
	for range 5000 {
		sent := &segment{purpose: carries, from: chance.Uint64(), to: chance.Uint64()}
		sent.number, sent.upTo = chance.Uint64(), chance.Uint64()
		sent.Payload = bytes.Repeat([]byte{'\n', byte(chance.IntN(256))}, chance.IntN(20))
		message := sent.encode()
		intact := squall.Receive{From: 1, Kind: message.Kind, Data: message.Data}

		isSame := func(other *segment) bool {
			return other.from == sent.from && other.to == sent.to && other.number == sent.number &&
				other.receipt == sent.receipt && bytes.Equal(other.Payload, sent.Payload)
		}
		if arrived, isIntact := decodeSegment(intact); !isIntact || !isSame(arrived) {
			t.Fatalf("%+v arrives as %+v", sent, arrived)
		}

		place := chance.IntN(len(intact.Data))
		flipped, cut, forged := intact, intact, intact
		flipped.Data = slices.Clone(intact.Data)
		flipped.Data[place] ^= 1 << chance.IntN(8)
		cut.Data = intact.Data[:place]
		forged.From = 2

		// The line for people has no checksum, so a flip there does no harm.
		if arrived, isIntact := decodeSegment(flipped); isIntact && !isSame(arrived) {
			t.Fatalf("%+v arrives as %+v", sent, arrived)
		}
		for _, damaged := range []squall.Receive{cut, forged} {
			if _, isIntact := decodeSegment(damaged); isIntact {
				t.Fatalf("%+v is accepted", damaged)
			}
		}
	}
}
