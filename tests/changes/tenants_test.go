//go:build unix

package changes

import (
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A client abuses a worker's credentials to start 300,000 runs of one record each, none of which ever ends. The collector's
// memory stays bounded, and the other worker's records all arrive.
func TestOpenRunsUseBoundedMemory(t *testing.T) {
	long.Full(t)
	needs.Linux(t, "/proc")
	harness.EachDelivery(t, func(t *testing.T, delivery string) {
		r := prepare(t, delivery, "app", "")
		r.env = []string{"GOGC=100"} // the limit below assumes the default
		r.start()
		good := r.worker("w2")
		r.log(good, 1000)
		memory := func() int64 {
			n, err := harness.ResidentBytes(r.collector.Pid())
			testutil.Must(t, err)
			return n
		}
		before := memory()
		most := int64(0)
		nc := r.server.Connect()
		for range 30 {
			tinyRuns(t, nc, "w1", 10_000)
			r.log(good, 10)
			most = max(most, memory())
		}
		t.Logf("%d MiB, then %d", before>>20, most>>20)
		if most-before > 200<<20 { // a full run table takes about 150 MiB; keeping all these runs would take twelve times that
			t.Errorf("the collector grew from %d to %d MiB", before>>20, most>>20)
		}
		r.finish(good)
	})
}

// A client sets another worker's subject as the reply subject of its requests, and also sends a batch with that worker's run
// id on its own subject. None of this may be attributed to that worker.
func TestWorkerCannotBeImpersonated(t *testing.T) {
	harness.EachDelivery(t, func(t *testing.T, delivery string) {
		r := newRig(t, delivery, "app", "")
		good := r.worker("w2")
		r.log(good, 100)
		nc := r.server.Connect()
		send := func(subject, header, payload string) {
			m := nats.NewMsg(subject)
			m.Data = []byte(payload)
			m.Reply = "logs.etl.w2"
			if header != "" {
				m.Header[wire.HeaderName] = []string{header}
			}
			testutil.Must(t, nc.PublishMsg(m))
		}
		for range 10 {
			send("logs.etl.w1", "", "hello") // the stream sends its acknowledgement to w2's subject
			send("$JS.API.INFO", "", "")
			send("$JS.API.STREAM.INFO.LOGS", "", "")
			send("$JS.API.STREAM.MSG.GET.LOGS", "", `{"seq":1}`)
			send("$JS.API.DIRECT.GET.LOGS", "", `{"seq":1}`)
			send("logs.etl.w1", "1 run="+r.runs["w2"]+" first=101 last=101 count=1 dropped=0 oldest=101 crc=00000000", "{}\n")
		}
		testutil.Must(t, natsclient.Flush(nc))
		r.log(good, 100)
		r.finish(good)
		text := testutil.ReadFile(t, r.logs[0].Path)
		own := 0
		for line := range strings.Lines(text) {
			if strings.Contains(line, `"worker":"w2"`) {
				own++
				if strings.Contains(line, `"foreign":true`) {
					t.Errorf("not w2's: %.300s", line)
				}
			}
		}
		if own != 201 || strings.Count(text, `"msg":"hello"`) != 10 {
			t.Errorf("%d records of w2, want 201", own)
		}
	})
}

// tinyRuns publishes n runs of a worker, each with one record.
func tinyRuns(t *testing.T, nc *nats.Conn, worker string, n int) {
	t.Helper()
	l := encode.GetLine()
	defer l.Free()
	l.Start(time.Now(), record.Info, "", "tiny")
	body := l.Finish(1 << 10)
	for range n {
		id := record.Identity{App: "etl", Worker: worker, Run: wire.NewRunID()}
		line := wire.AppendSeqEnd(wire.AppendTrailer(append([]byte(nil), body...), id), 1)
		b := wire.Batch{Run: id.Run, First: 1, Last: 1, Count: 1, Oldest: 1, CRC: wire.Checksum(line)}
		m := nats.NewMsg(wire.Subject("logs", id.App, id.Worker))
		m.Header[wire.HeaderName] = []string{string(b.AppendHeader(nil))}
		m.Data = line
		m.Reply = nats.NewInbox()
		testutil.Must(t, nc.PublishMsg(m))
	}
	testutil.Must(t, natsclient.Flush(nc))
}
