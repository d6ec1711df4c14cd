package wire

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func BenchmarkBatchCheck(b *testing.B) {
	var p []byte
	var n uint64
	for len(p) < 256<<10 {
		n++
		p = append(p, line(n, `,"detail":"`+strings.Repeat("x", 100)+`"`)...)
	}
	batch := Batch{Run: testID.Run, First: 1, Last: n, Count: int(n), Oldest: 1, CRC: Checksum(p)}
	b.SetBytes(int64(len(p)))
	for b.Loop() {
		testutil.Must(b, batch.Check(p, testTail))
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(n), "ns/record")
}
