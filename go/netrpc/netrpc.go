// Package netrpc runs a Raft that is written for net/rpc in Squall. `--implementation go:PATH` builds it
// together with a copy of the user's package; it is no library for other programs.
//
// The copy uses the packages in the folders here: rpc in place of the standard one, and tcp for the parts of
// net and net/http that listen and dial. They know nothing of Raft. The package lab finds the Raft's
// state and reports it to Squall, and knows nothing of connections. This package joins the two.
package netrpc

import (
	"os"
	"time"

	"example.org/squall/go"
	"example.org/squall/go/lab"
	"example.org/squall/go/netrpc/rpc"
	"example.org/squall/go/netrpc/tcp"
)

// Start is the type of the user's function SquallStart.
type Start = func(me int, addresses []string, apply func(string)) (raft any, submit func(string))

// Serve serves the Raft that start starts. Call it in an init function.
func Serve(start Start, options lab.PackageOptions) {
	lab.ServePackage(options, func(boot squall.Boot, out *squall.Effects, watcher lab.Watcher) squall.Node {
		me := int(boot.ID) - 1
		addresses := tcp.Begin(me, len(boot.Voters), boot.Rand, out)
		rpc.Watch(watcher)

		go func() {
			// Some Rafts draw their timeouts from the clock, so nodes must not start at the same instant.
			time.Sleep(time.Duration(boot.Rand.IntN(int(2 * time.Millisecond))))

			makeUsualFolders()
			watcher.Started(start(me, addresses, watcher.Apply))
		}()
		return node{watcher}
	})
}

// Makes the folders that programs expect on any machine.
func makeUsualFolders() {
	for _, folder := range []string{"/tmp", "/var/tmp"} {
		// This fails only if the Raft has put a file in that place, which it may.
		_ = os.MkdirAll(folder, os.ModePerm)
	}
}

// One life of a node.
type node struct{ lab.Watcher }

// Step implements [squall.Node].
func (n node) Step(now time.Duration, input squall.Input, out *squall.Effects) {
	n.Watcher.Step(now, input, out)
	if message, isMessage := input.(squall.Receive); isMessage {
		tcp.Deliver(message)
	}
}
