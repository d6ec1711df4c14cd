package status

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func sample() collector.Stats {
	run := func(worker, run string, n collector.Totals, ended bool) collector.RunStats {
		return collector.RunStats{App: "etl", Worker: worker, Run: run, Totals: n, Ended: ended}
	}
	return collector.Stats{
		Started: time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC), Connected: true,
		Totals: collector.Totals{Logged: 60, Written: 54, Dropped: 5, Lost: 1},
		Runs: []collector.RunStats{
			run("w2", "C", collector.Totals{Logged: 30, Written: 30}, true),
			run("w1", "B", collector.Totals{Logged: 20, Written: 14, Dropped: 5, Lost: 1}, false),
			run("w1", "A", collector.Totals{Logged: 10, Written: 10}, true),
		},
		Counts: collector.Counts{Foreign: 3, Rejected: 2, Duplicates: 7}, Queued: 1, QueuedBytes: 100,
		Handlers: []collector.HandlerStats{{Name: "json://logs/app.jsonl", Records: 54, Bytes: 9000, Files: 1}},
	}
}

func TestReportSortsRunsAndSumsWorkers(t *testing.T) {
	r := NewReport(sample())
	if got := []string{r.Runs[0].Run, r.Runs[1].Run, r.Runs[2].Run}; !reflect.DeepEqual(got, []string{"A", "B", "C"}) {
		t.Errorf("order of runs: %v", got)
	}
	want := []collector.RunStats{
		{App: "etl", Worker: "w1", Totals: collector.Totals{Logged: 30, Written: 24, Dropped: 5, Lost: 1}},
		{App: "etl", Worker: "w2", Totals: collector.Totals{Logged: 30, Written: 30}, Ended: true},
	}
	if got := r.TotalsByWorker(); !reflect.DeepEqual(got, want) {
		t.Errorf("workers %+v, want %+v", got, want)
	}
}

func TestLivenessAndReadinessProbes(t *testing.T) {
	for _, tt := range []struct {
		change func(*collector.Stats) // nil while the collector is starting
		live   string
		ready  string
	}{
		{nil, "ok", "the collector is starting"},
		{func(*collector.Stats) {}, "ok", "ok"},
		{func(s *collector.Stats) { s.Connected = false }, "ok", "not connected to NATS"},
		{func(s *collector.Stats) { s.Stalled = "no space left" }, "ok", "cannot commit: no space left"},
		{func(s *collector.Stats) { s.Stream = &collector.StreamStats{Trouble: "gone"} }, "ok", "cannot read the stream: gone"},
		{func(s *collector.Stats) { s.Turned = time.Now().Add(-time.Hour) }, "the writer has been stalled for 1h0m0s", "ok"},
	} {
		s := sample()
		s.Turned = time.Now()
		if tt.change != nil {
			tt.change(&s)
		}
		mux := Mux(func() (Report, bool) { return NewReport(s), tt.change != nil })
		for path, want := range map[string]string{"/livez": tt.live, "/readyz": tt.ready} {
			w := httptest.NewRecorder()
			mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
			if got := strings.TrimSpace(w.Body.String()); got != want || (w.Code == http.StatusOK) != (want == "ok") {
				t.Errorf("%s: %d %q, want %q", path, w.Code, got, want)
			}
		}
	}
}

func TestStatusTableListsRunsAndTotals(t *testing.T) {
	s := sample()
	s.Runs[0].Worker = "w2\x1b[2J"
	var b bytes.Buffer
	testutil.Must(t, NewReport(s).WriteTable(&b))
	text := b.String()
	for _, want := range []string{"etl/w1 A (ended)", "20       14        5     1  etl/w1 B\n", "60       54        5     1  total\n", "2 messages rejected", "json://logs/app.jsonl"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in:\n%s", want, text)
		}
	}
	if strings.Contains(text, "\x1b") {
		t.Errorf("a worker's name reaches the terminal: %q", text)
	}
}

func makeDir(t *testing.T, base string) string {
	t.Helper()
	dir := filepath.Join(base, "logs")
	testutil.Must(t, os.MkdirAll(stateDir(dir), 0o750))
	return dir
}

func TestStatusOverSocket(t *testing.T) {
	needs.Sockets(t)
	// A socket's address holds about a hundred bytes; a directory's name may be longer.
	for name, base := range map[string]string{
		"short": t.TempDir(),
		"long":  filepath.Join(t.TempDir(), strings.Repeat("a-long-directory-name/", 12)),
	} {
		t.Run(name, func(t *testing.T) {
			ctx := context.Background()
			dir := makeDir(t, base)
			target := Target{Dir: dir}
			if err := target.Health(ctx); !errors.Is(err, ErrNotRunning) {
				t.Errorf("without a collector: %v", err)
			}

			l, err := Listen(dir)
			testutil.Must(t, err)
			ready := false
			s := Serve(l, Mux(func() (Report, bool) { return NewReport(sample()), ready }))
			if err := target.Health(ctx); err == nil || !strings.Contains(err.Error(), "starting") {
				t.Errorf("while starting: %v", err)
			}
			if _, err := target.Stats(ctx); err == nil {
				t.Error("stats while starting")
			}
			ready = true
			if err := target.Health(ctx); err != nil {
				t.Errorf("health: %v", err)
			}
			if r, err := target.Stats(ctx); err != nil || !reflect.DeepEqual(r, NewReport(sample())) {
				t.Errorf("stats: %+v, %v", r, err)
			}
			info, err := os.Stat(filepath.Join(stateDir(dir), socketName))
			if err != nil || needs.Modes() && info.Mode().Perm() != 0o600 {
				t.Errorf("socket: %v, %v", info, err)
			}

			if err := s.Close(); err != nil {
				t.Errorf("close: %v", err)
			}
			if err := target.Health(ctx); !errors.Is(err, ErrNotRunning) {
				t.Errorf("after the end: %v", err)
			}
		})
	}
}

// On a file system without sockets, the lock shows that a collector is running.
func TestHeldLockWithoutSocketGivesErrNoSocket(t *testing.T) {
	dir := makeDir(t, t.TempDir())
	lock, err := filesystem.OS{}.Lock(layout.StatePath(dir, layout.LockFile))
	testutil.Must(t, err)
	err = Target{Dir: dir}.Health(t.Context())
	if !errors.Is(err, ErrNoSocket) || !strings.Contains(err.Error(), fmt.Sprint("process ", os.Getpid())) {
		t.Errorf("while the lock is held: %v", err)
	}
	lock.Close()
	if err := (Target{Dir: dir}).Health(t.Context()); !errors.Is(err, ErrNotRunning) {
		t.Errorf("afterwards: %v", err)
	}
}

// A killed collector leaves its socket behind, and its successor replaces it.
func TestListenReplacesStaleSocket(t *testing.T) {
	needs.Sockets(t)
	ctx := context.Background()
	dir := makeDir(t, t.TempDir())
	dead, err := Listen(dir)
	testutil.Must(t, err)
	dead.Close()
	if err := (Target{Dir: dir}).Health(ctx); !errors.Is(err, ErrNotRunning) {
		t.Errorf("a dead collector's socket: %v", err)
	}
	l, err := Listen(dir)
	testutil.Must(t, err)
	s := Serve(l, Mux(func() (Report, bool) { return NewReport(sample()), true }))
	defer s.Close()
	if err := (Target{Dir: dir}).Health(ctx); err != nil {
		t.Errorf("the successor: %v", err)
	}
}

// A collector that closes late does not remove its successor's socket.
func TestCloseKeepsSuccessorsSocket(t *testing.T) {
	needs.Sockets(t)
	dir := makeDir(t, t.TempDir())
	handler := Mux(func() (Report, bool) { return NewReport(sample()), true })
	listen := func() *Server {
		l, err := Listen(dir)
		testutil.Must(t, err)
		return Serve(l, handler)
	}
	first := listen()
	second := listen()
	defer second.Close()
	if err := first.Close(); err != nil {
		t.Error(err)
	}
	if err := (Target{Dir: dir}).Health(context.Background()); err != nil {
		t.Errorf("the successor: %v", err)
	}
}

func TestHealthCheckOverTCP(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	testutil.Must(t, err)
	stalled := sample()
	stalled.Stalled = "disk full"
	s := Serve(l, Mux(func() (Report, bool) { return NewReport(stalled), true }))
	target := Target{Address: l.Addr().String()}
	if err := target.Health(context.Background()); err == nil || err.Error() != "cannot commit: disk full" {
		t.Errorf("health: %v", err)
	}
	s.Close()
	if err := target.Health(context.Background()); !errors.Is(err, ErrNotRunning) {
		t.Errorf("after the end: %v", err)
	}
}
