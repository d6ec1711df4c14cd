package sim

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/internal/ui/commands"
	"github.com/logbraid/logbraid/internal/ui/errorlist"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func eachDelivery(t *testing.T, options string, scenario func(*world)) {
	for _, delivery := range []string{"direct", "stream"} {
		t.Run(delivery, func(t *testing.T) { simulate(t, delivery, options, scenario) })
	}
}

const expiring = "?rotate=4KiB&keep=2"

// passRetention logs until retention has deleted all existing files.
func (w *world) passRetention() {
	k := w.newWorker().log(120)
	w.close(k)
	w.quiesce()
}

func (w *world) accept(reason string) {
	w.Helper()
	report, changed, err := commands.AcceptFindings(w.Context(), []string{w.socket.dir}, "ops@host", reason, verify.Options{})
	testutil.Must(w, err)
	if !changed || report.Verdict.ExitCode() != 0 {
		w.Fatal("after accepting:", report.Verdict)
	}
}

func (w *world) drain(dir string) {
	w.Helper()
	_, err := sender.Drain(w.Context(), sender.DrainConfig{Dir: dir, Target: sender.Target{NATS: w.newLink().config()}})
	testutil.Must(w, err)
	w.flush()
}

func TestUnreachableWorkersAreReportedVanished(t *testing.T) {
	eachDelivery(t, "", func(w *world) {
		buffers := filepath.Join(w.root, "buffers")
		idle, bufferless, cut := w.newWorker(), w.newWorker(), w.newWorker()
		buffered := w.newWorker(func(c *publisher.Config) { c.BufferDir = buffers })
		w.flush(idle.log(1), bufferless.log(1), cut.log(1), buffered.log(1))
		cut.link.cut(time.Hour)
		for _, k := range []*worker{bufferless, buffered} {
			k.link.cut(time.Hour)
			w.kill(k.log(100))
		}
		time.Sleep(20 * time.Second)
		w.expectVerdict("unknown: 3 workers vanished")
		w.drain(buffers)
		w.close(idle)
		w.flush()
		r := status.NewReport(w.collector.Stats())
		if text, _ := r.Headline(); !strings.Contains(text, "No worker is connected") || !strings.Contains(text, "2 workers vanished") || r.Health() != nil || r.Written != 104 {
			w.Errorf("%d written; headline: %s", r.Written, text)
		}
		if gone, back := w.countLogged(wire.MsgVanished), w.countLogged(wire.MsgReappeared); gone != 3 || back != 1 {
			w.Errorf("%d vanished, %d heard again", gone, back)
		}
	})
}

// expectNoteOfErrors checks that "errors" warns of a vanished worker, and whether it adds that the log is complete.
func (w *world) expectNoteOfErrors(when string, want bool) {
	w.Helper()
	run := func(o errorlist.Options) string {
		var out, notes strings.Builder
		o.Dirs, o.Out = []string{w.socket.dir}, &out
		o.Show = func(r source.Result) error {
			notes.WriteString(r.Notice)
			return nil
		}
		testutil.Must(w, errorlist.Run(w.Context(), o))
		if noted := strings.Contains(notes.String(), "the log is complete now"); noted != want || !strings.Contains(out.String(), wire.MsgVanished) {
			w.Errorf("%s: got the notes %q, want one on the complete log: %t; and the warning in:\n%s", when, &notes, want, &out)
		}
		return out.String()
	}
	run(errorlist.Options{})
	type group struct{ ID, Text string }
	var groups []group
	testutil.Must(w, json.Unmarshal([]byte(run(errorlist.Options{JSON: true})), &groups))
	i := slices.IndexFunc(groups, func(g group) bool { return g.Text == wire.MsgVanished })
	if i < 0 {
		w.Fatalf("%s: got the groups %+v, want one of vanished workers", when, groups)
	}
	run(errorlist.Options{GroupID: groups[i].ID})
}

func TestErrorsSaysWhenVanishedWorkerLeftNoGap(t *testing.T) {
	eachDelivery(t, "", func(w *world) {
		paused, dead := w.newWorker(), w.newWorker()
		w.flush(paused.log(1), dead.log(1))
		paused.link.cut(time.Minute)
		paused.log(1)
		time.Sleep(30 * time.Second)
		w.expectNoteOfErrors("while it is silent", false)
		time.Sleep(time.Minute)
		w.close(paused)
		w.flush()
		w.expectNoteOfErrors("after its return", true)

		w.kill(dead)
		time.Sleep(30 * time.Second)
		w.expectNoteOfErrors("after another has vanished for good", false)
		w.accept("the node is lost")
		w.expectNoteOfErrors("after that was accepted", false)
	})
}

func TestOutageMarksNoWorkerVanished(t *testing.T) {
	eachDelivery(t, "", func(w *world) {
		idle, witness := w.newWorker(), w.newWorker()
		w.flush(idle.log(1), witness.log(1))
		w.kill(witness)
		w.restartServer(22*time.Second, false)
		w.quiesce()
		w.expectVerdict("unknown: 1 worker vanished")
		if n := w.countLogged(wire.MsgVanished); n != 1 {
			w.Errorf("%d workers vanished", n)
		}
	})
}

func TestVerifyWaitsForLivenessCheck(t *testing.T) {
	eachDelivery(t, "", func(w *world) {
		idle, dead := w.newWorker(), w.newWorker()
		w.flush(idle.log(1), dead.log(1))
		w.stopCollector()
		w.startCollector() // so soon that the workers skip the first roll call
		w.expectVerdict("complete")
		w.stopCollector()
		w.kill(dead)
		w.startCollector()
		w.expectVerdict("unknown: 1 run not closed")
	})
}

func bootID(t *testing.T) []byte {
	boot := []byte(machine.BootID())
	if len(boot) == 0 {
		t.Skip("this system has no boot id")
	}
	return boot
}

// copyAsOfEarlierBoot copies the buffer file in dir to a new directory, with another boot id, and returns the copy's path.
func (w *world) copyAsOfEarlierBoot(dir string, boot []byte) string {
	files, _ := filepath.Glob(filepath.Join(dir, "*.ring"))
	onDisk, err := os.ReadFile(files[0])
	testutil.Must(w, err)
	const checksumAt = 2044 // of the header
	copy(onDisk[bytes.Index(onDisk, boot):], bytes.Repeat([]byte("0"), len(boot)))
	binary.LittleEndian.PutUint32(onDisk[checksumAt:], crc32.Checksum(onDisk[:checksumAt], crc32.MakeTable(crc32.Castagnoli)))
	return testutil.WriteFile(w, filepath.Join(w.TempDir(), filepath.Base(files[0])), string(onDisk))
}

// A power cut leaves an earlier state of the buffer file, and the next boot has another id.
func TestBufferFromBeforeRebootMakesVerdictUnknown(t *testing.T) {
	boot := bootID(t)
	eachDelivery(t, "", func(w *world) {
		buffers := filepath.Join(w.root, "buffers")
		k := w.newWorker(func(c *publisher.Config) { c.BufferDir = buffers })
		w.flush(k.log(5))
		k.link.cut(time.Hour)
		k.log(5)
		buffer := w.copyAsOfEarlierBoot(buffers, boot)
		w.kill(k.log(50))
		w.drain(filepath.Dir(buffer))
		w.quiesce()
		if n := len(w.missingRecords()); n != 50 {
			w.Errorf("%d records are missing, want the 50 that were never on the disk", n)
		}
		w.expectVerdict("unknown: 1 worker cut off by a full disk, reboot or power loss")
		if n := w.countLogged(wire.MsgPowerLoss); n != 1 {
			w.Errorf("%d records about the power loss", n)
		}
	})
}

func TestFindingsExpireWithRetention(t *testing.T) {
	simulate(t, "direct", expiring, func(w *world) {
		dead := w.newWorker()
		shedding := w.newWorker(func(c *publisher.Config) { c.Overflow, c.Buffer = "shed", 64<<10 })
		w.flush(dead.log(1), shedding.log(1))
		w.kill(dead)
		shedding.link.cut(time.Second)
		shedding.log(700)
		w.quiesce()
		if v := w.agreedVerdict(w.socket.dir); v.Count(verdict.Dropped) == 0 {
			w.Fatal(v)
		}
		w.stopCollector()
		w.startCollector()
		w.quiesce()
		w.expectVerdict("incomplete")
		w.passRetention()
		w.expectVerdict("complete") // although the run that dropped records is still open
		if w.countLogged(wire.MsgFindingsExpired) == 0 || w.collector.Stats().Dropped == 0 {
			w.Error("the log does not say that findings have expired, or the counts have changed")
		}

		late := w.newWorker()
		w.flush(late.log(1))
		w.kill(late)
		w.quiesce()
		time.Sleep(time.Minute)
		w.expectVerdict("unknown: 1 worker vanished")
		w.passRetention()
		w.expectVerdict("complete")
	})
}

func TestFreshLogVerdictClearsByRetentionOrAccept(t *testing.T) {
	for name, settle := range map[string]func(*world){
		"complete":            (*world).passRetention,
		"complete, except as": func(w *world) { w.accept("a new log") },
	} {
		simulate(t, "direct", expiring, func(w *world) {
			k := w.newWorker()
			w.flush(k.log(5))
			w.nextDirectory()
			k.log(1)
			w.quiesce()
			w.expectVerdict("unknown: 5 records not seen here")
			if v := w.agreedVerdict(w.dirs...); !v.Complete() {
				w.Error("with the old log:", v)
			}
			settle(w)
			w.expectVerdict(name)
		})
	}
}

func TestAcceptedFindingsDoNotHideNewLoss(t *testing.T) {
	for _, running := range []bool{true, false} {
		simulate(t, "direct", "?rotate=4KiB", func(w *world) {
			dead, away := w.newWorker(), w.newWorker()
			w.flush(dead.log(80), away.log(1))
			w.kill(dead)
			away.link.cut(time.Minute)
			file := func(n uint64) string { return layout.RotatedName(filepath.Join(w.socket.dir, layout.DefaultLog), n) }
			testutil.Must(w, os.Remove(file(2)))
			time.Sleep(20 * time.Second)
			if !running {
				w.stopCollector()
			}
			w.accept("disk replaced")
			w.expectVerdict("complete, except as accepted by ops@host on ")
			got := w.agreedVerdict(w.socket.dir).String()
			for _, part := range []string{"(disk replaced)", "records missing from the log files", "1 log file deleted", "2 workers vanished"} {
				if !strings.Contains(got, part) || w.countLogged(wire.MsgFindingsAccepted) != 1 {
					w.Errorf("%d records of it; %q lacks %q", w.countLogged(wire.MsgFindingsAccepted), got, part)
				}
			}
			w.stopCollector()
			w.startCollector()
			w.quiesce() // the worker that was cut off has reconnected
			w.expectVerdict("complete, except")
			w.kill(away)
			w.quiesce()
			w.expectVerdict("unknown: 1 worker vanished")
			w.accept("again")
			w.stopCollector()
			testutil.Must(w, os.Remove(file(1)))
			w.expectVerdict("incomplete")
		})
	}
}

func TestVerdictIsIncompleteUntilBufferIsDrained(t *testing.T) {
	simulate(t, "direct", "", func(w *world) {
		buffers := layout.StatePath(w.socket.dir, layout.BufferDir)
		k := w.newWorker(func(c *publisher.Config) { c.BufferDir = buffers })
		w.flush(k.log(1))
		k.link.cut(time.Hour)
		w.kill(k.log(50))
		time.Sleep(40 * time.Second)
		w.expectVerdict("incomplete: 50 records not delivered yet")
		w.drain(buffers)
		w.expectVerdict("complete")
	})
}

// The second gap has the same cause and count as the first, and occurs before the collector has checked its findings.
func TestRepeatOfAcceptedFindingGetsNewTimestamp(t *testing.T) {
	simulate(t, "stream", expiring, func(w *world) {
		w.close(w.newWorker().log(1))
		w.flush()
		w.restartServer(0, true)
		time.Sleep(10 * time.Second)
		w.close(w.newWorker().log(1))
		w.flush()
		w.expectVerdict("unknown: 1 gap")
		w.stopCollector()
		w.accept("known")
		w.restartServer(0, true)
		w.startCollector()
		time.Sleep(2 * time.Second)
		w.expectVerdict("unknown: 1 gap")
		h, err := layout.ReadJournal(w.socket.dir)
		testutil.Must(w, err)
		if history := h.ApplyAll().VerdictHistory; history.FoundAt[verdict.StreamGap].Time < history.AcceptedAt {
			w.Errorf("%+v is older than the acceptance", history.FoundAt)
		}
	})
}
