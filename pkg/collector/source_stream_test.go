package collector

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The next collector writes what the stream stored while none was running, once, including foreign records. Messages that
// are committed and synced are purged from the stream.
func TestStreamBacklogIsWrittenOnceAndPurged(t *testing.T) {
	t.Parallel()
	r := newStreamRig(t)
	c := r.collector()
	p := r.publisher(t, "etl", "w1")
	p.log(30, record.Info, "l", "a")
	r.batch(p, 1, 10)
	r.put("logs.etl.x", "", []byte("hello"))
	r.awaitWritten(c, p, 10)
	closeNow(t, c)

	r.batch(p, 11, 20)
	r.batch(p, 11, 20) // its acknowledgement was lost
	r.put("logs.etl.x", "", []byte("hello again"))
	last := r.batch(p, 21, 30)
	c = r.collector()
	r.awaitWritten(c, p, 30)
	r.until("the stream is freed", func() bool { return r.info().State.FirstSeq == last && c.Stats().Stream.Committed == last })
	s := c.Stats()
	if s.Delivery != "stream" || s.Stream == nil || s.Stream.Name != "LOGS" || s.Stream.Committed != last || s.Stream.Trouble != "" || s.Duplicates != 10 {
		t.Errorf("got stats %+v, stream %+v; want stream delivery from LOGS, committed up to %v, "+
			"no trouble and 10 duplicates",
			s, s.Stream, last)
	}
	r.until("nothing is pending", func() bool { s := c.Stats().Stream; return s.Pending == 0 && s.Last == last })
	closeNow(t, c)
	r.checkComplete(p, 30)

	// A restart writes nothing new, and does not duplicate the foreign records.
	c = r.collector()
	testutil.Must(t, c.CatchUp(t.Context()))
	closeNow(t, c)
	r.checkComplete(p, 30)
	if n := strings.Count(r.read(), `"foreign":true`); n != 2 {
		t.Errorf("%d foreign records, want 2:\n%s", n, r.read())
	}
	if strings.Contains(r.read(), "not as the log left it") {
		t.Errorf("want no \"not as the log left it\" for an unchanged stream, got:\n%s", r.read())
	}
}

// Messages that are committed but not synced stay in the stream: after a power cut it would have the only copy.
func TestStreamPurgesOnlySyncedMessages(t *testing.T) {
	t.Parallel()
	r := newStreamRig(t)
	r.cfg.FSync = "24h"
	c := r.collector()
	p := r.publisher(t, "etl", "w1")
	p.log(40, record.Info, "l", "a")
	for first := uint64(1); first <= 30; first += 10 {
		r.batch(p, first, first+9)
	}
	r.awaitWritten(c, p, 30)
	held := func(n uint64) {
		r.until("the stream has been looked at", func() bool { return c.Stats().Stream.Messages >= n })
	}
	held(3)
	r.batch(p, 31, 40)
	held(4) // so another poll has followed the one that could have purged
	if first := r.info().State.FirstSeq; first != 1 {
		t.Errorf("the stream begins at %d, want 1: nothing is purged before it is synced", first)
	}
	closeNow(t, c)
	r.cfg.FSync = "10ms"
	c = r.collector()
	p.log(10, record.Info, "l", "a")
	last := r.batch(p, 41, 50)
	r.until("what is synced is freed", func() bool { return r.info().State.FirstSeq == last })
	closeNow(t, c)
	r.checkComplete(p, 50)
}

// After 32 MiB, the sync and the purge run without waiting for their intervals.
func TestStreamIsPurgedEarlyUnderLoad(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	r := newStreamRig(t)
	r.cfg.FSync = "24h"
	c := r.collector()
	p := r.publisher(t, "etl", "w1")
	const n = 180
	p.log(n, record.Info, "l", strings.Repeat("a", 250_000))
	for seq := range uint64(n) {
		r.batch(p, seq+1, seq+1)
	}
	r.awaitWritten(c, p, n)
	r.until("what was committed is freed", func() bool { return r.info().State.FirstSeq > n/4 })
	closeNow(t, c)
	r.checkComplete(p, n)
}

// A gap is reported at once. A stream cannot be asked to resend, whatever oldest record the header names.
func TestStreamGapIsReportedImmediately(t *testing.T) {
	r := newStreamRig(t)
	closeNow(t, r.collector()) // a new log would count the gap as unseen, not lost
	c := r.collector()
	p := r.publisher(t, "etl", "w1")
	p.log(10, record.Info, "l", "a")
	b, payload := p.batch(6, 10)
	b.Oldest = 1
	r.put(p.subject, header(b), payload)
	r.awaitWritten(c, p, 5)
	s := c.Stats()
	if s.Lost != 5 || s.Wanted != 0 {
		t.Errorf("got stats %+v, want Lost 5 and Wanted 0", s)
	}
	if !strings.Contains(r.read(), wire.MsgLost) {
		t.Errorf("want %q in the log, got:\n%s", wire.MsgLost, r.read())
	}
}

// The server restarts while the collector keeps running.
func TestStreamResumesAfterServerRestart(t *testing.T) {
	t.Parallel()
	r := newStreamRig(t)
	c := r.collector()
	p := r.publisher(t, "etl", "w1")
	for i := range uint64(5) {
		p.log(10, record.Info, "l", "a")
		r.batch(p, 10*i+1, 10*i+10)
		r.stopServer()
		r.startServer()
	}
	r.awaitWritten(c, p, 50)
	closeNow(t, c)
	r.checkComplete(p, 50)
	if strings.Contains(r.read(), "not as the log left it") {
		t.Errorf("want no \"not as the log left it\" in the log, got:\n%s", r.read())
	}
}

// A restart deletes the collector's consumer, and each reconnect postpones the missed heartbeat that would reveal it.
func TestStreamIsReadWhileTheServerKeepsRestarting(t *testing.T) {
	r := newStreamRig(t)
	c := r.collector()
	p := r.publisher(t, "etl", "w1")
	p.log(20, record.Info, "l", "a")
	r.batch(p, 1, 10)
	r.awaitWritten(c, p, 10)
	r.stopServer()
	r.startServer()
	r.batch(p, 11, 20)
	restart := time.NewTicker(time.Second)
	defer restart.Stop()
	r.until("the second batch is written", func() bool {
		select {
		case <-restart.C:
			r.stopServer()
			r.startServer()
		default:
		}
		return c.Stats().Written >= 20
	})
	closeNow(t, c)
	r.checkComplete(p, 20)
}

// Damage truncates the stream, so new messages reuse stream seqs that the log has committed. None of them is skipped,
// nothing is written twice, and nothing is purged that is not in the log.
func TestReusedStreamSeqsLoseNothing(t *testing.T) {
	for _, longer := range []bool{false, true} {
		t.Run(fmt.Sprint("longer=", longer), func(t *testing.T) {
			r := newStreamRig(t)
			r.cfg.Stream.Keep = "1h" // nothing is purged
			c := r.collector()
			p := r.publisher(t, "etl", "w1")
			p.log(100, record.Info, "l", "a")
			for first := uint64(1); first <= 40; first += 10 {
				r.batch(p, first, first+9)
			}
			r.awaitWritten(c, p, 40)
			closeNow(t, c)
			// The server comes back without the last two.
			r.stopServer()
			r.corruptStoreTail(2)
			r.startServer()
			last := uint64(50)
			if longer {
				last = 90
			}
			for first := uint64(41); first < last; first += 10 {
				r.batch(p, first, first+9)
			}
			c = r.collector()
			testutil.Must(t, c.CatchUp(t.Context()))
			closeNow(t, c)
			r.checkComplete(p, last) // after CatchUp everything is written
			if text := r.read(); !strings.Contains(text, "not as the log left it") {
				t.Errorf("want \"not as the log left it\" in the log, got:\n%s", text)
			}
		})
	}
}

// A new log first sees a run in its middle. If the stream was deleted while the collector ran, the beginning is lost. If
// not, an earlier log may have it. Either way the log reports the gap.
func TestFreshLogReportsMissingStartOfRun(t *testing.T) {
	for _, deleted := range []bool{false, true} {
		t.Run(fmt.Sprint("deleted=", deleted), func(t *testing.T) {
			r := newStreamRig(t)
			c := r.collector()
			lost, want := uint64(0), `"first":1,"last":20,`
			if deleted {
				testutil.Must(t, r.js.DeleteStream(t.Context(), "LOGS"))
				lost, want = 20, `"count":20,`+want
			}
			p := r.publisher(t, "etl", "w1")
			p.log(30, record.Info, "l", "a")
			r.batch(p, 21, 30)
			r.awaitWritten(c, p, 10)
			closeNow(t, c)
			if got := c.Stats().Lost; got != lost {
				t.Errorf("%d lost, want %d", got, lost)
			}
			if text := r.read(); strings.Count(text, want) != 1 || strings.Contains(text, "not as the log left it") != deleted {
				t.Errorf("want %s once, and a word on the stream if it was deleted:\n%s", want, text)
			}
		})
	}
}

// After a failed commit, the stream is read again from the last committed position.
func TestStreamRewindsAfterFailedCommit(t *testing.T) {
	r := newStreamRig(t)
	fs := &faultFS{FS: filesystem.OS{}, skipSync: true}
	r.cfg.fs = fs
	c := r.collector()
	p := r.publisher(t, "etl", "w1")
	p.log(100, record.Info, "l", "a")
	r.batch(p, 1, 10)
	r.awaitWritten(c, p, 10)
	fs.failWith(errors.New("no space left"))
	for first := uint64(11); first <= 100; first += 10 {
		r.batch(p, first, first+9)
		r.put("logs.etl.x", "", []byte("hello"))
	}
	r.until("the collector stalls", func() bool { return c.Stats().Stalled != "" })
	fs.repair()
	testutil.Must(t, c.CatchUp(t.Context()))
	closeNow(t, c)
	r.checkComplete(p, 100)
	if n := strings.Count(r.read(), `"foreign":true`); n != 9 {
		t.Errorf("%d foreign records, want 9", n)
	}
}

// A stream that could lose records is refused, with the reason. A stream that the collector created follows the settings.
func TestStreamSettingsAreCheckedAndApplied(t *testing.T) {
	t.Parallel()
	r := newStreamRig(t)
	bad := jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs.>"}, MaxAge: time.Hour}
	if _, err := r.js.CreateStream(t.Context(), bad); err != nil {
		t.Fatal(err)
	}
	r.cfg.NATS.URL = r.url
	_, err := Start(t.Context(), r.cfg)
	var refused *source.RefusedError
	if !errors.As(err, &refused) || !strings.Contains(err.Error(), "max age") || !strings.Contains(err.Error(), "discards old") {
		t.Fatalf(`start: got %v, want a refusal with "max age" and "discards old"`, err)
	}
	testutil.Must(t, r.js.DeleteStream(t.Context(), "LOGS"))
	r.cfg.Stream.MaxBytes = 10 << 20
	closeNow(t, r.collector())
	if c := r.info().Config; c.MaxBytes != 10<<20 || c.Discard != jetstream.DiscardNew || c.Storage != jetstream.FileStorage || c.MaxAge != 0 {
		t.Errorf("got stream %+v, want 10 MiB of file storage, DiscardNew and no max age", c)
	}
	r.cfg.Stream.MaxBytes, r.cfg.Stream.Compression = 20<<20, "s2"
	closeNow(t, r.collector())
	if c := r.info().Config; c.MaxBytes != 20<<20 || c.Compression != jetstream.S2Compression {
		t.Errorf("got stream %+v, want 20 MiB and S2 compression", c)
	}
	// A stream that an operator created keeps its settings.
	testutil.Must(t, r.js.DeleteStream(t.Context(), "LOGS"))
	testutil.Must(t, r.createStream(jetstream.StreamConfig{
		Name: "LOGS", Subjects: []string{"logs.>", "other.>"}, Discard: jetstream.DiscardNew, MaxBytes: 5 << 20,
		Metadata: map[string]string{"made-by": "logbraid"},
	}))
	c := r.collector()
	if got := r.info().Config.MaxBytes; got != 5<<20 {
		t.Errorf("got MaxBytes %d, want 5 MiB", got)
	}
	// Messages on other subjects are neither read nor purged.
	p := r.publisher(t, "etl", "w1")
	p.log(20, record.Info, "l", "a")
	theirs := r.put("other.x", "", []byte("not ours"))
	r.batch(p, 1, 10)
	r.batch(p, 11, 20)
	r.awaitWritten(c, p, 20)
	r.until("ours are freed", func() bool { return r.info().State.Msgs == 2 })
	if first := r.info().State.FirstSeq; first != theirs {
		t.Errorf("the stream begins at %d, not with another's message %d", first, theirs)
	}
	if strings.Contains(r.read(), "not ours") {
		t.Error("another's message is in the log")
	}
	// A change to unsafe settings while the collector is reading is reported.
	config := r.info().Config
	config.MaxAge = time.Hour
	if _, err := r.js.UpdateStream(t.Context(), config); err != nil {
		t.Fatal(err)
	}
	r.until("it is told", func() bool { return strings.Contains(r.read(), "the stream may lose records") })
}

// Committed messages are retained for readers, by size and by age.
func TestStreamRetainsBySizeAndAge(t *testing.T) {
	t.Parallel()
	r := newStreamRig(t)
	r.cfg.Stream.Keep = "64KiB"
	c := r.collector()
	p := r.publisher(t, "etl", "w1")
	p.log(300, record.Info, "l", strings.Repeat("x", 1000))
	for first := uint64(1); first <= 300; first++ {
		r.batch(p, first, first)
	}
	r.awaitWritten(c, p, 300)
	r.until("the rest is freed", func() bool { return r.info().State.Bytes < 80<<10 })
	if bytes := r.info().State.Bytes; bytes < 60<<10 {
		t.Errorf("only %d bytes are kept, want at least 60 KiB", bytes)
	}
	closeNow(t, c)

	r.cfg.Stream.Keep = "1h"
	c = r.collector()
	p.log(10, record.Info, "l", "young")
	r.batch(p, 301, 310)
	r.awaitWritten(c, p, 310)
	r.until("it has been looked at", func() bool { return c.Stats().Stream.Last == 301 })
	closeNow(t, c)
	if s := r.info().State; s.Msgs < 50 {
		t.Errorf("only %d messages are kept for an hour, want at least 50", s.Msgs)
	}
	r.cfg.Stream.Keep = "1s"
	c = r.collector()
	defer closeNow(t, c)
	r.until("what has aged is freed", func() bool { return r.info().State.Msgs == 1 })
}

// The writer's queue is bounded in bytes, however much the stream holds.
func TestStreamPrefetchIsBounded(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	r := newStreamRig(t)
	fs := &faultFS{FS: filesystem.OS{}, skipSync: true}
	r.cfg.fs = fs
	c := r.collector()
	fs.failWith(errors.New("no space left"))
	p := r.publisher(t, "etl", "w1")
	const n = 300
	p.log(n, record.Info, "l", strings.Repeat("x", 200<<10))
	for seq := range uint64(n) { // 60 MB; 40 may be queued or in flight
		r.batch(p, seq+1, seq+1)
	}
	r.until("as much is fetched as may be", func() bool { return c.Stats().QueuedBytes >= (24<<20)/2 })
	if most := c.Stats().QueuedBytes; most > (24<<20)+1<<20 {
		t.Errorf("got %d queued bytes, want at most 25 MiB", most)
	}
	fs.repair()
	r.awaitWritten(c, p, n)
	closeNow(t, c)
	r.checkComplete(p, n)
}

// Only synced messages are purged, so a stream that fills cannot wait for a long sync interval.
func TestFillingStreamIsSyncedEarly(t *testing.T) {
	t.Parallel()
	r := newStreamRig(t)
	r.cfg.FSync = "24h"
	r.cfg.Stream.MaxBytes = 16 << 20
	r.collector()
	p := r.publisher(t, "etl", "w1")
	p.log(100, record.Info, "l", strings.Repeat("x", 100<<10))
	for seq := range seqs(1, 100) {
		r.batch(p, seq, seq)
	}
	testutil.Until(t, "a purge", func() bool { return r.info().State.Bytes <= 8<<20 })
}
