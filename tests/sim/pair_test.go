package sim

import (
	"bytes"
	"context"
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/verdict"
	logreader "github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const pairStream = "LOGS@pair"

// A member is one collector with partitions: of a failover pair, unless the settings change that.
type member struct {
	*collector.Collector // nil: killed
	w                    *world
	dir                  string
	link                 *link
	disk                 *disk

	mu     sync.Mutex
	thawed chan struct{} // nil: not frozen
}

// simulatePair runs a scenario with an active collector and a standby.
func simulatePair(t *testing.T, settings func(*collector.Config), scenario func(w *world, a, b *member)) {
	simulatePartitions(t, settings, func(w *world) { scenario(w, w.newMember("a"), w.newMember("b")) })
}

// simulatePartitions runs a scenario on a server that partitions the subjects, and has no collector yet.
func simulatePartitions(t *testing.T, settings func(*collector.Config), scenario func(*world)) {
	simulate(t, "stream", "", func(w *world) {
		w.stopCollector()
		w.stopServer()
		w.stores = w.stores + 1
		w.dirs = nil
		w.settings = settings
		w.startServer()
		testutil.Must(w, w.server.Load().GlobalAccount().AddMapping("logs.*.*", "logs.{{partition(2,1,2)}}.{{wildcard(1)}}.{{wildcard(2)}}"))
		scenario(w)
	})
}

func (w *world) newMember(name string) *member {
	m := &member{w: w, dir: filepath.Join(w.root, name)}
	w.dirs = append(w.dirs, m.dir)
	w.closers = append(w.closers, m.stop)
	m.start()
	return m
}

func (m *member) start() {
	m.w.trace(filepath.Base(m.dir), "starts")
	m.link = m.w.newLink()
	m.disk = &disk{FS: filesystem.OS{}}
	cfg := collector.Config{
		Dir: m.dir, Delivery: "stream", Partitions: "0-1/2", Failover: true, Stream: collector.StreamConfig{Name: pairStream, MaxBytes: 64 << 20},
		FSync: "never", NATS: natsserver.Config{InProcess: m}, Handlers: []string{"json://" + filepath.ToSlash(filepath.Join(m.dir, layout.DefaultLog))},
	}
	if m.w.settings != nil {
		m.w.settings(&cfg)
	}
	fs := reflect.ValueOf(&cfg).Elem().FieldByName("fs")
	*(*filesystem.FS)(unsafe.Pointer(fs.UnsafeAddr())) = m.disk
	ctx, cancel := context.WithTimeout(m.w.Context(), 2*time.Minute)
	defer cancel()
	var err error
	m.Collector, err = startAfterDisconnects(ctx, cfg)
	testutil.Must(m.w, err)
}

func (m *member) stop() {
	m.thaw()
	m.end(3 * time.Second)
}

// kill simulates a kill: nothing more reaches the server or the disk.
func (m *member) kill() {
	m.w.trace(filepath.Base(m.dir), "is killed")
	m.disk.full.Store(true)
	m.link.cut(time.Hour)
	m.thaw()
	m.end(time.Millisecond)
}

func (m *member) end(within time.Duration) {
	if m.Collector != nil {
		ctx, cancel := context.WithTimeout(context.Background(), within)
		defer cancel()
		_ = m.Close(ctx)
		m.Collector = nil
	}
}

// freeze simulates SIGSTOP as others would see it: the connection stays open and its bytes are held. The collector's timers
// still run.
func (m *member) freeze() {
	m.w.trace(filepath.Base(m.dir), "is frozen")
	m.mu.Lock()
	defer m.mu.Unlock()
	m.thawed = make(chan struct{})
}

func (m *member) thaw() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.thawed != nil {
		m.w.trace(filepath.Base(m.dir), "thaws")
		close(m.thawed)
		m.thawed = nil
	}
}

func (m *member) frozen() chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.thawed
}

func (m *member) isRunning() bool { return m.Collector != nil && m.frozen() == nil }

func (m *member) hasRole(role string) bool {
	return m.Stats().Role == role && status.NewReport(m.Stats()).Health() == nil
}

func (m *member) awaitRole(role string) {
	m.w.Helper()
	m.w.until(filepath.Base(m.dir)+" to be healthy and "+role, func() bool { return m.hasRole(role) })
}

// awaitWritten flushes the workers and waits until the member has written everything in the stream.
func (m *member) awaitWritten(workers ...*worker) {
	m.w.Helper()
	m.w.flush(workers...)
	testutil.Must(m.w, m.CatchUp(m.w.Context()))
}

func (m *member) InProcessConn() (net.Conn, error) {
	if m.frozen() != nil {
		return nil, syscall.ECONNREFUSED
	}
	server, err := m.link.InProcessConn()
	if err != nil {
		return nil, err
	}
	client, relay := net.Pipe()
	go m.relay(server, relay)
	go m.relay(relay, server)
	return client, nil
}

// relay copies bytes, and holds them like a socket's buffer while the member is frozen.
func (m *member) relay(to, from net.Conn) {
	held := make(chan []byte, 4096)
	go func() {
		defer close(held)
		for buffer := make([]byte, 32<<10); ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			held <- bytes.Clone(buffer[:n])
		}
	}()
	defer to.Close()
	for open := true; open; {
		var data []byte
		data, open = <-held
		if thawed := m.frozen(); thawed != nil {
			<-thawed
		}
		if open {
			_, _ = to.Write(data) // the other direction notices a closed connection
		}
	}
}

// verdictOf returns the verdict over the members' directories. If all members are running, their stats must agree with it.
func (w *world) verdictOf(members ...*member) verdict.Verdict {
	w.Helper()
	var dirs []string
	var reports []status.Report
	for _, m := range members {
		if dirs = append(dirs, m.dir); m.Collector != nil {
			reports = append(reports, status.NewReport(m.Stats()))
		}
	}
	v := w.agreedVerdict(dirs...)
	same := func(a, b verdict.Finding) bool { return a.Cause == b.Cause && a.Count == b.Count }
	if stats := status.Merge(reports).Verdict; len(reports) == len(members) && !slices.EqualFunc(stats.Findings, v.Findings, same) {
		w.Fatalf("verify: %s\nstats: %s", v, stats)
	}
	if slices.ContainsFunc(members, func(m *member) bool { return m.frozen() != nil }) {
		return v.Without(verdict.Unproven) // that member's outage
	}
	return v
}

// checkMemberVerdict compares the verdict on one directory of a pair with the ledger. Records that only the partner has must not
// count as lost, but they keep this directory from being complete.
func (w *world) checkMemberVerdict(m *member) {
	w.Helper()
	v := w.verdictOf(m)
	written := w.writtenRecords(m.dir)
	if !v.Without(verdict.Unseen, verdict.Unfinished).Complete() && len(written) > 0 {
		w.Fatal(m.dir, "raises a false alarm:", v)
	}
	text, err := os.ReadFile(filepath.Join(m.dir, layout.DefaultLog))
	testutil.Must(w, err)
	for _, alarm := range []string{"records lost", "not as the log left it", "vanished", "collector is gone"} {
		if bytes.Contains(text, []byte(alarm)) {
			w.Fatalf("%s says %q", m.dir, alarm)
		}
	}
	has := map[string]int{}
	for record := range written {
		has[record.run]++
	}
	for _, k := range w.workers {
		if n := has[k.run()]; n > 0 && n < k.logged && v.Complete() {
			w.Fatalf("%s is complete with %d of %d records of %s", m.dir, n, k.logged, k.Identity().Worker)
		}
	}
}

// checkRead reads all directories as one log, which must show each logged record once and in order.
func (w *world) checkRead() {
	w.Helper()
	log, err := logreader.Open(w.dirs...)
	testutil.Must(w, err)
	last := map[string]int{}
	testutil.Must(w, log.Read(w.Context(), logreader.Request{}, func(f logreader.Result) error {
		var r struct {
			Run string
			N   int
		}
		if err := json.Unmarshal(f.Line, &r); err != nil || r.N == 0 {
			return err
		}
		if r.N != last[r.Run]+1 {
			w.Errorf("record %d of run %s follows %d", r.N, r.Run, last[r.Run])
		}
		last[r.Run] = r.N
		return nil
	}))
	for _, k := range w.workers {
		if last[k.run()] != k.logged {
			w.Errorf("%s logged %d records, and the reader ends at %d", k.Identity().Worker, k.logged, last[k.run()])
		}
	}
}
