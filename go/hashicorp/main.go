// Command hashicorp is the Raft of Consul, Nomad and Vault, github.com/hashicorp/raft, as a module for Squall.
//
// The library runs unchanged, with its goroutines, its timers and its FileSnapshotStore. This package gives it a transport, stores for log
// and votes, and a state machine. A module has one thread, and goroutines take turns only where they block, so shared fields need no lock.
//
//go:debug randseednop=0
package main

import "example.org/squall/go"

// The rules that the module judges, by their numbers. Squall has no record for a step that breaks them.
const (
	noLaterEntries = iota
	noSkippedEntries
	noNeedlessRefusals
	noEndlessShutdown
	noEndlessTransfer
	noWrongLastEntry
	noForgottenMembers
	noIgnoredFailure
)

var rules = []squall.Rule{
	noLaterEntries:     {Name: "own log", Demand: "an append has no entry of a later term than its own"},
	noSkippedEntries:   {Name: "whole log", Demand: "the state machine gets every committed command"},
	noNeedlessRefusals: {Name: "fair votes", Demand: "a vote or pre-vote is refused only for a reason"},
	noEndlessShutdown:  {Name: "shutdown", Demand: "a shutdown waits only for the application"},
	noEndlessTransfer:  {Name: "ended transfer", Demand: "a leadership transfer ends with its term"},
	noWrongLastEntry:   {Name: "last entry", Demand: "a server has the entry that it takes for its last"},
	noForgottenMembers: {Name: "stored members", Demand: "a server starts with the members on its disk"},
	noIgnoredFailure:   {Name: "failed write", Demand: "after a failed write a server knows where its log ends"},
}

func main() {}

func init() {
	const noWindow = "the library leaves the appends in flight to its transport"
	squall.Serve(squall.About{
		Package:     "github.com/hashicorp/raft v1.8.0",
		Kinds:       kinds,
		Goroutines:  true,
		MoreChanges: true,
		Files:       squall.Journaled,
		Lacks: map[string]string{
			"sticky: true, check_quorum: false": "leaders always check their quorum",
			"eager_votes: true":                 "a candidate asks for votes once its term is durable",
			"max_inflight":                      noWindow,
			"max_inflight_bytes":                noWindow,
			"max_uncommitted_bytes":             "a leader has no limit for uncommitted commands",
			"max_early_bytes":                   "a follower keeps no entries that come early",
			"read: Lease":                       "it has no reads by lease",
			"read: Lease, max_drift":            "it has no reads by lease",
			"follower_reads":                    "followers can't ask their leader for a read index",
			"priorities":                        "it has no priorities",
			"membership_when_applied: true":     "members count once their entry is in the log",
		},
	}, boot)
	squall.Declare(squall.Traits{ShutsDown: true, StatesContents: true, Rules: rules, Knobs: declaredKnobs()})
	warmUp()
}
