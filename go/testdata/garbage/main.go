// Command garbage makes garbage for two seconds, and panics if its heap grows. Then it blocks in a step.
package main

import (
	"runtime"
	"time"

	"example.org/squall/go"
)

func main() {}

func init() {
	squall.Serve(squall.About{Package: "garbage"}, func(boot squall.Boot, out *squall.Effects) (squall.Node, error) {
		if boot.ID == 1 {
			out.Deadline = boot.Now + 1
		}
		return &server{}, nil
	})
}

type server struct{ recent [4096]*[64]*byte }

func (server *server) Step(now time.Duration, _ squall.Input, out *squall.Effects) {
	out.Deadline = now + 100*time.Microsecond
	for i := range 16 {
		server.recent[(int(now/time.Microsecond)+i)%len(server.recent)] = new([64]*byte)
	}
	if now > 2*time.Second {
		var stats runtime.MemStats
		if runtime.ReadMemStats(&stats); stats.HeapSys > 32<<20 {
			panic(stats.HeapSys)
		}
		select {}
	}
}
