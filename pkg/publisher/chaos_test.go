package publisher_test

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// At random, acknowledgements and messages are lost, batches are refused and rejected, the server restarts, and the buffer
// overflows. Every accepted record arrives once and in order, and the counts agree exactly.
func TestChaos(t *testing.T) {
	t.Parallel()
	var compressed atomic.Bool
	t.Cleanup(func() {
		if !compressed.Load() {
			t.Error("no batch was compressed")
		}
	})
	for seed := range uint64(6) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 1)) // the collector's
			b := startServer(t)
			c := startCollector(t, b, func(int, wire.Batch, []byte) action {
				switch n := random.IntN(100); {
				case n < 10:
					return loseAck
				case n < 20:
					return loseMessage
				case n < 25:
					return want
				case n < 30:
					return reject
				}
				return commit
			})
			cfg := config(b)
			cfg.Buffer, cfg.Batch, cfg.MaxRecord = 64<<10, 4<<10, 2<<10
			if seed%2 == 1 {
				cfg.BufferDir = t.TempDir()
			}
			switch seed % 3 {
			case 1:
				cfg.BlockTimeout = 20 * time.Millisecond // too short
			case 2:
				cfg.Overflow = "shed"
			}
			if seed >= 3 {
				cfg.BatchCompression = "s2"
			}
			publisher.SetAckTimeout(&cfg, 5*time.Millisecond)
			p := open(t, cfg)

			const writers, each = 4, 1500
			var wg sync.WaitGroup
			for w := range writers {
				wg.Go(func() {
					log := p.Logger(fmt.Sprint(w))
					for i := range each {
						level := record.Level(1 + (i+w)%5)
						log.Log(level, fmt.Sprint(i))
						if i == each/2 && w == 0 {
							b.stop()
							b.start()
						}
					}
				})
			}
			wg.Wait()
			closeAfterDrops(t, p)

			r := c.check(p)
			last := map[string]int{}
			for _, l := range r.lines {
				rec := parse(t, l)
				if rec.Logger == wire.OwnLogger {
					continue
				}
				var i int
				if _, err := fmt.Sscan(rec.Msg, &i); err != nil {
					t.Fatal(err)
				}
				if before, ok := last[rec.Logger]; ok && i <= before {
					t.Fatalf("logger %s: %d after %d, want a higher number", rec.Logger, i, before)
				}
				last[rec.Logger] = i
			}
			s := p.Stats()
			if reportedDrops, _ := r.reportedDrops(t); reportedDrops != s.Dropped {
				t.Errorf("got %d reported drops, want %d", reportedDrops, s.Dropped)
			}
			if cfg.BufferDir != "" {
				checkNoFiles(t, cfg.BufferDir)
			}
			c.mu.Lock() // a late copy of the last message may still arrive
			defer c.mu.Unlock()
			for _, b := range c.batches {
				if b.Enc != "" {
					compressed.Store(true)
				}
			}
			t.Logf("%d logged, %d dropped, %d messages, %d sent again", s.Logged, s.Dropped, c.messages, s.Resent)
		})
	}
}
