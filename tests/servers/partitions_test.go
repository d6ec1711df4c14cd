//go:build integration && unix

package servers

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const mapping = `mappings { "logs.*.*": "logs.{{partition(12,1,2)}}.{{wildcard(1)}}.{{wildcard(2)}}" }`

func (s *testCollector) withPartitions(partitions string) *testCollector {
	s.stop()
	s.Partitions = partitions
	return s
}

func (s *testCollector) expectBlocked(by string) {
	s.t.Helper()
	harness.Until(s.t, "health to name "+by, func() bool { return strings.Contains(s.running.Stats().Blocked, by) })
}

// A batch is written, its acknowledgement is lost, and the partition moves twice before the worker resends it.
func TestResentBatchAfterHandover(t *testing.T) {
	bothDeliveries(t, func(t *testing.T, delivery string) {
		server, ledgers := serve(t, mapping), t.TempDir()
		proxy := harness.StartProxy(t, server.Addr())
		a, b, c := newTestCollector(t, server.URL, delivery), newTestCollector(t, server.URL, delivery), newTestCollector(t, server.URL, delivery)
		link := harness.StartProxy(t, server.Addr())
		a.NATS.URL = link.URL()
		a.withPartitions("0-11/12").start()
		b.withPartitions("3/12").expectStartFails(a.Dir)
		w := harness.StartWorker(t, "w1", harness.WorkerSpec{Ledger: ledgers, Serve: true}, harness.PlainEnv(proxy.URL(), "w1"))
		w.Log(10)
		w.Flush()
		proxy.Set(harness.Pass, harness.Drop)
		w.Log(1)
		harness.Until(t, "the batch in the first log", func() bool { return a.running.Stats().Written == 11 })
		proxy.Set(harness.Drop, harness.Drop)
		link.Close() // to the others, as if it were killed
		a.stop()
		a.NATS.URL = server.URL

		b.withPartitions("0-9/10").expectStartFails("must end in /12")
		b.withPartitions("0-11/12").start().expectBlocked(a.Dir)
		a.withPartitions("none/12").start().stop()
		harness.Until(t, "the handover", func() bool { return b.running.Stats().Blocked == "" })
		if b.stop(); delivery == "stream" { // in direct delivery a clean stop frees them
			b.withPartitions("none/12").start().stop()
		}
		c.withPartitions("0-11/12").start().stop()
		c.start()
		proxy.Set(harness.Pass, harness.Pass)
		proxy.Cut()
		w.Log(10)
		w.Flush()
		c.withPartitions("none/12").start().stop()
		a.withPartitions("0-11/12").start()
		w.Log(10)
		w.Finish()
		testutil.Must(t, a.running.CatchUp(timeoutContext(t)))
		a.stop()
		checkCombinedLogs(t, ledgers, a.Dir, b.Dir, c.Dir)
	})
}

// checkCombinedLogs holds the logs against the workers' ledgers: each record is in one of them, once.
func checkCombinedLogs(t *testing.T, ledgers string, dirs ...string) {
	t.Helper()
	var files []string
	for _, dir := range dirs {
		files = append(files, filepath.Join(dir, "app.jsonl"))
	}
	harness.CheckExcept(t, ledgers, checker.Destination{Path: dirs[0], Files: files}, checker.OutOfOrder) // a run returns to an earlier file
	for _, file := range files {
		if alarm := regexp.MustCompile(`records lost.*|not as the log left it.*`).FindString(text(file)); alarm != "" {
			t.Errorf("%s: %s", file, alarm)
		}
	}
	if report, err := verify.Check(t.Context(), dirs, verify.Options{}); err != nil || report.Copies > 0 {
		t.Errorf("verify: %v, %+v", err, report.Report)
	}
	harness.Start(t, harness.Command{Args: append([]string{harness.Program(t, "collector"), "verify"}, dirs...)}).WaitOK()
}

// The shipped mapping also covers foreign subjects that are not PREFIX.app.worker.
func TestForeignRecordsWithTheShippedMapping(t *testing.T) {
	t.Parallel()
	server := serve(t, regexp.MustCompile(`(?ms)^mappings \{.*?^\}`).FindString(text("../../deploy/nats/partitions.conf")))
	s, nc := newTestCollector(t, server.URL, "direct").withPartitions("0-11/12").start(), server.Connect()
	for subject, worker := range map[string]string{"logs.etl": "", "logs.etl.cron": "cron", "logs.etl.db.example.com": "db.example.com"} {
		_, err := nc.Request(subject, []byte("done"), harness.HangTimeout)
		if testutil.Must(t, err); s.count(`"app":"etl","worker":"`+worker+`"`) != 1 {
			t.Errorf("%s is not in the log as worker %q", subject, worker)
		}
	}
}

func TestPartitionMisconfiguration(t *testing.T) {
	mapped := func(t *testing.T, config string) {
		server := serve(t, config)
		s := newTestCollector(t, server.URL, "direct").withPartitions("0-11/12").start()
		for _, name := range []string{"w1", "w2"} {
			harness.StartWorker(t, name, harness.WorkerSpec{Serve: true}, harness.PlainEnv(server.URL, name)).Log(1)
		}
		s.expectBlocked("partition(12,1,2)")
	}
	runConcurrently(t, map[string]func(*testing.T){
		"no mapping":     func(t *testing.T) { mapped(t, "") },
		"another number": func(t *testing.T) { mapped(t, strings.Replace(mapping, "12", "7", 1)) },
		"no JetStream": func(t *testing.T) {
			newTestCollector(t, harness.StartServer(t, harness.ServerSpec{Config: mapping}).URL, "direct").withPartitions("0-11/12").checkEndToEnd()
		},
		"directory lost": func(t *testing.T) {
			url := serve(t, mapping).URL
			lost, heir := newTestCollector(t, url, "stream").withPartitions("0-11/12").start(), newTestCollector(t, url, "stream")
			heir.Stream.Name = lost.running.Stats().Stream.Name
			lost.stop()
			lost.log(100)
			other := newTestCollector(t, url, "stream").withPartitions("0-11/12").start()
			other.expectBlocked("LOGBRAID_STREAM=" + heir.Stream.Name)
			heir.withPartitions("none/12").start().expectRows(100)
			other.log(50)
			other.expectRows(50)
		},
		"from one stream to partitions and back": func(t *testing.T) {
			s := newTestCollector(t, serve(t, mapping).URL, "stream").start()
			s.stop()
			s.log(10)
			s.withPartitions("0-11/12").expectStartFails("LOGBRAID_DELIVERY=direct")
			s.Delivery = "direct"
			s.withPartitions("").start()
			s.Delivery = "stream"
			s.withPartitions("0-11/12").start().log(10)
			s.expectRows(20)
			s.withPartitions("").expectStartFails("LOGBRAID_PARTITIONS=none")
			s.log(10)
			s.Delivery = "direct"
			s.withPartitions("0-11/12").start().log(10)
			s.Delivery = "stream"
			s.withPartitions("none/12").start()
			s.withPartitions("").start().log(10)
			s.expectRows(50)
			if s.count("not as the log left it") > 0 {
				t.Error("a false alarm")
			}
		},
		"nobody takes some": func(t *testing.T) {
			long.Costly(t)
			url := serve(t, mapping).URL
			s := newTestCollector(t, url, "direct").withPartitions("0-8/12").start()
			harness.Until(t, "the alarm", func() bool { return s.count(`"no collector takes these partitions","partitions":"9-11/12"`) == 1 })
			newTestCollector(t, url, "direct").withPartitions("9-11/12").start()
			harness.Until(t, "its end", func() bool { return len(s.running.Stats().Partitions.Untaken) == 0 })
		},
	})
}
