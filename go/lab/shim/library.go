package shim

import (
	"fmt"
	"math/rand"
	"os"
	"time"
)

// Each of these takes a function of the standard library and returns its replacement. So the solution still
// uses its imports.

// Seed replaces rand.Seed by nothing. In the course all servers share one source; here the same seed would
// give them the same timeouts.
func Seed(any) func(int64) { return func(int64) {} }

// NewSource replaces rand.NewSource by the server's own source, for the same reason.
func NewSource(any) func(int64) rand.Source { return func(int64) rand.Source { return source{} } }

type source struct{}

func (source) Int63() int64   { return rand.Int63() }
func (source) Uint64() uint64 { return rand.Uint64() }
func (source) Seed(int64)     {}

// OpenFile replaces os.OpenFile: a log file is standard output.
func OpenFile(any) func(string, int, os.FileMode) (*os.File, error) {
	return func(string, int, os.FileMode) (*os.File, error) { return os.Stdout, nil }
}

// Create replaces os.Create in the same way.
func Create(any) func(string) (*os.File, error) {
	return func(string) (*os.File, error) { return os.Stdout, nil }
}

// Mkdir replaces os.Mkdir and os.MkdirAll by nothing.
func Mkdir(any) func(string, os.FileMode) error {
	return func(string, os.FileMode) error { return nil }
}

// Remove replaces os.Remove and os.RemoveAll by nothing.
func Remove(any) func(string) error { return func(string) error { return nil } }

// Fatal replaces log.Fatal and log.Fatalln by a panic, which names its place.
func Fatal(any) func(...any) { return func(values ...any) { panic(fmt.Sprint(values...)) } }

// Fatalf replaces log.Fatalf in the same way.
func Fatalf(any) func(string, ...any) {
	return func(format string, values ...any) { panic(fmt.Sprintf(format, values...)) }
}

// Getwd replaces os.Getwd.
func Getwd(any) func() (string, error) { return func() (string, error) { return "/", nil } }

// By how much the solution's clock is ahead of the simulated one.
var ahead time.Duration

// Simulated time stands still while code runs, and a sleep ends exactly when it should. A real clock has
// moved on by then, and solutions rely on that: they sleep until a deadline, and ask whether it is past.
func now() time.Time {
	ahead += time.Nanosecond
	return time.Now().Add(ahead)
}

// Now replaces time.Now by a clock that never gives the same time twice.
func Now(any) func() time.Time { return now }

// Since replaces time.Since, with that clock.
func Since(any) func(time.Time) time.Duration {
	return func(then time.Time) time.Duration { return now().Sub(then) }
}

// Until replaces time.Until, with that clock.
func Until(any) func(time.Time) time.Duration {
	return func(then time.Time) time.Duration { return then.Sub(now()) }
}
