//go:build integration

package programs

import (
	"fmt"
	"os"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Lines that several situations have.
const (
	dialError    = `dial tcp ADDRESS: ...`
	refusalError = `the NATS server refuses the credentials: nats: Authorization Violation`
	checkURL     = `start the server, or check LOGBRAID_NATS_URL`
	checkSecret  = `check the credentials in LOGBRAID_NATS_URL`
	runVerify    = `logbraid verify shows whether the log is still complete`

	goUnreachable = `time=UTC level=WARN msg="cannot reach NATS; records are buffered" error="` + dialError + `" do="` + checkURL + `"`
	goNoCollector = `time=UTC level=WARN msg="no collector is listening: keeping the records and retrying" subject=logs.programs... ` +
		`do="start logbraid collect, or check its LOGBRAID_PREFIX and LOGBRAID_STREAM"`
	goOutageEnd    = `time=UTC level=INFO msg="connected to NATS; the outage is over" outage_lasted=...`
	goNotDelivered = `time=UTC level=WARN msg="3 records could not be delivered, and are only on the console" ` +
		`error="deliver records: 3 not acknowledged, ..." do="set LOGBRAID_BUFFER_DIR to keep them for the next start"`
	goKept = `time=UTC level=WARN msg="3 records are not delivered yet, and wait in a buffer file" ` +
		`error="...kept in state/logbraid/server-..." do="the next start sends them, or: logbraid drain ..."`

	unreachable   = `cannot reach NATS (` + dialError + `); records are buffered; ` + checkURL
	refused       = `cannot use NATS (` + refusalError + `); records are buffered; ` + checkSecret
	textLogGone   = `log file deleted by someone else; writing continues in a new one; path: logs/app.log; expected: ...; found: 0; ` + runVerify
	sentNextTime  = `; the next start sends ... from state/logbraid/server-...-logs-nats-...ADDRESS, or run logbraid drain on that directory`
	oneRecordKept = `logbraid: incomplete: 1 record not delivered yet` + sentNextTime
	noSpace       = `: no space left on device`
	dumping       = `records are not acknowledged and no buffer file holds them: writing them to the console`
	memoryOnly    = `the buffer file cannot be written: records are kept in memory until it can, and lost if the process is killed`
)

// situations has the whole of standard error for what commonly goes wrong, at each entry point. See scene.compare for the notation.
var situations = []struct {
	name string
	tier func(testing.TB) // if it is slower than long.Costly allows
	play func(*scene)
	want string
}{
	{name: "worker/server down", play: func(s *scene) {
		s.serverIsDown()
		s.role("worker")
		s.awaitLine("dial tcp")
		s.stop()
	}, want: goUnreachable + "\n" + goKept},

	{name: "worker/server down, without a buffer file", play: func(s *scene) {
		s.serverIsDown()
		s.setenv("LOGBRAID_BUFFER_DIR=none")
		s.role("worker")
		s.awaitLine("dial tcp")
		s.stop()
	}, want: goUnreachable + "\n(rows)\n" + goNotDelivered},

	{name: "worker/server down, with a named directory", play: func(s *scene) {
		s.serverIsDown()
		s.setenv("LOGBRAID_BUFFER_DIR=" + s.path("buffer"))
		s.role("worker")
		s.awaitLine("dial tcp")
		s.stop()
	}, want: goUnreachable + `
		time=UTC level=WARN msg="3 records are not delivered yet, and wait in a buffer file" error="...kept in buffer/w-..." do="the next start sends them, or: logbraid drain ..."`},

	{name: "worker/server down, with its own logger", play: func(s *scene) {
		s.serverIsDown()
		s.setenv("LOGBRAID_BUFFER_DIR=none")
		s.role("worker with a logger")
		s.awaitLine("dial tcp")
		s.stop()
	}, want: `
		{"time":"...","level":"WARN","msg":"NATS connection","error":"nats: no servers available for connection"}
		{"time":"...","level":"WARN","msg":"NATS connection","error":"` + dialError + `"}
		{"time":"...","level":"WARN","msg":"records are not acknowledged and no buffer file holds them: writing them to the console"}
		(rows)
		` + goNotDelivered},

	{name: "worker/server restarts", play: func(s *scene) {
		s.startServer()
		collector := s.startCollector()
		s.role("worker")
		s.await(3, "row loaded")
		s.restartServer(collector)
		s.awaitLine("the outage is over")
		s.stop()
	}, want: `
		time=UTC level=WARN msg="connection to NATS lost; records are buffered" error=...
		? ` + goNoCollector + "\n" + goOutageEnd},

	{name: "worker/password refused", play: func(s *scene) {
		s.passwordIsRefused()
		s.role("worker")
		s.awaitLine("refuses the credentials")
		s.stop()
	}, want: `
		time=UTC level=WARN msg="cannot use NATS; records are buffered" error="` + refusalError + `" do="` + checkSecret + `"
		` + goKept},

	{name: "worker/no collector", play: func(s *scene) {
		s.startServer()
		s.expectNoDelivery()
		s.role("worker")
		s.awaitLine("no collector")
		s.stop()
	}, want: goNoCollector + "\n" + goKept},

	{name: "worker/no destination", play: func(s *scene) {
		s.role("worker")
		s.stop()
	}, want: `
		UTC INFO  logbraid[w] no NATS server is configured (LOGBRAID_NATS_URL): records go to this console only
		(rows)`},

	{name: "master/file deleted", play: func(s *scene) {
		s.role("master")
		s.subject.Send("row loaded")
		s.deleteTextLog()
		s.stop()
	}, want: `time=UTC level=WARN msg="log file deleted by someone else; writing continues in a new one" ` +
		`path=logs/app.log expected=... found=0 about=logs/app.log do="` + runVerify + `"`},

	{name: "master/disk full", play: func(s *scene) {
		fill := s.mountDisk()
		s.role("master")
		s.subject.Send("row loaded")
		s.await(2, "row loaded")
		fill()
		s.sendRows()
		s.awaitIn(s.subject, 2, "the buffer file cannot be written")
		s.awaitLine("cannot write the log")
		s.stop()
	}, want: `
		time=UTC level=ERROR msg="cannot write the log; retrying, while records wait in their buffers" error="...` + noSpace + `" do="free some space"
		time=UTC level=ERROR msg="` + memoryOnly + `" error="...` + noSpace + `" file=logs/.logbraid/buffer/w1-...
		time=UTC level=ERROR msg="` + memoryOnly + `" error="...` + noSpace + `" file=logs/.logbraid/buffer/w2-...
		time=UTC level=WARN msg="` + dumping + `"
		time=UTC level=WARN msg="` + dumping + `"
		(rows)
		* (rows)
		* time=UTC level=WARN msg="cannot save how a worker ended" worker=... error="...` + noSpace + `"
		time=UTC level=WARN msg="a worker's output is not fully logged" worker=w1 error=...
		time=UTC level=WARN msg="a worker's output is not fully logged" worker=w2 error=...
		time=UTC level=WARN msg="the log is incomplete" lost=... buffered=... error=...`},

	{name: "master/server down", play: func(s *scene) {
		s.serverIsDown()
		s.setenv("LOGBRAID_FSYNC=") // it would get a warning, since there is no collector
		s.role("master")
		s.subject.Send("row loaded")
		s.awaitLine("dial tcp")
		s.stop()
	}, want: goUnreachable + `
		* time=UTC level=WARN msg="a dead worker's buffer is kept for the next start" records=1 file=state/logbraid/...
		time=UTC level=WARN msg="the log is incomplete" lost=0 buffered=2 dir=state/logbraid/... error=... do="start again to deliver the buffered records"`},

	// The master does not see this outage, so the relay must report it.
	{name: "master/a worker's own server is down", play: func(s *scene) {
		s.expectNoDelivery()
		s.setenv(fmt.Sprintf("WORKER_URL=nats://127.0.0.1:%d", freeport.Get(s.T)))
		s.role("master of a worker with its own server")
		s.awaitLine("dial tcp")
		s.stop()
	}, want: goUnreachable},

	{name: "master/suspended", tier: long.Full, play: func(s *scene) {
		s.role("master")
		s.subject.Send("row loaded")
		s.await(2, "row loaded")
		s.suspendUntilRelaysReconnect()
		s.subject.Send("row loaded")
		s.await(4, "row loaded")
		s.stop()
		// compare would accept "stale connection" as the effect of a busy machine.
		if printed := s.subject.Stderr(); printed != "" {
			s.Errorf("got %q after a pause, want nothing", printed)
		}
	}},

	{name: "run/server down", play: func(s *scene) {
		s.serverIsDown()
		s.runCat()
		s.awaitLine("dial tcp")
		s.endInput()
	}, want: "logbraid: warning: " + unreachable + "\n" + oneRecordKept},

	{name: "run/server down, around a worker", play: func(s *scene) {
		s.serverIsDown()
		s.role("worker", s.runCommand()...)
		s.awaitLine("dial tcp")
		s.stop()
	}, want: `
		logbraid: warning: ` + unreachable + `
		? logbraid: warning: a dead worker's buffer is kept for the next start; file: state/logbraid/server-...-logs-nats-ADDRESS/w-...; records: 3
		logbraid: incomplete: 3 records not delivered yet` + sentNextTime},

	{name: "run/password refused", play: func(s *scene) {
		s.passwordIsRefused()
		s.runCat()
		s.awaitLine("refuses the credentials")
		s.endInput()
	}, want: "logbraid: warning: " + refused + "\n" + oneRecordKept},

	{name: "run/server restarts", play: func(s *scene) {
		s.startServer()
		collector := s.startCollector()
		s.runCat()
		s.await(1, "row loaded")
		s.restartServer(collector)
		s.awaitLine("the outage is over")
		s.endInput()
	}, want: `
		logbraid: warning: connection to NATS lost (...); records are buffered
		? logbraid: warning: no collector is listening: ...
		logbraid: info: connected to NATS; the outage is over; outage_lasted: ...
		logbraid: 1 record sent`},

	{name: "run/file deleted", play: func(s *scene) {
		s.runCat()
		s.deleteTextLog()
		s.endInput()
	}, want: "logbraid: warning: " + textLogGone + "\nlogbraid: 1 record in logs"},

	{name: "run/disk full", play: (*scene).runOnFullDisk, want: `
		logbraid: error: cannot write the log (...` + noSpace + `); retrying, while records wait in their buffers; free some space
		logbraid: error: ` + memoryOnly + ` (...` + noSpace + `); file: logs/.logbraid/buffer/w1-...
		logbraid: warning: ` + dumping + `
		(rows)
		? logbraid: warning: cannot save how a worker ended (...` + noSpace + `); worker: w1
		logbraid: ... in logs...
		logbraid: incomplete: ... records lost (w1)...; what is in no buffer file is only on the console`},

	{name: "run/first start after a full disk", play: func(s *scene) {
		s.runOnFullDisk()
		s.awaitBuffersReleased("logs")
		testutil.Must(s, os.Remove(s.path("logs/filler")))
		s.setenv("LOGBRAID_CLOSE_TIMEOUT=2m")
		s.runCat()
		s.endInput()
	}, want: `
		UTC ERROR logbraid[collector] records lost lost_app=cat lost_worker=w1 ...
		logbraid: 1 record in logs, and ...: see logbraid errors`},

	{name: "python/server down", play: func(s *scene) {
		s.serverIsDown()
		s.startScript("")
		s.awaitLine("dial tcp")
		s.endInput()
	}, want: "logbraid: " + unreachable + "\n* (rows)\n" + oneRecordKept},

	{name: "python/password refused", play: func(s *scene) {
		s.passwordIsRefused()
		s.startScript("")
		s.awaitLine("refuses the credentials")
		s.endInput()
	}, want: "logbraid: " + refused + "\n* (rows)\n" + oneRecordKept},

	{name: "python/file deleted", play: func(s *scene) {
		s.startScript("dir='logs'")
		s.deleteTextLog()
		s.endInput()
	}, want: "* (rows)\nlogbraid: " + textLogGone},

	{name: "python/disk full at the start", play: func(s *scene) {
		s.mountDisk()()
		s.startScript("dir='logs'")
		s.endInput()
	}, want: `
		logbraid: cannot write the log in logs: ...: no space left on device; logging to stderr
		(rows)`},

	{name: "consumer/server down", play: func(s *scene) {
		s.serverIsDown()
		s.role("consumer")
		s.awaitLine("\n")
	}, want: `time=UTC level=WARN msg="cannot reach NATS; retrying" error="` + dialError + `" do="` + checkURL + `"`},

	{name: "consumer/password refused", play: func(s *scene) {
		s.passwordIsRefused()
		s.role("consumer")
		s.awaitLine("\n")
	}, want: `time=UTC level=WARN msg="cannot use NATS; retrying" error="` + refusalError + `" do="` + checkSecret + `"`},

	{name: "python reader/server down", play: func(s *scene) {
		s.serverIsDown()
		s.startReader()
		s.awaitLine("dial tcp")
	}, want: `
		...main.py:2: UserWarning: logbraid.read: cannot reach NATS (` + dialError + `); retrying; ` + checkURL + `
		? ...for r in logbraid.read(...`},

	{name: "python reader/password refused", play: func(s *scene) {
		s.passwordIsRefused()
		s.startReader()
		s.awaitLine("refuses the credentials")
	}, want: `
		...main.py:2: UserWarning: logbraid.read: cannot use NATS (` + refusalError + `); retrying; ` + checkSecret + `
		* ...for r in logbraid.read(...`},

	{name: "python reader/server restarts", play: func(s *scene) {
		s.startServer()
		collector := s.startCollector()
		s.startReader()
		s.awaitSubscription()
		s.restartServer(collector)
		s.awaitLine("were missed")
	}, want: `
		...main.py:2: UserWarning: logbraid.read: connection to NATS lost (...); retrying
		...main.py:2: MissedRecordsWarning: ...records published in that time were missed
		* ...for r in logbraid.read(...`},

	{name: "logs/server restarts", play: func(s *scene) {
		s.startServer()
		collector := s.startCollector()
		s.startFollower()
		s.awaitSubscription()
		s.restartServer(collector)
		s.awaitLine("were missed")
	}, want: `
		logbraid: warning: connection to NATS lost (...); retrying
		logbraid: info: connected to NATS; the outage is over; outage_lasted: ...
		logbraid: ...records published in that time were missed`},

	{name: "logs/server refuses the reconnect", play: func(s *scene) {
		s.startServer()
		collector := s.startCollector()
		s.startFollower()
		s.awaitSubscription()
		collector.Kill()
		s.refuseReconnects()
		s.awaitLine("were missed")
	}, want: `
		logbraid: warning: connection to NATS lost (...); retrying
		logbraid: warning: cannot use NATS (the NATS server refuses the credentials: ...); retrying
		logbraid: info: connected to NATS; the outage is over; outage_lasted: ...
		logbraid: ...records published in that time were missed`},

	{name: "drain/server refuses the reconnect", play: func(s *scene) {
		s.leaveBuffer()
		s.startServer()
		s.subject = s.program(harness.Program(s.T, "logbraid"), "drain", "buffer")
		s.awaitLine("no collector is listening")
		s.refuseReconnects()
		s.startCollector()
		s.subject.WaitOK()
	}, want: goNoCollector + `
		time=UTC level=WARN msg="connection to NATS lost; records are buffered" error=...
		time=UTC level=WARN msg="cannot use NATS; records are buffered" error="the NATS server refuses the credentials: ...
		? time=UTC level=WARN msg="no acknowledgement for a dead worker's buffer: keeping it and retrying" records=3 ...
		* time=UTC level=INFO msg="connected to NATS" server=nats://ADDRESS
		` + goOutageEnd},

	// Queries may match any of these lines, so a collector's log keeps every event, and both copies of it.
	{name: "collect/server restarts, file deleted", play: func(s *scene) {
		s.startServer()
		s.subject = s.startCollector()
		s.restartServer(s.subject)
		s.shell("logbraid run -- echo row loaded")
		s.deleteTextLog()
		s.subject.Signal(syscall.SIGTERM)
		s.subject.WaitOK()
	}, want: `
		time=UTC level=INFO msg="connected to NATS" server=nats://ADDRESS
		time=UTC level=INFO msg=collecting subjects=logs.> dir=logs pid=...
		time=UTC level=WARN msg="connection to NATS lost, reconnecting" error=...
		time=UTC level=WARN msg="NATS connection" error="` + dialError + `"
		time=UTC level=INFO msg="connected to NATS" server=nats://ADDRESS
		time=UTC level=WARN msg="log file deleted by someone else" path=logs/app.log expected=... found=0 about=logs/app.log
		time=UTC level=WARN msg="log files missing" path=logs/app.log detail="1 of its files, ..." about=logs/app.log
		UTC WARN  logbraid[collector] log file deleted by someone else path=logs/app.log expected=... found=0
		UTC WARN  logbraid[collector] log files missing path=logs/app.log detail="1 of its files, ..."
		* time=UTC level=WARN msg="NATS connection" error=...
		logbraid: stopping: writing the records received (interrupt again to quit at once)
		...logged  written  dropped  lost  who
		...echo/w (ended)
		...total
		logbraid: stopped after ...
		logbraid: all received records are written
		logbraid: verdict since the start: complete`},
}

func TestWholeStderr(t *testing.T) {
	t.Parallel()
	for _, situation := range situations {
		t.Run(situation.name, func(t *testing.T) {
			long.Costly(t)
			if situation.tier != nil {
				situation.tier(t)
			}
			s := newScene(t)
			situation.play(s)
			s.compare(situation.want)
		})
	}
}
