package embedded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/admin"
	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/wrap/job"
	"github.com/logbraid/logbraid/internal/wrap/relay"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Master runs from Start to Close. Its methods are safe for concurrent use.
//
//	workers --TCP, token--> server --in process--> collector --> files
//	                          ^
//	reaper --> server (a goroutine, every 250 ms)
//	Publisher(name)     --in process
type Master struct {
	cfg     Config
	given   Config // cfg without the defaults
	state   state
	auth    *auth
	reaper  *reaper
	records *jobRecords
	job     string // in the IDs of its runs; "" without Config.Share
	began   time.Time
	standby *standby             // nil: the directory was free
	outer   *outer               // nil: it is not nested
	remote  *remoteServer        // nil: it has a log directory
	wraps   bool                 // it serves a command of logbraid, not a Go program
	own     *publisher.Publisher // the process's; nil after Start
	inMain  atomic.Bool          // Main closes it

	closeTimeout        time.Duration // that of cfg, unless a wrapper has waited for so long already
	showTimeout, linger time.Duration // the constant showTimeout and relay.Linger; tests raise them

	// Set by lead; others read them once leads is true.
	leads     atomic.Bool
	server    *natsServer
	collector *collector.Collector
	admin     *admin.Service              // socket, page and alerts
	earlier   map[string]collector.Totals // runs that began before lead, as they were then

	mu         sync.Mutex
	closing    bool
	publishers map[string]*publisher.Publisher

	shown     sync.Map       // runs that are not for the console
	running   sync.Map       // each *Cmd that has started, until it is done
	ending    atomic.Int64   // commands that have exited, until that is reported
	watched   sync.WaitGroup // watchStore, until unwatch
	unwatch   context.CancelFunc
	closeOnce sync.Once
	closeErr  error
}

// Start returns a master that is ready: it accepts workers' records, and readers find its job ([Master.Job]). Start
// fails, and undoes everything, if the configuration is invalid (the error lists every problem), if the directory is in
// use ([ErrRunning]) and not shared, or if the server cannot start. ctx bounds only the start.
//
// Under a wrapper such as "logbraid run" that has the same directory, the master becomes part of the wrapper's job.
//
// Start takes its settings from cfg alone, and warns of LOGBRAID_ variables that differ from it; [FromEnv] reads them.
func Start(ctx context.Context, cfg Config) (*Master, error) {
	if ignored := cfg.ignoredFromEnv(); len(ignored) > 0 && !cfg.NoEnvWarning {
		cfg.warnings().Warn("the embedded master ignores these variables; embedded.FromEnv reads a master's settings from the environment, embedded.Start does not, "+
			"and only embedded.Main sends to another server",
			"variables", strings.Join(ignored, ","))
	}
	outer := outerFromEnv()
	wrapped := outer.has(cfg.withDefaults().Dir) && outer.wrapper
	if !wrapped || job.InContext(ctx) {
		outer = nil
	}
	return startLocal(ctx, cfg, outer)
}

func newMaster(ctx context.Context, given Config, state state) *Master {
	m := &Master{cfg: given.withDefaults(), given: given, state: state, began: time.Now(), publishers: map[string]*publisher.Publisher{}}
	m.closeTimeout = m.cfg.CloseTimeout
	m.showTimeout, m.linger = showTimeout, relay.Linger
	m.records, m.wraps = &jobRecords{Job: job.FromContext(ctx)}, job.InContext(ctx)
	m.reaper = newReaper(m)
	return m
}

// startLocal starts a master with a log directory. outer has that directory, or is nil.
func startLocal(ctx context.Context, cfg Config, outer *outer) (*Master, error) {
	if outer != nil && cfg.BufferDir == outer.buffers { // the outer master has set that, not the user
		cfg.BufferDir = ""
	}
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("start master: %w", err)
	}
	state, err := stateOf(cfg.withDefaults().Dir, cfg.BufferDir)
	if err != nil {
		return nil, fmt.Errorf("start master: %w", err)
	}
	m := newMaster(ctx, cfg, state)
	m.auth = newAuth(m.state.tokens(), m.cfg.Prefix)
	m.auth.keys = m.state.keys()
	m.auth.onConnect = m.reaper.onConnect
	switch {
	case cfg.Share:
		err = m.share(ctx)
	case outer != nil && outer.running():
		m.nest(outer)
	default:
		err = m.lead(ctx, "")
	}
	if errors.Is(err, ErrRunning) && !cfg.Share {
		err = fmt.Errorf("%w, or share it (--share, LOGBRAID_SHARE=true, Config.Share)", err)
	}
	if err != nil {
		return nil, fmt.Errorf("start master: %w", err)
	}
	return m, nil
}

// lead takes the directory, and starts the server and the collector. run is the collector's own, or "". After an error it
// may be called again.
func (m *Master) lead(ctx context.Context, run string) (err error) {
	cfg, given := m.cfg, m.given
	m.auth.prefix, m.collector, m.earlier = cfg.Prefix, nil, map[string]collector.Totals{}
	for _, b := range m.buffers("") {
		if was := b.Info.Prefix; was != cfg.Prefix && !slices.Contains(m.auth.earlier, was) {
			m.auth.earlier = append(m.auth.earlier, was)
		}
	}
	if cfg.Delivery == collector.DeliveryStream {
		m.auth.stream = cfg.Stream.Name
	}

	starting, failed := context.WithCancelCause(ctx)
	defer failed(nil)
	m.server = &natsServer{announce: m.announce, auth: m.auth, always: cfg.FSync == "always", failed: failed}
	m.server.hub, _ = hubServers(cfg.Hub) // already validated
	m.server.host, m.server.port, _ = cfg.listen()
	if m.server.port == 0 {
		m.server.port, m.server.fallback = m.state.port(), true
	}
	// In direct delivery, too, if there is one: it may hold what the last master has not read.
	if _, err := os.Stat(m.state.store()); err == nil || cfg.Delivery == collector.DeliveryStream {
		m.server.store = m.state.store()
	}
	defer func() {
		if err != nil {
			m.abandon()
		}
	}()
	// Until the collector holds the lock nothing in the directory may be changed. The server starts
	// with its connection, which comes after that.
	collecting := cfg.collector(m.inProcess("collector"))
	collecting.ConsoleFilter, collecting.Run = m.forConsole, run
	collecting.LastRecord = func() (record.Level, string, []slog.Attr) {
		if m.standby != nil && !m.leads.Load() { // a takeover that fails does not end the job
			return job.Record{}.Parts()
		}
		return m.records.last()
	}
	if m.standby == nil { // otherwise the job has begun already
		collecting.StartFields = m.records.StartFields(cfg.App, cfg.LogArgs)
	}
	options := cfg.admin()
	options.Control = m.shareRoutes
	collecting.Diagnostics = given.Diagnostics // without any, alerts report their failures on standard error
	m.admin, err = admin.Start(starting, collecting, options)
	if err != nil {
		if starting.Err() != nil && ctx.Err() == nil {
			err = context.Cause(starting)
		}
		if errors.Is(err, filesystem.ErrLocked) {
			err = runningError(cfg.Dir, err)
		}
		return err
	}
	m.collector = m.admin.Collector
	for _, run := range m.collector.Stats().Runs {
		m.earlier[run.Run] = run.Totals
	}
	for _, b := range m.buffers("") {
		if _, known := m.earlier[b.Info.Identity.Run]; !known {
			m.earlier[b.Info.Identity.Run] = collector.Totals{}
		}
	}
	_, err = m.auth.issueAs(reader)
	if err != nil {
		return err
	}
	m.reaper.start()
	m.watchCrash(m.newCrashPath(), "")
	watching, unwatch := context.WithCancel(context.Background())
	m.unwatch = unwatch
	if cfg.Delivery == collector.DeliveryStream {
		m.watched.Go(func() { m.watchStore(watching) })
	}
	if net.ParseIP(m.server.host).IsUnspecified() {
		m.watched.Go(func() { m.watchAddresses(watching) })
	}
	if len(m.server.hub) > 0 {
		m.watched.Go(func() { m.watchHub(watching) })
	}
	m.leads.Store(true)
	m.publishSettings()
	return nil
}

// announce publishes the server's address to workers here and elsewhere.
func (m *Master) announce(at *net.TCPAddr, url string) (io.Closer, error) {
	if m.state.deleted() {
		if err := cmp.Or(m.state.create(), m.auth.restore()); err != nil {
			return nil, err
		}
	}
	if err := m.offerJoin(at); err != nil {
		return nil, err
	}
	return m.state.announce(url)
}

// PageURL returns the URL of the status page, or "" without Config.HTTP.
func (m *Master) PageURL() string {
	switch {
	case m.leads.Load():
		return m.admin.PageURL()
	case m.standby != nil:
		return m.standby.page
	}
	return ""
}

// abandon undoes a start that failed.
func (m *Master) abandon() {
	if m.collector != nil {
		if err := m.collector.Close(context.Background()); err != nil {
			m.cfg.Diagnostics.Error("clean up after a failed start", "error", err)
		}
		m.admin.Close()
	}
	m.server.stop()
}

// inProcess is a connection to the server that may do everything. The address file shows publishers that the master
// delivers the leftovers.
func (m *Master) inProcess(name string) natsconn.Config {
	return natsconn.Config{InProcess: m.server, URLFile: m.state.address(), Name: "logbraid " + name}
}

// URL returns the server's address on this machine, by default nats://127.0.0.1:PORT. Clients need a token; see
// [Master.WorkerEnv] and [Master.ReaderEnv]. If [Main] sends to another server, it is that one's, without credentials.
func (m *Master) URL() string {
	if m.remote != nil {
		return m.remote.url()
	}
	if !m.leads.Load() {
		return m.standby.url
	}
	return m.server.url()
}

// ChangeLevels temporarily changes the levels of running workers, as "logbraid level" does. It waits two seconds for
// their replies, and returns the workers that have applied the change. For a "reset" it returns at once, with no
// workers. It may return [ErrNoCollector].
func (m *Master) ChangeLevels(ctx context.Context, change collector.LevelChange) (workers []record.Identity, err error) {
	if m.remote != nil {
		return nil, fmt.Errorf("change levels: %w", ErrNoCollector)
	}
	client := control.Client{Dir: m.state.log}
	answers, err := client.ChangeLevels(ctx, control.LevelRequest{LevelChange: change, Local: m.Collector()})
	for _, r := range answers.Records {
		workers = append(workers, r.Identity)
	}
	return workers, err
}

// Collector returns the master's collector. Do not close it; [Master.Close] does. It is nil while another master has
// the directory, and if [Main] sends to another server.
func (m *Master) Collector() *collector.Collector {
	if !m.leads.Load() {
		return nil
	}
	return m.collector
}

// Stats are the counters of a master.
type Stats struct {
	URL string
	// Collector has the collector's counters as of its last commit. Runs, totals and SinceStart exclude other jobs that
	// share the directory.
	Collector collector.Stats
	// Unconfirmed reports that another master has the directory and does not answer. Collector is then its last answer,
	// if any, and SinceStart is not complete. It is always set if Main sends to another server.
	Unconfirmed bool
	// Earlier are the runs that began before this master, with their totals at that time. Do not modify the map.
	Earlier map[string]collector.Totals
	// Buffered are the records in the workers' buffers, which are not acknowledged yet.
	Buffered uint64
	// Deprecated: The log has a record of each death.
	Orphans OrphanStats
}

// Stats returns the current counters, which are not one atomic snapshot. With Config.Share they come from the master
// that has the directory. If that stops responding, one call waits a second for it, and later calls do not wait.
func (m *Master) Stats() Stats {
	s := Stats{URL: m.URL(), Orphans: m.reaper.orphans.stats()}
	s.Collector, s.Unconfirmed = m.jobStats()
	if m.standby == nil {
		s.Earlier = m.earlier
	}
	for _, b := range m.ownBuffers() {
		s.Buffered += b.Stats.Held
	}
	return s
}
