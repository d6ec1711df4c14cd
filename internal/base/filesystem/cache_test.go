package filesystem

import (
	"testing"
	"time"
)

func TestPageCacheIsDroppedOnlyAtHighWriteRates(t *testing.T) {
	const mb = 1 << 20
	for _, c := range []struct {
		name          string
		every         time.Duration
		step, percent int64 // bytes between two fsyncs; percentage dropped from the cache
	}{
		{"slow", time.Second, 1000, 0},
		{"100,000 records/s", time.Second, 25 * mb, 0},
		{"a slow writer that syncs rarely", time.Minute, 100 * mb, 0},
		{"saturated", time.Second, 300 * mb, 100},
		{"saturated, FSYNC=always", 10 * time.Millisecond, 4 * mb, 100},
	} {
		const start, syncs = 1000 * mb, 80
		now := time.Now()
		g, size, dropped := &burstDetector{startSize: start, startTime: now}, int64(start), int64(0)
		for range syncs {
			size, now = size+c.step, now.Add(c.every)
			if from, burst := g.observeSync(size, now); burst {
				dropped += size - from
			}
		}
		if want := syncs * c.step * c.percent / 100; dropped != want {
			t.Errorf("%s: %d bytes given back, want %d", c.name, dropped, want)
		}
	}
}
