// A single server that hides its log, keeps its commands in one save, and judges a rule of its own: it has at most 500 of them.
package main

import (
	"fmt"
	"time"

	"example.org/squall/go"
)

func init() {
	squall.Serve(squall.About{Package: "hidden"}, boot)
	squall.Declare(squall.Traits{HidesLog: true, HidesTermAndVote: true, Saves: true,
		Rules: []squall.Rule{{Name: "few commands", Demand: "a server has at most 500 commands"}}})
}

func main() {}

type server struct {
	saved   []byte
	entries []squall.Entry
	// The save and the request of each entry that is not applied.
	writes   []squall.Write
	requests []squall.Request
}

func boot(_ squall.Boot, out *squall.Effects) (squall.Node, error) {
	it := &server{saved: out.Saved(), entries: squall.DecodeEntries(out.Saved())}
	out.Apply(1, it.entries)
	out.Deadline = 0
	return it, nil
}

func (it *server) Step(_ time.Duration, input squall.Input, out *squall.Effects) {
	switch input := input.(type) {
	case squall.Wake:
		out.Deadline, out.Status = squall.Never, squall.Status{Role: squall.Leader, Term: 1, Leader: 1}
	case squall.Propose:
		entry := squall.Entry{Term: 1, Kind: squall.Command, Data: input.Command}
		it.entries, it.saved = append(it.entries, entry), squall.EncodeEntries(it.saved, []squall.Entry{entry})
		it.writes, it.requests = append(it.writes, out.Save(it.saved)), append(it.requests, input.Request)
		if len(it.entries) <= 500 {
			out.Held(0)
		} else {
			out.Broken(0, fmt.Sprintf("has %d commands", len(it.entries)))
		}
	case squall.Persisted:
		for len(it.writes) > 0 && it.writes[0] <= input.Write {
			at := len(it.entries) - len(it.writes)
			out.Accepted(it.requests[0], uint64(at+1), 1)
			out.Apply(uint64(at+1), it.entries[at:at+1])
			it.writes, it.requests = it.writes[1:], it.requests[1:]
		}
	}
}
