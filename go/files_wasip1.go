package squall

import (
	"runtime"
	"syscall"
	"unsafe"
)

//go:wasmimport wasi_snapshot_preview1 fd_sync
func hostSync(file int32) syscall.Errno

//go:wasmimport wasi_snapshot_preview1 fd_write
//go:noescape
func hostWrite(file int32, buffers unsafe.Pointer, count uint32, written *uint32) syscall.Errno

//go:wasmimport wasi_snapshot_preview1 fd_pwrite
//go:noescape
func hostWriteAt(file int32, buffers unsafe.Pointer, count uint32, offset uint64, written *uint32) syscall.Errno

//go:wasmimport wasi_snapshot_preview1 fd_fdstat_get
//go:noescape
func hostStatus(file int32, status *[3]uint64) syscall.Errno

// Squall puts these functions in the place of those of package syscall when it loads a module, and finds them
// by their names. The variable keeps them in the module, although no Go code calls them.
var kept [3]any

func init() { kept = [...]any{syncFile, writeFile, writeFileAt} }

// Replaces syscall.fd_sync.
func syncFile(file int32) syscall.Errno {
	if errno := hostSync(file); errno != 0 {
		return errno
	}
	reportSync()
	return 0
}

// Replaces syscall.fd_write. The buffers may hold addresses on the stack, so that must not move before the
// host has read them.
//
//go:nosplit
func writeFile(file int32, buffers unsafe.Pointer, count uint32, written *uint32) syscall.Errno {
	errno := hostWrite(file, buffers, count, written)
	if errno == 0 && *written > 0 && syncsWrites(file) {
		reportSync()
	}
	return errno
}

// Replaces syscall.fd_pwrite in the same way.
//
//go:nosplit
func writeFileAt(file int32, buffers unsafe.Pointer, count uint32, offset uint64, written *uint32) syscall.Errno {
	errno := hostWriteAt(file, buffers, count, offset, written)
	if errno == 0 && *written > 0 && syncsWrites(file) {
		reportSync()
	}
	return errno
}

// Whether a file was opened with O_SYNC or O_DSYNC, so that the host syncs each write.
func syncsWrites(file int32) bool {
	// The flags follow two bytes for the type.
	const flags = (syscall.FDFLAG_SYNC | syscall.FDFLAG_DSYNC) << 16

	var status [3]uint64
	return int(file) > syscall.Stderr && hostStatus(file, &status) == 0 && status[0]&flags != 0
}

// Gives a sync of the host its place among the writes, and waits for it if this goroutine can.
func reportSync() {
	out := &served.out
	out.u8(tagSync)
	if write := out.next(); !isInStep() {
		out.Wait(write)
	}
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
