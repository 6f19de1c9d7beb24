package main

import (
	"cmp"
	"math"

	"example.org/squall/go"
	"go.etcd.io/raft/v3"
)

// With `-ldflags=-X=main.settings=unusual` each boot draws settings that the library documents, but few clusters have.
var settings = "usual"

// Draws the values to which the library gives a meaning of their own.
func drawUnusualSettings(config *raft.Config) {
	switch squall.Choose(8) {
	case 0:
		// One entry in each message.
		config.MaxSizePerMsg = 0
	case 1:
		// No limit of its own.
		config.MaxSizePerMsg = cmp.Or(config.MaxInflightBytes, math.MaxUint64)
	}
	if squall.Choose(8) == 0 {
		// The same as MaxSizePerMsg.
		config.MaxCommittedSizePerReady = 0
	}
}
