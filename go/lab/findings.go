package lab

import (
	"encoding/hex"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"example.org/squall/go"
)

// What a survey has found out about a solution.
//
// The exported fields are for the servers. They run in another instance of the module, so Squall hands these
// fields on in encoded form. The other fields are for the head of Squall's report.
type findings struct {
	Layout layout
	// The RPCs that the survey has seen, by the names of their methods.
	Calls map[string]*callLayout
	// Whether some requests for a vote only ask for a pre-vote.
	HasPreVotes bool
	// In a package whose vote is a name or an address: the field, with the value that stands for no vote.
	NoVote flag
	// The numbers of the solution's loops that never sleep.
	SpinningLoops []int

	// How the solution departs from the lab's API; empty if it does not.
	flaw string
	// Whether it departs from the API for snapshots.
	hasOwnSnapshotAPI bool
	// Whether no server has saved anything through elections and commands.
	neverSaves bool
	// In the trial of a package: the number of phases in which commands were applied.
	reigns int
	// In that trial too: the fields that fit some state equally well, the chosen one first.
	rivals map[stateField][]string
	// The number of parts that are written.
	written  int
	absences map[stateField]absence
	// The state for which the user has named a field that does not exist, and the fields that do.
	misnamed       stateField
	existingFields []string
}

// A part of the state of figure 2, by its name in the option --field.
type stateField string

const (
	termField   stateField = "term"
	voteField   stateField = "vote"
	logField    stateField = "log"
	baseField   stateField = "base"
	commitField stateField = "commit"
)

// Why a field is not found. If naming it would not help, unless is the condition under which it can be read.
type absence struct{ why, unless string }

// Returns the findings for Squall, each as name=value. crates/guests/src/go/findings.rs reads them.
func (found *findings) lines() (lines []string) {
	add := func(name, value string) {
		if value != "" {
			lines = append(lines, name+"="+value)
		}
	}

	add("encoded", hex.EncodeToString(encode(nil, reflect.ValueOf(found))))
	add("unusable", found.flaw)
	add("ownSnapshotAPI", fmt.Sprint(found.hasOwnSnapshotAPI))
	add("neverSaves", fmt.Sprint(found.neverSaves))
	add("written", fmt.Sprint(found.written))
	add("reigns", fmt.Sprint(found.reigns))
	add("role", found.Layout.Leads.Path.String())
	add("unknown", string(found.misnamed))
	add("fields", strings.Join(found.existingFields, " "))

	for what, name := range found.Layout.names() {
		add(string(what), name)
		add("why."+string(what), found.absences[what].why)
		add("unless."+string(what), found.absences[what].unless)
		add("rivals."+string(what), strings.Join(found.rivals[what], " "))
	}

	for method, call := range found.Calls {
		add("unread.call."+method, strings.Join(call.missingFields(), ", "))
		if call.Function == squall.RequestVote {
			add("grant", call.Agrees.Path.String())
		}
		if call.Function == squall.AppendEntries {
			add("append", method)
		}
	}

	slices.Sort(lines)
	return lines
}

// Reads the value of the line `encoded`.
func decodeFindings(encoded string) *findings {
	bytes, err := hex.DecodeString(encoded)
	if err != nil {
		panic("Squall hands the findings on as it got them")
	}

	found := &findings{}
	decode(bytes, reflect.ValueOf(found))
	return found
}
