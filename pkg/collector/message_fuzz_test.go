package collector

import (
	"bytes"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// FuzzMessage sends an arbitrary message between two valid batches. The collector must not crash. The valid batches are
// written, unless the message is itself a consistent batch of their run. The log gets only whole lines with all keys, each
// once and in order.
func FuzzMessage(f *testing.F) {
	p := newPublisher("etl", "w1")
	p.id.Run = "fuzzfuzzfu"
	p.log(3, record.Info, "l", "m")
	p.drop(2)
	p.log(3, record.Warn, "l.x", "n")
	for _, seqs := range [][2]uint64{{1, 1}, {2, 3}, {2, 8}, {6, 8}, {8, 8}} {
		b, payload := p.batch(seqs[0], seqs[1])
		f.Add(p.subject, header(b), payload)
		f.Add("logs.etl.w2", header(b), payload)
		block := compressedMessage(p.subject, b, payload)
		f.Add(p.subject, block.Header, block.Data)
		f.Add(p.subject, strings.Replace(header(b), "dropped=2", "dropped=0", 1), payload)
	}
	f.Add(p.subject, header(wire.Batch{Run: p.id.Run, First: 9, Last: 8, Dropped: 2, Oldest: 9, End: true}), []byte{})
	f.Add("lo\x80s.etl.w1", "1 run=fuzzfu first=9 last=8 count=0 dropped=2 oldest=9 crc=00000000 end=1", []byte{}) // leaves records unseen
	f.Add("logs.etl.x", "", []byte(`{"msg":"hi","level":30,"time":1700000000}`))
	f.Add("logs.etl.x", "", []byte("plain\r\n\x1b[2J\xff\x00"))
	f.Add("logs", "1", []byte("\n\n"))
	f.Add("logs..", "1 run=\n", []byte(`{"time":"`))

	f.Fuzz(func(t *testing.T, subject, head string, payload []byte) {
		r := newRig(t, t.TempDir(), "json://DIR/app.jsonl", "file://DIR/app.log?level=warn", "json://DIR/by/{logger}.jsonl")
		r.enqueue(p, 1, 1)
		m := incomingMessage(subject, head, bytes.Clone(payload))
		m.IsBatch = head != ""
		r.queue.Push(m)
		for range 2 { // the queue takes a batch with the same header for a resend, so a damaged copy costs the publisher a retry
			r.enqueue(p, 2, 8)
			r.commitNext()
		}
		if err := r.stats().Stalled; err != "" {
			t.Fatalf("got stall %q, want none", err)
		}
		text, s := r.read("app.jsonl"), r.stats()
		if got := linesOfRun(text, p.id.Run); s.Rejected+s.Foreign+s.Wanted > 0 && got != p.text(1, 2, 3, 6, 7, 8) {
			t.Errorf("want records 1 to 3 and 6 to 8, got:\n%s", got)
		}
		last := map[string]uint64{}
		for line := range strings.Lines(text) {
			if _, ok := jsonline.ScanHead([]byte(line)); !ok || !strings.HasSuffix(line, "}\n") {
				t.Errorf("got %q, want a whole logbraid line", line)
			}
			tail, ok := jsonline.ScanTrailer([]byte(line))
			if run := string(tail.Run); !ok || tail.Seq <= last[run] {
				t.Errorf("got %q, want a logbraid line with a seq above %v", line, last[run])
			} else {
				last[run] = tail.Seq
			}
		}
		if s.Logged+s.Excess != s.Written+s.Dropped+s.Lost+s.Unseen {
			t.Errorf("got %+v, want Logged + Excess = Written + Dropped + Lost + Unseen", s.Totals)
		}
		if wrote := uint64(strings.Count(text, "\n")); wrote != s.Written+s.Foreign+s.Own {
			t.Errorf("got %d lines, want the sum of %d written, %d foreign and %d own",
				wrote, s.Written, s.Foreign, s.Own)
		}
	})
}
