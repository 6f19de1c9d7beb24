// Package lab runs a solution of the Raft lab of MIT 6.824 and 6.5840 in Squall. `squall-guests lab` builds
// it together with a copy of the solution; it is no library for other programs.
//
// The module is loaded twice. The first time it makes a survey: it runs three servers by itself, and finds
// out from their behaviour which parts are written and which fields hold term, vote and log. The second time
// it gets these findings in an environment variable, and serves one server.
//
// A failure is harm that was done: it breaks a rule of Squall or one of [rules]. A departure from the paper
// is only a remark, which explains a failure or becomes a warning.
//
// # The survey
//
// survey.go has the script, cluster.go has the three servers that it leads, and samples.go records their
// fields. The files infer*.go find the fields that behaved like those of the paper. The result is the
// findings (findings.go), with the paths of these fields (layout.go, fields.go). confirm.go holds them
// against what a server sends and applies.
//
// # A server
//
// node.go is the life of a server. The harness stands in for everything around the solution: the network
// (network.go), the disk (storage.go) and the service (service.go). It reads the solution's state whenever
// that is whole (memory.go), judges it, and tells what has happened (story.go). blocked.go and indexes.go
// explain a server that is stuck or panics. warm.go prepares the memory from which all servers start.
// course.go takes the place of the service and the judges while Squall plays one of the course's tests.
//
// rules.go lists the rules and the departures. The harness looks for departures in each change of the state
// (judgechanges.go), in the steps of a leader (judgeleader.go), and in the answers to candidates
// (judgevote.go) and to leaders (judgeentries.go). elections.go counts votes and acknowledgements for that.
//
// The copy of the solution imports the packages labrpc, labgob, sync and deadlock from the folders here. Its
// locks, loops and assignments call the package shim, whose hooks lead back to the server.
//
// # Other Rafts
//
// The files package*.go use the same inference for any Raft on net/rpc. package.go is their introduction.
//
// A module has one thread, and switches goroutines only where they block. So the harness needs no locks.
package lab

import (
	"os"
	"reflect"
	"strconv"
	"strings"
	"time"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// Solution is what the generated main package knows of a solution.
type Solution struct {
	// Make is its function of that name.
	Make any
	// Methods are its exported methods.
	Methods []Method
}

// Method is a method that an RPC may name.
type Method struct {
	Name string
	// Place is its file and line.
	Place string
	// Of looks it up by a constant name. A variable name would make the linker keep all methods of all
	// packages.
	Of func(reflect.Value) reflect.Value
}

// The settings of the module, without their prefix.
type settings map[string]string

// Returns the environment variables that begin with SQUALL_.
func environment() settings {
	all := settings{}
	for _, variable := range os.Environ() {
		if setting, ok := strings.CutPrefix(variable, "SQUALL_"); ok {
			name, value, _ := strings.Cut(setting, "=")
			all[name] = value
		}
	}
	return all
}

// Returns a setting as a number; 0 if it is missing.
func (all settings) number(name string) int {
	number, _ := strconv.Atoi(all[name])
	return number
}

func (all settings) has(name string) bool { return all[name] != "" }

// Returns the field that the user has named for some state; empty if none.
func (all settings) field(what stateField) string { return all["field."+string(what)] }

// What all servers of a module share.
type setup struct {
	Solution
	layout *layout
	calls  map[string]*callLayout
	// Whether servers are restarted, so that what they promise has to be saved.
	crashes bool
	// Whether the tester lets an index come again on applyCh.
	allowsRepeats bool
	// Whether the tester never reads the persister's snapshot.
	mayWrapSnapshots bool
	// Whether this is a drill. Its network loses and delays nothing, and each server gets its own commands.
	isDrill bool
	// Whether Squall plays one of the course's tests, as course.go describes.
	isCourse bool
	// Until when replies may be late and goroutines preempted.
	calm time.Duration
	// Shortly before this time each server tells its state, for the report on a cluster that is stuck.
	deadline time.Duration
	// The same for the report on a panic.
	panicAt time.Duration
}

// Serve makes the survey or serves the solution, as the environment says. Call it in an init function.
func Serve(solution Solution) {
	all := environment()

	// The survey serves nothing. It hands its findings to Squall as remarks.
	if all.has("survey") {
		findings := survey(solution, all)
		squall.Serve(squall.About{}, nil)
		squall.Declare(squall.Traits{Remarks: findings.lines()})
		return
	}

	found := decodeFindings(all["findings"])
	for _, loop := range found.SpinningLoops {
		shim.Spins(loop)
	}

	// Squall asks for a black box where the log can't be read in the part that it tests.
	if all.has("blind") {
		found.Layout.Log = entriesLayout{}
	}

	// The course's tests get no report, so nothing has to be watched for one.
	if all.has("course") {
		found.Layout = layout{Term: found.Layout.Term, Leads: found.Layout.Leads}
	}

	shared := &setup{
		Solution:         solution,
		layout:           &found.Layout,
		calls:            callsOf(solution, found),
		crashes:          all.has("crashes"),
		allowsRepeats:    all.has("repeats"),
		mayWrapSnapshots: all.has("wraps"),
		isDrill:          all.has("drill"),
		isCourse:         all.has("course"),
		calm:             time.Duration(all.number("calm")),
		deadline:         time.Duration(all.number("deadline")),
		panicAt:          time.Duration(all.number("panic")),
	}

	squall.Serve(squall.About{Package: "your solution", Kinds: append(kinds(), waitNotice), Goroutines: true},
		shared.boot)
	squall.Declare(squall.Traits{
		HidesLog:          !shared.layout.showsLog(),
		HidesTermAndVote:  true,
		Saves:             true,
		DescribesMessages: true,
		DelaysMessages:    true,
		Rules:             rules,
	})
	warmUp()
}
