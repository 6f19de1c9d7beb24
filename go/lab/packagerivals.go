package lab

// Many Rafts keep a copy of their state, such as the last one that they have saved. Both behave alike in a
// trial, but a rule that reads the copy misses what the Raft has forgotten. Such fields are rivals.
//
// A second trial tells them apart. It changes one field, and has a handler answer the same request again. If
// the answer changes, the Raft goes by that field. Nothing else of that trial is used.

import (
	"reflect"
	"slices"
	"strings"

	"example.org/squall/go"
)

// Begins the remark that names a field which the Raft goes by.
const usedPrefix = "used="

// Returns the field that was chosen for some state, and then the others that fit it; nil if there are none.
func (in *trialInference) rivalsFor(what stateField) []string {
	layout := &in.found.Layout
	all := map[stateField]path{termField: layout.Term, voteField: layout.Vote, logField: layout.Log.Slice}
	chosen := all[what]
	if chosen == nil || in.given.field(what) != "" {
		return nil
	}

	paths := in.servers.paths()
	own := paths[slices.IndexFunc(paths, func(path string) bool {
		return parsePath(path).String() == chosen.String()
	})]

	rivals := []string{own}
	for _, path := range paths {
		if path != own && in.fitsAsWell(what, path, own) {
			rivals = append(rivals, path)
		}
	}
	if len(rivals) == 1 {
		return nil
	}
	return rivals
}

// Whether a field might hold some state in place of the chosen one.
func (in *trialInference) fitsAsWell(what stateField, path, chosen string) bool {
	switch what {
	case termField:
		return slices.Contains(in.terms, path) && in.servers.hits(path, trueTerm, 0) > len(in.servers)/2
	case logField:
		_, isLog := in.chooseLog([]string{path}, false)
		return isLog
	}

	votes := slices.Concat(in.samples.voters, in.samples.candidates)
	if in.found.NoVote.Path != nil {
		blank := in.samples.fresh.numbers[path]
		isSet := votes.countWith(path, blank) <= votes.countWith(chosen, blank)
		return blank == in.found.NoVote.Value && isSet &&
			strings.Contains(strings.ToLower(lastName(path)), "vot")
	}

	enough := usually * float64(votes.hits(chosen, trueVote, in.found.Layout.FirstVote))
	for offset := range 2 {
		isOwnNumber := in.servers.hits(path, ownNumber, offset) == len(in.servers)
		fits := float64(votes.hits(path, trueVote, offset)) >= enough
		if fits && !isOwnNumber && in.holdsOnlyServers(path, offset) {
			return !in.isTaken(path)
		}
	}
	return false
}

// Goes through the rivals with what the second trial has shown. Returns the copies, if one was chosen in
// place of a field that the Raft goes by. Notes the rivals that are left.
func (in *trialInference) settleRivals() (copies []string) {
	isUsed := func(path string) bool {
		return slices.Contains(strings.Fields(in.given["probes"]), usedPrefix+path)
	}

	for _, what := range persistentFields {
		rivals := in.rivalsFor(what)
		switch unused := slices.DeleteFunc(slices.Clone(rivals), isUsed); {
		case rivals == nil || isUsed(rivals[0]):
		case len(unused) < len(rivals):
			copies = append(copies, unused...)
		default:
			in.found.rivals[what] = rivals
		}
	}
	return copies
}

// A node in the second trial.
type probingNode struct {
	*trialNode
	// The paths of all rivals that are not known to be used, and their values when the node started.
	rivals []string
	fresh  *sample
	// Only one request is probed at a time.
	isProbing bool
}

// Started implements [Watcher].
func (n *probingNode) Started(raft any, submit func(string)) {
	n.trialNode.Started(raft, submit)
	n.fresh = newSample(n.raft)
}

// Handle implements [CallWatcher]. It probes the first requests of each method in each part of a phase.
func (n *probingNode) Handle(call *IncomingCall) (squall.Message, error) {
	const probedCalls = 6

	label, err := n.trialNode.Handle(call)
	if err != nil || n.fresh == nil || n.isProbing || n.handled[call.Method] > probedCalls {
		return label, err
	}

	n.isProbing = true
	n.rivals = slices.DeleteFunc(n.rivals, func(path string) bool {
		isUsed := n.decides(path, call)
		if isUsed {
			n.out.Remark(usedPrefix + path)
		}
		return isUsed
	})
	n.isProbing = false
	return label, err
}

// Whether another value in a field changes the answer to a request.
func (n *probingNode) decides(path string, call *IncomingCall) bool {
	field := parsePath(path).in(n.raft)
	if !field.CanAddr() {
		return false
	}

	// Reflection refuses to set a private field, but not the memory at its address.
	field = reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem()
	for _, other := range n.otherValues(path, field) {
		usual, own := answerAgain(call), reflect.ValueOf(field.Interface())
		field.Set(other)
		changed := answerAgain(call)
		field.Set(own)

		if changed != "" && changed != usual && answerAgain(call) == usual {
			return true
		}
	}
	return false
}

// Returns values that a field could have had: the one from the node's start, and another.
func (n *probingNode) otherValues(path string, field reflect.Value) (values []reflect.Value) {
	if field.Kind() == reflect.Slice {
		// A log without its entries may well stop the Raft, so the numbers get their turn before.
		if length := len(n.fresh.lists[path]); len(n.applied) > 0 && length < field.Len() {
			values = append(values, field.Slice3(0, length, length))
		}
		return values
	}

	if field.Kind() == reflect.String {
		return append(values, reflect.Zero(field.Type()), reflect.ValueOf("other").Convert(field.Type()))
	}
	if number, _ := leaf(field); isInteger(field) {
		for _, other := range []int{number + 1, n.fresh.numbers[path]} {
			values = append(values, reflect.ValueOf(other).Convert(field.Type()))
		}
	}
	return values
}

// Runs the handler of a call once more, and describes its reply; empty if it fails or panics.
func answerAgain(call *IncomingCall) (answer string) {
	reply := call.Reply
	defer func() {
		call.Reply = reply
		_ = recover()
	}()

	call.Reply = reflect.New(reply.Type().Elem())
	if call.Run() != nil {
		return ""
	}
	return string(describe("reply", call.Reply).text)
}
