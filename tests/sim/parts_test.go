package sim

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/query/filter"
	logreader "github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/internal/ui/commands"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// withoutFailover returns the settings of members that have no partner. Unless stream is "", each replaces the one before.
func withoutFailover(delivery, stream string) func(*collector.Config) {
	return func(c *collector.Config) {
		c.Failover = false
		c.Delivery = delivery
		c.Stream.Name = stream
	}
}

func (m *member) runJob(records int) {
	m.w.close(m.w.newWorker().log(records))
	m.awaitWritten()
	time.Sleep(3 * time.Second) // for the periodic check, and a position in the stream
}

func (m *member) retire() {
	m.stop()
	settings := m.w.settings
	m.w.settings = func(c *collector.Config) {
		settings(c)
		c.Partitions = "none/2"
	}
	m.start()
	m.stop()
	m.w.settings = settings
}

// expectNote checks that the readers' note on the members' directories contains want, or that there is none if want is "".
func (w *world) expectNote(want string, members ...*member) {
	w.Helper()
	var dirs []string
	for _, m := range members {
		dirs = append(dirs, m.dir)
	}
	log, err := logreader.Open(dirs...)
	testutil.Must(w, err)
	if got := log.PartNote(filter.Filter{}); !strings.Contains(got, want) || want == "" && got != "" {
		w.Errorf("got the note %q, want %q", got, want)
	}
}

// expectReplaced checks that the verdict on the members names the lost log as replaced, or none if lost is nil.
func (w *world) expectReplaced(lost *member, members ...*member) {
	w.Helper()
	switch v := w.verdictOf(members...); {
	case lost == nil && v.Count(verdict.Replaced) > 0:
		w.Errorf("got %q, want no replaced log", v)
	case lost == nil:
	case v.State != verdict.Unknown || v.Count(verdict.Replaced) != 1 || !strings.Contains(v.String(), lost.dir+")"):
		w.Errorf("got %q, want unknown because %s was replaced", v, lost.dir)
	}
}

func (w *world) expectComplete(members ...*member) {
	w.Helper()
	if v := w.verdictOf(members...); !v.Complete() {
		w.Errorf("got %q, want complete", v)
	}
}

func TestReplacedLogCountsUntilIncludedOrAccepted(t *testing.T) {
	for _, delivery := range []string{"direct", "stream"} {
		simulatePartitions(t, withoutFailover(delivery, pairStream), func(w *world) {
			lost := w.newMember("lost")
			lost.runJob(5)
			lost.kill()
			if delivery == "stream" {
				w.settings = nil // with failover, as the guide says
			}
			heir := w.newMember("heir")
			heir.runJob(1)
			w.expectReplaced(lost, heir)
			if v := heir.Stats().SinceStart; v.Count(verdict.Replaced) > 0 {
				w.Errorf("got %q since the start, which would change the collector's exit code", v)
			}
			heir.kill()
			heir.start()
			w.expectReplaced(lost, heir)

			w.expectComplete(lost, heir)
			stored, err := verify.Check(w.Context(), []string{lost.dir}, verify.Options{})
			testutil.Must(w, err)
			if v := status.CombinedVerdict([]status.Report{status.NewReport(heir.Stats())}, stored.LogSummary()); !v.Complete() {
				w.Errorf("got %q for the running collector with the earlier log, want complete", v)
			}

			if delivery == "stream" { // accepting works with and without a collector
				heir.stop()
			}
			_, _, err = commands.AcceptFindings(w.Context(), []string{heir.dir}, "ops@host", "disk lost", verify.Options{})
			testutil.Must(w, err)
			heir.stop()
			heir.start()
			w.expectComplete(heir)
			w.expectNote(lost.dir, heir)

			heir.kill()
			lost.start()
			lost.kill()
			w.settings = withoutFailover(delivery, pairStream)
			third := w.newMember("third")
			third.runJob(1)
			w.expectReplaced(lost, heir, third) // a new replacement is not accepted
		})
	}
}

func TestLogReplacedInTheSamePlaceCountsUntilItExpires(t *testing.T) {
	simulatePartitions(t, func(c *collector.Config) {
		withoutFailover("direct", pairStream)(c)
		c.Handlers[0] += expiring
	}, func(w *world) {
		m := w.newMember("a")
		m.runJob(1)
		m.kill()
		testutil.Must(w, os.RemoveAll(m.dir))
		m.start()
		m.runJob(1)
		w.expectReplaced(m, m)
		m.runJob(120)
		w.expectComplete(m)
		w.expectNote("", m)
	})
}

func TestRestartOrMoveReplacesNoLog(t *testing.T) {
	simulatePartitions(t, withoutFailover("stream", pairStream), func(w *world) {
		m := w.newMember("a")
		m.runJob(1)
		for _, change := range []func(){
			func() {},
			m.move,
			func() { // an upgrade into a new container
				m.downgradeState()
				m.move()
			},
		} {
			m.kill()
			change()
			m.start()
			w.expectComplete(m)
			w.expectNote("", m)
		}
	})
}

func (m *member) move() {
	testutil.Must(m.w, os.Rename(m.dir, m.dir+"-moved"))
	m.dir += "-moved"
}

// downgradeState leaves the directory and the partitions' owners without the optional log IDs of version 1.
func (m *member) downgradeState() {
	w := m.w
	testutil.Must(w, os.Remove(layout.StatePath(m.dir, layout.PartFile)))
	nc, err := nats.Connect("", nats.InProcessServer(w.newLink()))
	testutil.Must(w, err)
	defer nc.Close()
	js, err := jetstream.New(nc)
	testutil.Must(w, err)
	owners, err := js.Stream(w.Context(), "LOGS_PARTITIONS")
	testutil.Must(w, err)
	entry, err := json.Marshal(map[string]any{"version": 1, "of": 2, "owner": pairStream, "log": layout.Location(m.dir)})
	testutil.Must(w, err)
	for n := range 2 {
		_, err = js.Publish(w.Context(), strings.Replace(owners.CachedInfo().Config.Subjects[0], "*", fmt.Sprint(n), 1), entry)
		testutil.Must(w, err)
	}
}

func TestReplacedLogOfAnOlderReleaseIsKnownByItsLocation(t *testing.T) {
	simulatePartitions(t, withoutFailover("direct", pairStream), func(w *world) {
		lost := w.newMember("lost")
		lost.runJob(1)
		lost.kill()
		lost.downgradeState()
		w.settings = withoutFailover("direct", "")
		heir := w.newMember("heir") // it waits, and names the stream to use
		w.expectNote("none of 2 partitions", heir)
		heir.stop()
		w.settings = withoutFailover("direct", pairStream)
		heir.start()
		heir.runJob(1)
		w.expectReplaced(lost, heir)
		w.expectComplete(lost, heir)
	})
}

func TestDamagedPartFileKeepsTheVerdictUnknown(t *testing.T) {
	simulatePartitions(t, withoutFailover("direct", ""), func(w *world) {
		m := w.newMember("a")
		m.runJob(1)
		m.stop()
		testutil.Must(w, os.WriteFile(filepath.Join(m.dir, layout.StateDir, layout.PartFile), []byte("{"), 0o600))
		before := w.verdictOf(m)
		m.start()
		for _, v := range []verdict.Verdict{before, w.verdictOf(m)} {
			if v.Count(verdict.Unproven) != 1 || !strings.Contains(v.String(), layout.PartFile) {
				w.Errorf("got %q, want one finding that names the file", v)
			}
		}
	})
}

func TestTakeoverGetsOnlyANote(t *testing.T) {
	simulatePair(t, nil, func(w *world, a, b *member) {
		a.runJob(1)
		page := overview.Start(a.dir, time.Time{}, status.NewReportFunc(a.Collector))
		if notice := page.View().Notice; !strings.Contains(notice, "one half of the failover pair "+pairStream) {
			w.Errorf("the page's notice is %q, want it to name the pair", notice)
		}
		page.Close()
		w.expectNote("", a, b)
		a.kill()
		b.awaitRole(collector.RoleActive)
		b.runJob(1)
		w.expectReplaced(nil, b)
		w.expectNote(a.dir, b)
		b.kill()
		a.start() // it has never stood by
		a.runJob(1)
		w.expectReplaced(nil, a)
		w.expectComplete(a, b)
		w.expectNote("", a, b)
	})
}

// A run's partition goes through two collectors that are then retired, and returns.
func TestRetirementHandsOverTheEndsOfRuns(t *testing.T) {
	for _, tt := range []struct {
		delivery string
		closes   bool
	}{{"direct", true}, {"stream", true}, {"direct", false}} {
		simulatePartitions(t, withoutFailover(tt.delivery, ""), func(w *world) {
			a := w.newMember("a")
			k := w.newWorker()
			a.awaitWritten(k.log(3))
			a.retire()
			w.expectNote("had 0-1 until a handover", a)
			b := w.newMember("b")
			b.awaitWritten(k.log(4))
			if tt.closes {
				w.close(k)
			} else {
				w.kill(k)
			}
			b.retire()
			c := w.newMember("c")
			c.retire()
			a.start()

			for _, v := range []verdict.Verdict{a.Stats().Verdict, w.verdictOf(a, b, c)} {
				if v.Complete() != tt.closes || !v.Without(verdict.Unfinished).Complete() {
					w.Errorf("%+v: got %q, want complete only if the run has closed, and else unfinished", tt, v)
				}
			}
			tasks, err := a.Tasks(w.Context(), 0)
			testutil.Must(w, err)
			if tt.closes && len(tasks.Unanswered) > 0 {
				w.Errorf("%+v: tasks waits for %v, which has ended", tt, tasks.Unanswered)
			}
			w.expectNote(c.dir, a)
			w.expectNote(b.dir, a, c)
			w.expectNote("", a, b, c)
			w.checkRead()
		})
	}
}
