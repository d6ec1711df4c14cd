package publisher_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/s2"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Compressed batches hold the same lines. A batch that is resent, after a lost acknowledgement or a refusal, is identical
// byte for byte.
func TestCompressedBatchesAreResentUnchanged(t *testing.T) {
	b := startServer(t)
	const records = 5000
	cfg := config(b)
	cfg.Batch, cfg.MaxRecord, cfg.BatchCompression = 16<<10, 4<<10, "s2"
	p := open(t, cfg)
	for range records { // before a collector runs, so that batches are full
		p.Logger("test").Info(strings.Repeat("m", 100))
	}
	sent := map[[2]uint64][]byte{}
	again := 0
	c := startCollector(t, b, func(n int, batch wire.Batch, payload []byte) action {
		span := [2]uint64{batch.First, batch.Last}
		if before, ok := sent[span]; !ok {
			sent[span] = slices.Clone(payload)
		} else if again++; !bytes.Equal(before, payload) {
			t.Errorf("batch %+v was resent with another payload, want the same bytes", batch)
		}
		if batch.End {
			return commit
		}
		if batch.Count >= 30 { // the first and last batch may be too small to compress
			lines, err := s2.Decode(nil, payload)
			if batch.Enc != wire.S2 || err != nil || len(payload) > len(lines)/4 {
				t.Errorf("got %+v: %d bytes, %v; want valid S2 of at most %v bytes",
					batch, len(payload), err, len(lines)/4)
			}
		}
		if n%5 == 0 {
			return want
		}
		return commit
	})
	mustClose(t, p)
	if r := c.check(p); len(r.lines) != records {
		t.Errorf("got %d lines, want %d", len(r.lines), records)
	}
	if again == 0 {
		t.Error("nothing was sent again")
	}
}

// A batch that compression does not shrink is sent uncompressed: a single record, or random data.
func TestIncompressibleBatchIsSentPlain(t *testing.T) {
	b := startServer(t)
	c := startCollector(t, b, nil)
	cfg := config(b)
	cfg.BatchCompression = "s2"
	publisher.SetAckTimeout(&cfg, testutil.Timeout)
	p := open(t, cfg)
	var random strings.Builder
	for i := range 500 {
		fmt.Fprint(&random, wire.Checksum(fmt.Append(nil, i)))
	}
	for _, msg := range []string{"short", random.String(), strings.Repeat("abcdefgh", 500)} {
		p.Logger("test").Info(msg)
		testutil.Must(t, p.Flush(testutil.Context(t)))
	}
	mustClose(t, p)
	c.check(p)
	var enc []string
	for _, batch := range c.batches {
		enc = append(enc, batch.Enc)
	}
	if !slices.Equal(enc, []string{"", "", wire.S2, ""}) {
		t.Errorf("encodings of a short one, one without a pattern, one with, and the end: got %q; "+
			"want S2 for the third and none for the others",
			enc)
	}
}

// A collector that cannot read blocks gets plain lines: an older collector must not cause any loss.
func TestRejectedCompressionFallsBackToPlain(t *testing.T) {
	b := startServer(t)
	blocks := 0
	c := startCollector(t, b, func(_ int, batch wire.Batch, _ []byte) action {
		if batch.Enc != "" {
			blocks++
			return reject
		}
		return commit
	})
	cfg := config(b)
	cfg.BatchCompression = "s2"
	p := open(t, cfg)
	const records = 100
	for i := range records {
		p.Logger("test").Info(strings.Repeat(fmt.Sprint("long ", i), 1000))
	}
	mustClose(t, p)
	if r := c.check(p); len(r.lines) != records || blocks == 0 {
		t.Errorf("got %d lines, want %d; got %d blocks, want at least 1: %+v",
			len(r.lines), records, blocks, c.batches)
	}
}
