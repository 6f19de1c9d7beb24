package lab

// Squall initialises the module once, and starts each life of each server from an image of its memory. This
// file does work ahead of that image, so that the servers don't all repeat it. It only saves time.

import (
	"reflect"
	"runtime"
	"sync"
)

// Prepares the runtime and the caches that every server needs.
func warmUp() {
	enlargeStacks()

	// labgob makes a plan when it first meets a type.
	encode(nil, reflect.ValueOf(&envelope{}))
	encode(nil, reflect.ValueOf(&saved{}))
	encodeSnapshot(nil)

	// To look up a handler, reflection makes the type of a function that takes a receiver, arguments and a
	// reply. The first type with that number of parameters is slow to make.
	pointer := reflect.TypeFor[*envelope]()
	reflect.FuncOf([]reflect.Type{pointer, pointer, pointer}, nil, false)
}

// Makes goroutines begin with a stack that is large enough for an RPC.
//
// Go's first stack has 2 KiB, and is copied whenever it has to double. With two new goroutines for each RPC,
// that would be a seventh of a run. Go has no setting for the size, but takes the average that its last
// garbage collection has seen. So this function makes a collection while most goroutines have a deep stack.
func enlargeStacks() {
	// These outweigh the runtime's own goroutines.
	const goroutines = 24

	var deep, ended sync.WaitGroup
	deep.Add(goroutines)
	ended.Add(goroutines)
	collected := make(chan struct{})
	for range goroutines {
		go func() {
			defer ended.Done()
			withDeepStack(func() {
				deep.Done()
				<-collected
			})
		}()
	}

	deep.Wait()
	runtime.GC()
	close(collected)
	ended.Wait()
}

// Calls a function with more than 4 KiB of the stack in use. Go rounds that up to 8 KiB.
func withDeepStack(call func()) {
	var ballast [5 << 10]byte
	call()
	runtime.KeepAlive(&ballast)
}
