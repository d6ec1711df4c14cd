//go:build unix

package harness

import (
	"runtime"
	"runtime/metrics"
	"strings"
)

const liveHeapCommand = "live-heap"

// LiveHeap returns the bytes that are reachable in a role's heap. Unlike [ResidentBytes], it does not depend on when the garbage
// collector last ran, or on which pages of the binary are mapped.
func (p *Process) LiveHeap() (bytes int64) {
	p.t.Helper()
	// Request would skip the reply to a command that is still running, such as BeginLog's.
	p.mu.Lock()
	next := len(p.lines)
	p.mu.Unlock()
	p.Send(liveHeapCommand)
	var reply string
	Until(p.t, "the heap size of "+p.command.Name, func() (found bool) {
		p.mu.Lock()
		defer p.mu.Unlock()
		for ; next < len(p.lines) && !found; next++ {
			reply, found = strings.CutPrefix(p.lines[next], liveHeapCommand+" ")
		}
		return found
	})
	p.decode(reply, &bytes)
	return bytes
}

func liveHeap() uint64 {
	runtime.GC()
	runtime.GC() // a sync.Pool keeps its items for one cycle
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
