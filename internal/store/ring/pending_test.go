package ring

import (
	"bytes"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestAllPendingRecordsYieldsEachOnceAcrossSegments(t *testing.T) {
	r := createUnlimited(t, t.TempDir())
	var want, got []byte
	var cursor uint64
	for round := range 3 {
		for range 400 {
			b := body(record.Info, 1000, "m")
			want = append(want, line(b, mustAppend(t, r, b))...)
		}
		if round == 0 {
			want = want[len(releaseBatches(t, r, 3)):]
		}
		for next, l := range r.AllPendingRecords(cursor) {
			got = append(got, l...)
			cursor = next
		}
	}
	if len(r.extraSegments) < 6 {
		t.Fatalf("got %d further segments, too few for any to be on disk only", len(r.extraSegments))
	}
	if !bytes.Equal(got, want) {
		t.Errorf("got %d bytes of records, want the %d that are pending, in order", len(got), len(want))
	}
}
