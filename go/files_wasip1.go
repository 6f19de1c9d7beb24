package squall

import (
	"runtime"
	"syscall"
)

//go:wasmimport wasi_snapshot_preview1 fd_sync
func hostSync(file int32) syscall.Errno

// Keeps syncFile in the module, although no Go code calls it.
var kept any

func init() { kept = syncFile }

// Squall puts this function in the place of syscall.fd_sync when it loads a module, and finds both by their names.
func syncFile(file int32) syscall.Errno {
	if errno := hostSync(file); errno != 0 {
		return errno
	}
	out := &served.out
	out.u8(tagSync)
	if write := out.next(); !isInStep() {
		out.Wait(write)
	}
	return 0
}

// Whether this goroutine is the one that takes inputs, and so can't wait for one.
func isInStep() bool {
	for depth := 0; ; depth++ {
		place, _, _, ok := runtime.Caller(depth)
		if !ok || runtime.FuncForPC(place).Name() == "example.org/squall/go.step" {
			return ok
		}
	}
}
