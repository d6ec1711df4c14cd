// Package sim runs the whole system in virtual time (testing/synctest): real publishers, nats-server, collector, files and
// consumers in one process. A seed reproduces the faults, but not the goroutine schedule. Process kills, mmap and signals
// are tested in tests/faults.
//
//	world_test.go     the simulated components and their faults
//	holds_test.go     how much of the stream live readers may take
//	pair_test.go      the same for a failover pair of collectors
//	readers_test.go   consumers that fail and restart
//	check_test.go     checks against the ledger, and that all sources of a verdict agree
//	random_test.go    random faults
//	verdict_test.go   scripted faults that need minutes of virtual time
//	failover_test.go  random and scripted faults of a failover pair
//	parts_test.go     collectors that are replaced, moved or retired
//	deadlines_test.go guarantees of the kind "within a second"
//	batch_wait_test.go what waits for the next batch, and what does not
//	gather_test.go    steady workers, which gather until the collector calls
//	outage_test.go    what an outage of the server costs a job
//	waits_test.go     a start that waits says why
//	timeouts_test.go  pings, heartbeats, leases and other timeouts
//	collector_close_test.go  how long a collector's Close waits after a signal or a timeout
//	consumers_test.go what the stream retains for consumers, and what they report
//	consumers_model_test.go  the same under random faults, against a model
//	plain_clients_test.go    what readers with nats.go alone can miss
//	distance_test.go  readers behind a delayed link
//	prefetch_test.go  what prefetching must not change: resuming, sharing and limits
//	user_stream_test.go         a user's streams and subscribers on the same server
//	user_stream_advice_test.go  following the advice of each refusal of a stream
//	user_stream_rig_test.go     the helpers of those two
package sim

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats-server/v2/server/ats"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMain(m *testing.M) {
	ats.Register() // JetStream's clock has a global channel, so it must run outside the bubbles
	// Killed workers print their undelivered records, so discard os.Stderr. Panics still reach descriptor 2.
	hermetic.Run(func() int {
		defer runtime.KeepAlive(os.Stderr)
		os.Stderr, _ = os.OpenFile(os.DevNull, os.O_WRONLY, 0)
		return m.Run()
	})
}

// A world is one simulation.
type world struct {
	*testing.T
	delivery string
	options  string                  // query string of the JSON handler
	settings func(*collector.Config) // modifies the collector's configuration; may be nil
	root     string
	began    time.Time
	steps    []string

	serverSettings func(*server.Options) // modifies the server's options; may be nil

	server    atomic.Pointer[server.Server]
	stores    int // number of the server's current store directory
	links     []*link
	disk      *disk
	collector *collector.Collector // nil: stopped
	socket    *socket              // of the collector's current directory
	sockets   []*socket            // of the directories that it has not used yet
	dirs      []string             // all that it has written to
	workers   []*worker
	closers   []func() // of other clients

	replaced bool // the stream was replaced, so records may be lost
	damaged  bool // the verdict may have findings
}

// A socket serves "stats" and the status page for one directory. It listens outside the synctest bubble, since real I/O
// inside would stop the virtual clock.
type socket struct {
	dir    string
	report atomic.Pointer[status.Report]
}

// simulate runs a scenario in a new world whose collector has started.
func simulate(t *testing.T, delivery, options string, scenario func(*world)) {
	needs.Sockets(t)
	w := &world{delivery: delivery, options: options, root: t.TempDir(), disk: &disk{FS: filesystem.OS{}}}
	for _, name := range []string{"old", "new"} {
		s := &socket{dir: filepath.Join(w.root, name)}
		testutil.Must(t, os.MkdirAll(layout.StatePath(s.dir), 0o700))
		l, err := status.Listen(s.dir)
		testutil.Must(t, err)
		defer status.Serve(l, status.Mux(func() (status.Report, bool) {
			if r := s.report.Load(); r != nil {
				return *r, true
			}
			return status.Report{}, false
		})).Close()
		w.sockets = append(w.sockets, s)
	}
	runtime.GC() // twice, to empty the pool in which nats.go keeps timers from the previous bubble
	runtime.GC()
	now := time.Now()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(now)) // recovery compares the journal's time with that of the files
		w.T = t
		w.began = time.Now()
		defer w.end()
		w.startServer()
		w.newLink() // the collector's
		w.nextDirectory()
		scenario(w)
	})
}

func (w *world) end() {
	gone, cancel := context.WithTimeout(context.Background(), time.Millisecond)
	defer cancel()
	for _, k := range w.workers {
		_ = k.Close(gone)
	}
	for _, stop := range w.closers {
		stop()
	}
	w.disk.full.Store(false)
	w.stopCollector()
	w.stopServer()
	time.Sleep(time.Minute) // for goroutines that wait for a timer
	if w.Failed() {
		w.Logf("%s delivery:\n%s", w.delivery, strings.Join(w.steps, ""))
	}
}

func (w *world) trace(what ...any) {
	w.steps = append(w.steps, fmt.Sprintf("%6.2f s  %s", time.Since(w.began).Seconds(), fmt.Sprintln(what...)))
}

// until polls done for up to two minutes of virtual time.
func (w *world) until(what string, done func() bool) {
	w.Helper()
	for end := time.Now().Add(2 * time.Minute); !done(); time.Sleep(time.Second / 2) {
		if time.Now().After(end) {
			w.Fatal("waited in vain for", what)
		}
	}
}

func (w *world) startServer() {
	options := &server.Options{
		DontListen: true, NoSigs: true, NoLog: true, NoSystemAccount: w.delivery != "stream",
		JetStream: w.delivery == "stream", StoreDir: filepath.Join(w.root, fmt.Sprint("store", w.stores)), JetStreamMaxStore: 2 << 30,
	}
	if w.serverSettings != nil {
		w.serverSettings(options)
	}
	s, err := server.NewServer(options)
	testutil.Must(w, err)
	s.Start()
	if !s.ReadyForConnections(time.Minute) {
		w.Fatal("the server does not start")
	}
	w.server.Store(s)
}

func (w *world) stopServer() {
	if s := w.server.Swap(nil); s != nil {
		for _, l := range w.links {
			l.cut(0)
		}
		s.Shutdown()
		s.WaitForShutdown()
	}
}

// restartServer stops the server and starts it again after a delay, with its old store or an empty one.
func (w *world) restartServer(after time.Duration, empty bool) {
	w.trace("server away for", after, "and comes back empty:", empty)
	w.stopServer()
	if empty && w.delivery == "stream" {
		w.stores = w.stores + 1
		w.replaced = true
		w.damaged = true
	}
	time.Sleep(after)
	w.startServer()
}

// reconfigureServer restarts the server with other settings.
func (w *world) reconfigureServer(change func(*server.Options)) {
	w.serverSettings = change
	w.restartServer(0, false)
}

func (w *world) startCollector() {
	w.trace("collector starts in", filepath.Base(w.socket.dir))
	cfg := collector.Config{
		Dir: w.socket.dir, Delivery: w.delivery, FSync: "never", NATS: w.links[0].config(),
		Handlers: []string{"json://" + filepath.ToSlash(filepath.Join(w.socket.dir, layout.DefaultLog)) + w.options},
		Stream:   collector.StreamConfig{Keep: "1h"},
	}
	if w.settings != nil {
		w.settings(&cfg)
	}
	fs := reflect.ValueOf(&cfg).Elem().FieldByName("fs") // an unexported field, for tests only
	*(*filesystem.FS)(unsafe.Pointer(fs.UnsafeAddr())) = w.disk
	w.disk.full.Store(false)
	ctx, cancel := context.WithTimeout(w.Context(), 2*time.Minute)
	defer cancel()
	var err error
	w.collector, err = startAfterDisconnects(ctx, cfg)
	testutil.Must(w, err)
}

// startAfterDisconnects starts a collector once the server has handled each disconnect that has reached it. Until then it
// keeps the subscriptions of the previous collector, and the next one would wait two seconds for a reply from them.
func startAfterDisconnects(ctx context.Context, cfg collector.Config) (*collector.Collector, error) {
	synctest.Wait()
	return collector.Start(ctx, cfg)
}

func (w *world) stopCollector() {
	if w.collector == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	w.trace("collector stops:", w.collector.Close(ctx))
	w.collector = nil
}

// reconfigure restarts the collector with other settings.
func (w *world) reconfigure(change func(*collector.Config)) {
	w.stopCollector()
	w.settings = change
	w.startCollector()
}

// nextDirectory restarts the collector in a new log directory.
func (w *world) nextDirectory() {
	w.stopCollector()
	w.socket, w.sockets = w.sockets[0], w.sockets[1:]
	w.dirs = append(w.dirs, w.socket.dir)
	w.startCollector()
}

// A worker is one run, and its part of the ledger.
type worker struct {
	*publisher.Publisher
	link   *link
	logged int // its records are 1 to logged, in the field n

	closed, killed bool
}

func (w *world) newWorker(change ...func(*publisher.Config)) *worker {
	k := &worker{link: w.newLink()}
	cfg := publisher.Config{
		App: "sim", Worker: fmt.Sprint("w", len(w.workers)), NATS: k.link.config(), Buffer: 128 << 10, NoCrashOutput: true, CloseTimeout: 2 * time.Minute,
	}
	for _, c := range change {
		c(&cfg)
	}
	var err error
	k.Publisher, err = publisher.New(cfg)
	testutil.Must(w, err)
	w.workers = append(w.workers, k)
	w.trace(cfg.Worker, "starts", k.run())
	return k
}

func (k *worker) run() string { return k.Identity().Run }

func (k *worker) isAlive() bool { return !k.closed && !k.killed }

func (k *worker) log(n int, more ...slog.Attr) *worker {
	for range n {
		k.logged++
		k.Logger("sim").Info("row", append([]slog.Attr{slog.Int("n", k.logged)}, more...)...)
	}
	return k
}

func (w *world) flush(workers ...*worker) {
	w.Helper()
	ctx, cancel := context.WithTimeout(w.Context(), 2*time.Minute)
	defer cancel()
	for _, k := range workers {
		testutil.Must(w, k.Flush(ctx))
	}
	if w.collector != nil {
		testutil.Must(w, w.collector.CatchUp(ctx))
	}
}

func (w *world) close(k *worker) {
	w.Helper()
	k.closed = true
	testutil.Must(w, k.Close(w.Context()))
	w.trace(k.Identity().Worker, "has closed after", k.logged)
}

// kill simulates a kill as others would see it. A buffer file is left behind.
func (w *world) kill(k *worker) {
	w.trace(k.Identity().Worker, "is killed after", k.logged)
	k.link.cut(time.Hour)
	k.killed = true
	w.damaged = true
	gone, cancel := context.WithTimeout(context.Background(), time.Millisecond)
	defer cancel()
	_ = k.Close(gone)
}

// A link is one client's network path to the server.
type link struct {
	server *atomic.Pointer[server.Server]

	mu    sync.Mutex
	conns []*conn
	dials int       // successful ones only
	until time.Time // the link is down until then
}

func (w *world) newLink() *link {
	l := &link{server: &w.server}
	w.links = append(w.links, l)
	return l
}

func (l *link) config() natsserver.Config { return natsserver.Config{InProcess: l} }

func (l *link) InProcessConn() (net.Conn, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.server.Load()
	if s == nil || time.Now().Before(l.until) {
		return nil, syscall.ECONNREFUSED
	}
	c, err := s.InProcessConn()
	if err != nil {
		return nil, err
	}
	dialed := &conn{Conn: c}
	l.conns = append(l.conns, dialed)
	l.dials++
	return dialed, nil
}

func (l *link) dialCount() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.dials
}

// hang silently drops all further bytes on the current connections.
func (l *link) hang() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.conns {
		c.hangs.Store(true)
	}
}

// cut closes the connections, and refuses new ones for a while.
func (l *link) cut(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.conns {
		_ = c.Close()
	}
	l.conns = nil
	if until := time.Now().Add(d); until.After(l.until) {
		l.until = until
	}
}

// A conn drops all bytes once it hangs. It does not block the writer: nats.go writes under a mutex, and waiting for a mutex
// stops the virtual clock.
type conn struct {
	net.Conn
	hangs atomic.Bool
}

func (c *conn) Write(p []byte) (int, error) {
	if c.hangs.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func (c *conn) Read(p []byte) (int, error) {
	for {
		n, err := c.Conn.Read(p)
		if err != nil || !c.hangs.Load() {
			return n, err
		}
	}
}

// A disk is the collector's file system. While it is full, half of each write fits.
type disk struct {
	filesystem.FS
	full atomic.Bool
}

func (d *disk) Open(path string) (filesystem.Root, error) {
	r, err := d.FS.Open(path)
	if err != nil {
		return nil, err
	}
	return diskRoot{r, d}, nil
}

type diskRoot struct {
	filesystem.Root
	disk *disk
}

func (r diskRoot) Open(name string, flag int) (filesystem.Handle, error) {
	h, err := r.Root.Open(name, flag)
	if err != nil {
		return nil, err
	}
	return diskFile{h, r.disk}, nil
}

type diskFile struct {
	filesystem.Handle
	disk *disk
}

func (f diskFile) Write(p []byte) (int, error) {
	if f.disk.full.Load() {
		n, _ := f.Handle.Write(p[:len(p)/2])
		return n, syscall.ENOSPC
	}
	return f.Handle.Write(p)
}
