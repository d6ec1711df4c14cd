package streams

import (
	"testing"
	"time"
)

// TestWhereToReadOn checks where reading resumes in a stream that does or does not match the saved position.
func TestWhereToReadOn(t *testing.T) {
	born, stored := time.Unix(1_800_000_000, 1).UTC(), time.Unix(1_800_000_100, 2).UTC()
	at := Position{Stream: "LOGS", Created: born, Seq: 100, Time: stored}
	as := func(f func(b *snapshot)) snapshot {
		b := snapshot{saved: at, name: "LOGS", created: born, first: 90, last: 200, stored: stored}
		f(&b)
		return b
	}
	for _, tt := range []struct {
		name       string
		b          snapshot
		seq        uint64
		wantReason bool
		missed     uint64
	}{
		{"the first time", as(func(b *snapshot) { b.saved = Position{} }), 90, false, 0},
		{"as it was left", as(func(b *snapshot) {}), 101, false, 0},
		{"nothing new", as(func(b *snapshot) { b.last = 100 }), 101, false, 0},
		{"all read, all purged", as(func(b *snapshot) { b.first, b.last, b.stored = 101, 100, time.Time{} }), 101, false, 0},
		{"purged as far as it was read", as(func(b *snapshot) { b.first, b.stored = 101, time.Time{} }), 101, false, 0},
		{"purged before it was read", as(func(b *snapshot) { b.first, b.stored = 151, time.Time{} }), 151, true, 50},
		{"purged wholly before it was read", as(func(b *snapshot) { b.first, b.stored = 201, time.Time{} }), 201, true, 100},
		{"another stream", as(func(b *snapshot) { b.name = "OTHER" }), 90, true, 0},
		{"made anew", as(func(b *snapshot) { b.created = born.Add(1) }), 90, true, 0},
		{"made anew and empty", as(func(b *snapshot) { b.created, b.first, b.last = born.Add(1), 1, 0 }), 1, true, 0},
		{"lost its end", as(func(b *snapshot) { b.last, b.stored = 99, time.Time{} }), 90, true, 0},
		{"lost everything", as(func(b *snapshot) { b.first, b.last, b.stored = 1, 0, time.Time{} }), 1, true, 0},
		{"numbers used again", as(func(b *snapshot) { b.stored = stored.Add(1) }), 90, true, 0},
		{"the known message is gone", as(func(b *snapshot) { b.stored = time.Time{} }), 90, true, 0},
		{"told, nothing read since", as(func(b *snapshot) { b.saved.Seq, b.saved.Time, b.stored = 89, time.Time{}, time.Time{} }), 90, false, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if from, reason, missed := tt.b.next(); from != tt.seq || (reason != "") != tt.wantReason || missed != tt.missed {
				t.Errorf("read from %d (%s), %d missed; want from %d, told %v, %d missed", from, reason, missed, tt.seq, tt.wantReason, tt.missed)
			}
		})
	}
}
