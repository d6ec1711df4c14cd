//go:build integration

package servers

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// TestCapacity measures the costs behind the model in docs/internals/performance.md#capacity-model. It asserts only that every record arrives.
// Run it with TEST_LONG=1 and -v. It has measured these costs, in CPU seconds per million records of about 240 bytes, for three NATS
// servers + collector. They are from nats-server 2.15.3 on loopback; other hardware has not been measured.
//
//	records per message   direct       stream       stream, 3 replicas
//	5                     18.5 + 9.7   22.4 + 5.5   41.6 + 6.3
//	100                   1.1 + 0.7    3.7 + 1.1    5.9 + 0.8
//	1,000                 1.1 + 0.6    3.7 + 0.7    6.3 + 1.0
func TestCapacity(t *testing.T) {
	long.Only(t)
	for _, setUp := range [][2]string{{"direct", "1"}, {"stream", "1"}, {"stream", "3"}} {
		t.Run(setUp[0]+" R"+setUp[1], func(t *testing.T) {
			f := newFleet(t, setUp[0])
			c := f.command("collector", "run", "--nats-url", f.urls, "--dir", f.dirs[0], "--handler", "json://"+f.dirs[0]+"/app.jsonl",
				"--partitions", "0-11/12", "--stream-replicas", setUp[1])
			harness.Until(t, "the collector", func() bool { return f.stats(0).Partitions != nil })
			servers := []*harness.Process{f.nodes[0].Process, f.nodes[1].Process, f.nodes[2].Process}
			total := 0
			for _, load := range []struct{ batch, messages int }{{5, 1000}, {100, 250}, {1000, 25}} {
				const workers = 30
				serversBefore := cpuSeconds(t, servers...)
				collectorBefore := cpuSeconds(t, c)
				var sending sync.WaitGroup
				for w := range workers {
					sending.Go(func() {
						if err := sendBatches(f.nodes[w%3].URL, fmt.Sprint("w", w), load.batch, load.messages); err != nil {
							t.Error(err)
						}
					})
				}
				sending.Wait()
				records := workers * load.batch * load.messages
				total += records
				harness.Until(t, "all records", func() bool { return f.stats(0).Written == uint64(total) })
				millions := float64(records) / 1e6
				t.Logf("%4d records a message: servers %.1f + collector %.1f CPU seconds per million records",
					load.batch, (cpuSeconds(t, servers...)-serversBefore)/millions, (cpuSeconds(t, c)-collectorBefore)/millions)
			}
		})
	}
}

// sendBatches is a worker whose batches have exactly so many records, of about 240 bytes.
func sendBatches(url, worker string, batch, messages int) error {
	nc, err := natsclient.Dial(url, nats.UserInfo("worker", password), nats.CustomInboxPrefix("_INBOX.worker"))
	if err != nil {
		return err
	}
	defer nc.Close()
	id := record.Identity{App: "trials", Worker: worker, Run: wire.NewRunID()}
	line := wire.AppendTrailer([]byte(`{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"etl.load","msg":"`+strings.Repeat("x", 92)+`"`), id)
	m := nats.NewMsg(wire.Subject("logs", id.App, worker))
	seq := uint64(0)
	for range messages {
		b := wire.Batch{Run: id.Run, First: seq + 1, Oldest: seq + 1, Last: seq + uint64(batch), Count: batch}
		for m.Data = m.Data[:0]; seq < b.Last; seq++ {
			m.Data = wire.AppendSeqEnd(append(m.Data, line...), seq+1)
		}
		b.CRC = wire.Checksum(m.Data)
		m.Header.Set(wire.HeaderName, string(b.AppendHeader(nil)))
		m.Header.Set(nats.MsgIdHdr, fmt.Sprint(id.Run, seq))
		if _, err := nc.RequestMsg(m, harness.HangTimeout); err != nil {
			return err
		}
	}
	return nil
}

// cpuSeconds sums utime and stime of proc(5), which count hundredths.
func cpuSeconds(t *testing.T, processes ...*harness.Process) (seconds float64) {
	for _, p := range processes {
		_, stat, _ := strings.Cut(text(fmt.Sprintf("/proc/%d/stat", p.Pid())), ") ")
		for _, field := range strings.Fields(stat)[11:13] {
			ticks, err := strconv.ParseFloat(field, 64)
			testutil.Must(t, err)
			seconds += ticks / 100
		}
	}
	return seconds
}
