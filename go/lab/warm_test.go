package lab

import (
	"runtime/metrics"
	"testing"
)

func TestGoroutinesBeginWithALargeStack(t *testing.T) {
	enlargeStacks()

	size := []metrics.Sample{{Name: "/gc/stack/starting-size:bytes"}}
	metrics.Read(size)
	if bytes := size[0].Value.Uint64(); bytes < 8<<10 {
		t.Errorf("a stack begins with %d bytes", bytes)
	}
}
