package streams

import (
	"testing"
	"time"
)

// TestResumePointMatchesSavedPosition checks where reading resumes in a stream that does or does not match the saved position.
func TestResumePointMatchesSavedPosition(t *testing.T) {
	created, stored := time.Unix(1_800_000_000, 1).UTC(), time.Unix(1_800_000_100, 2).UTC()
	at := Position{Stream: "LOGS", Created: created, Seq: 100, Time: stored}
	snapshotWith := func(f func(b *streamState)) streamState {
		b := streamState{saved: at, name: "LOGS", created: created, first: 90, last: 200, storedAt: stored}
		f(&b)
		return b
	}
	for _, tt := range []struct {
		name       string
		b          streamState
		seq        uint64
		wantReason bool
		missed     uint64
	}{
		{"the first time", snapshotWith(func(b *streamState) { b.saved = Position{} }), 90, false, 0},
		{"as it was left", snapshotWith(func(b *streamState) {}), 101, false, 0},
		{"nothing new", snapshotWith(func(b *streamState) { b.last = 100 }), 101, false, 0},
		{"all read, all purged", snapshotWith(func(b *streamState) { b.first, b.last, b.storedAt = 101, 100, time.Time{} }), 101, false, 0},
		{"purged as far as it was read", snapshotWith(func(b *streamState) { b.first, b.storedAt = 101, time.Time{} }), 101, false, 0},
		{"purged before it was read", snapshotWith(func(b *streamState) { b.first, b.storedAt = 151, time.Time{} }), 151, true, 50},
		{"purged wholly before it was read", snapshotWith(func(b *streamState) { b.first, b.storedAt = 201, time.Time{} }), 201, true, 100},
		{"another stream", snapshotWith(func(b *streamState) { b.name = "OTHER" }), 90, true, 0},
		{"made anew", snapshotWith(func(b *streamState) { b.created = created.Add(1) }), 90, true, 0},
		{"made anew and empty", snapshotWith(func(b *streamState) { b.created, b.first, b.last = created.Add(1), 1, 0 }), 1, true, 0},
		{"lost its end", snapshotWith(func(b *streamState) { b.last, b.storedAt = 99, time.Time{} }), 90, true, 0},
		{"lost everything", snapshotWith(func(b *streamState) { b.first, b.last, b.storedAt = 1, 0, time.Time{} }), 1, true, 0},
		{"numbers used again", snapshotWith(func(b *streamState) { b.storedAt = stored.Add(1) }), 90, true, 0},
		{"the known message is gone", snapshotWith(func(b *streamState) { b.storedAt = time.Time{} }), 90, true, 0},
		{"told, nothing read since", snapshotWith(func(b *streamState) { b.saved.Seq, b.saved.Time, b.storedAt = 89, time.Time{}, time.Time{} }), 90, false, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if from, reason, missed := tt.b.resumePoint(); from != tt.seq || (reason != "") != tt.wantReason || missed != tt.missed {
				t.Errorf("read from %d (%s), %d missed; want from %d, told %v, %d missed", from, reason, missed, tt.seq, tt.wantReason, tt.missed)
			}
		})
	}
}
