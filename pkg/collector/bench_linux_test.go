package collector

import (
	"runtime"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// BenchmarkHandlerOptions reports the writer's CPU time per record for a text file with each option. The handlers take turns
// with one batch, and each figure is the median of the batches. tests/bench reads the output.
func BenchmarkHandlerOptions(b *testing.B) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	options := []struct{ name, query string }{
		{"plain", ""},
		{"tz", "tz=Europe/Berlin"},
		{"layout", "layout={date}+{clock},{ms}+{level:5}+{logger}:+{msg}{fields}"},
		{"filter", "filter=file=orders.csv"},
	}
	var rigs []*rig
	for _, o := range options {
		urls := withRotation([]string{"file://DIR/a.log?" + o.query})
		rigs = append(rigs, newRigWith(b, Config{Dir: b.TempDir(), Handlers: urls, FSync: "never", fs: filesystem.OS{}}))
	}
	p, batch, payload := benchBatch(b)
	m := source.Message{Subject: p.subject, Reply: "r", Header: header(batch), IsBatch: true, Data: payload}
	costs := make([][]int64, len(rigs))
	for b.Loop() {
		for i, r := range rigs {
			start := threadCPUNanos(b)
			r.queue.Push(m)
			r.commitNext()
			costs[i] = append(costs[i], threadCPUNanos(b)-start)
			r.table.runs[p.id.Run].pending = progress{} // so that the same batch is new again
			r.out.take()
		}
	}
	for i, o := range options {
		if got, want := rigs[i].stats().Handlers[0].Records, uint64(b.N*batch.Count); got < want {
			b.Fatalf("%s: wrote %d records, want all %d", o.name, got, want)
		}
		slices.Sort(costs[i])
		b.ReportMetric(float64(costs[i][b.N/2])/float64(batch.Count), o.name+"-ns/record")
	}
}

func threadCPUNanos(b *testing.B) int64 {
	var t unix.Timespec
	testutil.Must(b, unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t))
	return t.Nano()
}
