package collector

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/pkg/record"
)

// benchBatch returns a full batch of typical records: 250 bytes with an 80-byte message, three fields, eight loggers, and
// one warning in ten.
func benchBatch(b *testing.B) (*publisher, wire.Batch, []byte) {
	b.Helper()
	p := newPublisher("etl", "w1")
	size := 0
	for size < 250<<10 {
		seq := uint64(len(p.lines) + 1)
		level := record.Info
		if seq%10 == 0 {
			level = record.Warn
		}
		l := encode.GetLine()
		l.Start(time.Date(2026, 11, 21, 10, 0, 0, 123456789, time.UTC), level, fmt.Sprint("etl.load", seq/4%8), strings.Repeat("m", 80))
		l.Int("rows", int64(seq))
		l.Str("file", "orders.csv")
		l.Bool("ok", true)
		line := wire.AppendSeqEnd(wire.AppendTrailer(append([]byte(nil), l.Finish(maxLocalRecordLen)...), p.id), seq)
		l.Free()
		p.lines = append(p.lines, line)
		size += len(line)
	}
	batch, payload := p.batch(1, uint64(len(p.lines)))
	return p, batch, payload
}

func reportPerRecord(b *testing.B, records int) {
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(records), "ns/record")
}

// BenchmarkWriter measures the whole path from the queue to the files, including the journal and the acknowledgement.
func BenchmarkWriter(b *testing.B) {
	for _, c := range []struct {
		name string
		urls []string
	}{
		{"opaque", []string{"json://DIR/a.jsonl"}},
		{"level", []string{"json://DIR/a.jsonl?level=warn"}},
		{"two routes", []string{"json://DIR/a.jsonl?level=info", "json://DIR/b.jsonl?logger=etl.load1"}},
		{"by logger", []string{"json://DIR/{logger}.jsonl"}},
		{"text", []string{"file://DIR/a.log"}},
		{"json, text and console", []string{"json://DIR/a.jsonl", "file://DIR/a.log", "console://stderr?level=warn"}},
	} {
		b.Run(c.name, func(b *testing.B) {
			r := newRigWith(b, Config{Dir: b.TempDir(), Handlers: withRotation(c.urls), FSync: "never", ConsoleErr: io.Discard, fs: filesystem.OS{}})
			p, batch, payload := benchBatch(b)
			m := source.Message{Subject: p.subject, Reply: "r", Header: header(batch), IsBatch: true, Data: payload}
			b.SetBytes(int64(len(payload)))
			for b.Loop() {
				r.queue.Push(m)
				r.commitNext()
				r.table.runs[p.id.Run].pending = progress{} // so that the same batch is new again
				r.out.take()
			}
			reportPerRecord(b, batch.Count)
			if s := r.stats(); s.Rejected > 0 || s.Duplicates > 0 || s.Failures > 0 {
				b.Fatalf("got %+v, want no rejections, duplicates or failures", s)
			}
		})
	}
}

// withRotation adds rotation to the handlers, which keeps the files of a long benchmark small.
func withRotation(urls []string) []string {
	var out []string
	for _, url := range urls {
		if !strings.HasPrefix(url, "console") {
			sep := "?"
			if strings.Contains(url, "?") {
				sep = "&"
			}
			url += sep + "rotate=64MiB&keep=1"
		}
		out = append(out, url)
	}
	return out
}
