package source

import (
	"bytes"
	crand "crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const fullStreamBytes = 64 << 10

// A fullStream holds messages that the log has, durable consumers that are disconnected, and stalled live readers.
type fullStream struct {
	sizes   []int    // of the payloads; those that do not fit are left out
	read    []uint64 // by each consumer
	stalled []uint64 // read by each live reader
	keep    Retention
}

// check purges once. Then a quarter of the stream is free, and only consumers that were behind by more than the rest
// have lost messages, each with one warning.
func (f fullStream) check(t *testing.T, nc *nats.Conn) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		testutil.Must(t, err)
	}
	ctx := testutil.Context(t)
	var (
		diagnostics bytes.Buffer
		synced      Position
	)
	name := crand.Text() // a stream can inherit the files of a deleted one of its name
	s, err := NewStream(nc, StreamOptions{
		Name: name, Prefix: name, Dir: t.TempDir(), MaxBytes: fullStreamBytes, Retention: f.keep, AbsenceTimeout: time.Hour,
		SyncedPosition: func() Position { return synced }, Diagnostics: slog.New(slog.NewTextHandler(&diagnostics, nil)),
	}, NewQueue(1<<20))
	must(err)
	st, err := s.js.CreateStream(ctx, s.config)
	must(err)
	upTo := []uint64{0} // bytes, by seq
	for _, size := range f.sizes {
		if _, err := s.js.Publish(ctx, name+".etl.w1", make([]byte, size)); errors.As(err, new(*jetstream.APIError)) {
			continue
		}
		info, err := st.Info(ctx)
		must(err)
		upTo = append(upTo, info.State.Bytes)
	}
	last := uint64(len(upTo) - 1)
	_, err = s.ensureStream(ctx)
	must(err)
	stored, err := s.fetchStoredAt(ctx, last)
	must(err)
	synced = Position{Stream: name, Created: st.CachedInfo().Created, Seq: last, Time: stored}
	for i, read := range f.read {
		_, err := st.CreateConsumer(ctx, jetstream.ConsumerConfig{
			Durable: fmt.Sprint("analyst", i), Metadata: map[string]string{streams.CheckpointKey: fmt.Sprint(min(read, last))},
		})
		must(err)
	}
	s.holds.readers = map[string]*hold{}
	for i, read := range f.stalled {
		c, err := st.CreateConsumer(ctx, jetstream.ConsumerConfig{
			Durable:  fmt.Sprint("live-", i),
			Metadata: map[string]string{streams.LiveKey: "true", streams.CheckpointKey: fmt.Sprint(min(read, last))},
		})
		must(err)
		s.holds.readers[c.CachedInfo().Name] = &hold{kind: liveHold, timeout: liveReaderTimeout, idle: time.Hour}
	}

	must(s.purgeSynced(ctx))
	info, err := st.Info(ctx)
	must(err)
	if info.State.Bytes > fullStreamBytes/4*3 {
		t.Errorf("%d of %d bytes stay, in %d messages", info.State.Bytes, fullStreamBytes, info.State.Msgs)
	}
	if info.State.Msgs == 0 && upTo[last]-upTo[last-1] <= fullStreamBytes/4*3 {
		t.Error("the last message is gone")
	}
	must(s.purgeSynced(ctx)) // repeats no warning
	info, err = st.Info(ctx)
	must(err)
	for i, read := range f.read {
		read = min(read, last)
		behind := upTo[last] - upTo[read]
		overrun := info.State.FirstSeq > read+1
		if overrun != (behind > fullStreamBytes/4*3) {
			t.Errorf("consumer %d is at %d, %d bytes behind, and the stream begins at %d", i, read, behind, info.State.FirstSeq)
		}
		if warnings := strings.Count(diagnostics.String(), fmt.Sprintf("consumer=analyst%d ", i)); warnings > 1 || overrun != (warnings == 1) {
			t.Errorf("consumer %d is overrun: %t, with %d warnings", i, overrun, warnings)
		}
	}
	for i, read := range f.stalled {
		read = min(read, last)
		if behind := upTo[last] - upTo[read]; behind <= fullStreamBytes/4 && info.State.FirstSeq > read+1 {
			t.Errorf("live reader %d is at %d, only %d bytes behind, and the stream begins at %d", i, read, behind, info.State.FirstSeq)
		}
	}
	heldByOthers := f.keep != Retention{} || slices.ContainsFunc(f.read, func(read uint64) bool { return read < info.State.FirstSeq })
	if !heldByOthers && info.State.Msgs > 1 && info.State.Bytes > fullStreamBytes/4 {
		t.Errorf("stalled readers hold %d of %d bytes, want at most a quarter", info.State.Bytes, fullStreamBytes)
	}
}

func TestPurgeFreesSpaceInFullStream(t *testing.T) {
	t.Parallel()
	_, nc := connect(t)
	small := slices.Repeat([]int{1}, 40)
	for name, f := range map[string]fullStream{
		"four equal messages":       {sizes: slices.Repeat([]int{16_000}, 4), read: []uint64{0}},
		"small ones first":          {sizes: append(slices.Clone(small), 20_000, 20_000, 20_000), read: []uint64{0}},
		"a large one that is read":  {sizes: append([]int{60_000}, small...), read: []uint64{1}},
		"one behind, one not":       {sizes: append([]int{60_000}, small...), read: []uint64{0, 2}},
		"stalled, small ones first": {sizes: append(slices.Clone(small), 15_000, 15_000), stalled: []uint64{0}},
		"one stalled far behind":    {sizes: append([]int{30_000}, small...), stalled: []uint64{0, 2}},
		"the last one fills it":     {sizes: []int{1, 62_000}},
		"kept for analysts":         {sizes: []int{50_000, 14_000}, keep: Retention{Bytes: 32 << 10}},
	} {
		t.Run(name, func(t *testing.T) { f.check(t, nc) })
	}
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 0))
		f := fullStream{sizes: []int{1 << r.IntN(16)}, keep: Retention{Bytes: int64(r.IntN(2)) << 15}}
		for range r.IntN(30) {
			f.sizes = append(f.sizes, r.IntN(1<<r.IntN(17)))
		}
		for range r.IntN(4) {
			f.read = append(f.read, r.Uint64N(uint64(len(f.sizes))))
		}
		for range r.IntN(3) {
			f.stalled = append(f.stalled, r.Uint64N(uint64(len(f.sizes))))
		}
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { f.check(t, nc) })
	}
}
