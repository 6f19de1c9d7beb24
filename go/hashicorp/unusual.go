package main

import (
	"math"

	"example.org/squall/go"
	"github.com/hashicorp/raft"
)

// With `-ldflags=-X=main.settings=unusual` each boot draws settings that the library documents, but few clusters have.
var settings = "usual"

func drawUnusualSettings(config *raft.Config) {
	config.RestoreCommittedLogs = squall.Choose(4) == 0
	config.NoSnapshotRestoreOnStart = squall.Choose(4) == 0
	config.TrailingLogs = [...]uint64{0, 1, math.MaxUint64, config.TrailingLogs}[squall.Choose(4)]
	if squall.Choose(4) == 0 {
		// The library blocks on a channel without a buffer.
		changes := make(chan bool)
		config.NotifyCh = changes
		go func() {
			for range changes {
				squall.Yield()
			}
		}()
	}
}
