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
	// Each call of runtime.Callers walks the stack from its top, so it gets many frames at once.
	var callers [64]uintptr
	for depth := 0; ; depth += len(callers) {
		count := runtime.Callers(depth, callers[:])
		for _, caller := range callers[:count] {
			// This is where the call returns to, so the call itself lies before it.
			if runtime.FuncForPC(caller-1).Name() == "example.org/squall/go.step" {
				return true
			}
		}
		if count < len(callers) {
			return false
		}
	}
}
