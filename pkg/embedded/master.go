package embedded

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"github.com/logbraid/logbraid/internal/admin"
	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/filesystem"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Master runs from Start to Close. Its methods may be called by any goroutine.
//
//	workers --TCP, token--> server --in process--> collector --> files
//	                          ^
//	leftovers --> server (a goroutine, every 250 ms)
//	Publisher(name)     --in process
type Master struct {
	cfg       Config
	state     state
	auth      *auth
	server    *natsServer
	collector *collector.Collector
	leftovers *leftovers
	admin     *admin.Service              // socket, page and alerts
	earlier   map[string]collector.Totals // runs that began before Start, as they were then; constant after it

	mu         sync.Mutex
	closing    bool
	publishers map[string]*publisher.Publisher

	watched   sync.WaitGroup // watchStore, until unwatch
	unwatch   context.CancelFunc
	closeOnce sync.Once
	closeErr  error
}

// Start returns a master that is ready: what a worker publishes from then on is
// taken. It fails, with everything undone, when the configuration is wrong (a
// list of all problems), when the directory is in use ([ErrRunning]), or
// with the server's own reason. ctx bounds the start only.
func Start(ctx context.Context, cfg Config) (_ *Master, err error) {
	cfg = cfg.withDefaults()
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("start master: %w", err)
	}
	// A worker may have another working directory.
	dir, err := filepath.Abs(cfg.Dir)
	if err != nil {
		return nil, fmt.Errorf("start master: %w", err)
	}
	m := &Master{cfg: cfg, state: stateOf(dir), earlier: map[string]collector.Totals{}, publishers: map[string]*publisher.Publisher{}}
	m.auth = newAuth(m.state.tokens(), cfg.Prefix)
	m.leftovers = newLeftovers(m)
	m.auth.came = m.leftovers.meet
	for _, b := range m.buffers("") {
		if was := b.info.Prefix; was != cfg.Prefix && !slices.Contains(m.auth.earlier, was) {
			m.auth.earlier = append(m.auth.earlier, was)
		}
	}
	if cfg.Delivery == collector.DeliveryStream {
		m.auth.stream = cfg.Stream.Name
	}

	starting, failed := context.WithCancelCause(ctx)
	defer failed(nil)
	m.server = &natsServer{port: cfg.Port, announce: m.state.announce, auth: m.auth, always: cfg.FSync == "always", failed: failed}
	m.server.hub, _ = hubServers(cfg.Hub) // Validate has asked
	if cfg.Port == 0 {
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
	if m.admin, err = admin.Start(starting, cfg.collector(m.inProcess("collector")), cfg.admin()); err != nil {
		if starting.Err() != nil && ctx.Err() == nil {
			err = context.Cause(starting)
		}
		if errors.Is(err, filesystem.ErrLocked) {
			err = fmt.Errorf("%w: %w", ErrRunning, err)
		}
		return nil, fmt.Errorf("start master: %w", err)
	}
	m.collector = m.admin.Collector
	for _, run := range m.collector.Stats().Runs {
		m.earlier[run.Run] = run.Totals
	}
	for _, b := range m.buffers("") {
		if _, known := m.earlier[b.info.Identity.Run]; !known {
			m.earlier[b.info.Identity.Run] = collector.Totals{}
		}
	}
	if _, err = m.auth.issueAs(reader); err != nil {
		return nil, fmt.Errorf("start master: %w", err)
	}
	m.leftovers.start()
	watching, unwatch := context.WithCancel(context.Background())
	m.unwatch = unwatch
	if cfg.Delivery == collector.DeliveryStream {
		m.watched.Go(func() { m.watchStore(watching) })
	}
	if len(m.server.hub) > 0 {
		m.watched.Go(func() { m.watchHub(watching) })
	}
	return m, nil
}

// PageURL is where a browser finds the status page; "" without Config.HTTP.
func (m *Master) PageURL() string { return m.admin.PageURL() }

// abandon undoes a start that failed.
func (m *Master) abandon() {
	if m.collector != nil {
		if err := m.collector.Close(context.Background()); err != nil {
			m.cfg.Diagnostics.Error("undo start", "error", err)
		}
		m.admin.Close()
	}
	m.server.stop()
}

// inProcess is a connection to the server that may do everything. By the address publishers know that the
// leftovers are the master's business.
func (m *Master) inProcess(name string) natsconn.Config {
	return natsconn.Config{InProcess: m.server, URLFile: m.state.address(), Name: "logbraid " + name}
}

// URL is the server's address, nats://127.0.0.1:PORT. Only who holds a token is let
// in; see [Master.WorkerEnv] and [Master.ReaderEnv].
func (m *Master) URL() string { return m.server.url() }

// ChangeLevels has running workers log at other levels for a while, as "collector level" does. It waits two seconds for
// their answers, and returns those who have taken the change. It returns at once from a "reset", with nobody.
func (m *Master) ChangeLevels(ctx context.Context, change collector.LevelChange) (workers []record.Identity, err error) {
	client := control.Client{Dir: m.collector.Stats().Dir}
	answers, err := client.ChangeLevels(ctx, control.LevelRequest{LevelChange: change, Local: m.collector})
	for _, r := range answers.Records {
		workers = append(workers, r.Identity)
	}
	return workers, err
}

// Collector is the collector. Closing it is for Close.
func (m *Master) Collector() *collector.Collector { return m.collector }

// WorkerEnv is all that a worker of this name needs in its environment, for
// publisher.FromEnv or another client: where the server is, its token and inbox,
// its names, and where its buffer is kept. The name is to stay the same when the
// worker is started again; two processes with one name are two runs.
//
// The token is made if there is none. If that fails the reason goes to
// Config.Diagnostics, and the worker says that its token file cannot be read.
func (m *Master) WorkerEnv(name string) []string {
	path, err := m.auth.issue(name)
	if err != nil {
		path = filepath.Join(m.state.tokens(), wire.Token(name))
		m.cfg.Diagnostics.Error("issue token", "worker", name, "error", err)
	}
	env := append(m.connection(path, wire.Token(name)),
		"LOGBRAID_APP="+m.cfg.App,
		"LOGBRAID_WORKER="+name,
		"LOGBRAID_BUFFER_DIR="+m.state.buffer(),
	)
	if m.cfg.Buffer > 0 {
		env = append(env, "LOGBRAID_BUFFER="+strconv.Itoa(m.cfg.Buffer))
	}
	if m.cfg.Levels != "" {
		env = append(env, "LOGBRAID_LEVELS="+m.cfg.Levels)
	}
	if m.cfg.BatchCompression != "" {
		env = append(env, "LOGBRAID_BATCH_COMPRESSION="+m.cfg.BatchCompression)
	}
	return env
}

// connection is the environment of who comes in with a token, as it stands in subjects.
func (m *Master) connection(tokenFile, who string) []string {
	env := []string{
		"LOGBRAID_NATS_URL=" + m.server.url(),
		"LOGBRAID_NATS_URL_FILE=" + m.state.address(),
		"LOGBRAID_NATS_TOKEN_FILE=" + tokenFile,
		"LOGBRAID_NATS_INBOX=" + inbox(who),
		"LOGBRAID_PREFIX=" + m.cfg.Prefix,
		"LOGBRAID_DELIVERY=" + m.cfg.Delivery,
		"LOGBRAID_STREAM=" + m.cfg.Stream.Name,
	}
	// What the master's own environment, or the worker's, has for another server must not compete with the token.
	for _, other := range []string{"CREDS", "NKEY", "TOKEN", "USER", "PASSWORD", "PASSWORD_FILE", "CERT", "KEY", "CA"} {
		env = append(env, "LOGBRAID_NATS_"+other+"=")
	}
	return append(env, "LOGBRAID_HUB=") // it has the master's password
}

// Publisher is a publisher in this process: for the master's own records, or for
// what it reads of a worker that does not publish itself. The same name gives the
// same publisher; Close closes it.
func (m *Master) Publisher(name string) (*publisher.Publisher, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closing {
		return nil, fmt.Errorf("make publisher: %w", ErrClosed)
	}
	if p := m.publishers[name]; p != nil {
		return p, nil
	}
	p, err := m.newPublisher(name, m.cfg.Buffer)
	if err != nil {
		return nil, err
	}
	m.publishers[name] = p
	return p, nil
}

// openPublisher is what Publisher gave for the name, or nil.
func (m *Master) openPublisher(name string) *publisher.Publisher {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.publishers[name]
}

func (m *Master) newPublisher(name string, buffer int) (*publisher.Publisher, error) {
	cfg := m.cfg.publisher(name, m.inProcess(m.cfg.App+"/"+name))
	cfg.Buffer = buffer
	cfg.BufferDir = m.state.buffer() // a master that is killed leaves it to its successor
	p, err := publisher.New(cfg)
	if err != nil {
		return nil, fmt.Errorf("make publisher %q: %w", name, err)
	}
	return p, nil
}

// Stats are the numbers of a master.
type Stats struct {
	URL string
	// Collector's numbers, as of its last commit.
	Collector collector.Stats
	// Earlier are the runs that began before this master, with their numbers as they
	// were then. It must not be changed.
	Earlier map[string]collector.Totals
	// Buffered are the records in the workers' buffers, which are not acknowledged yet.
	Buffered uint64
}

// Stats are of one moment each.
func (m *Master) Stats() Stats {
	s := Stats{URL: m.URL(), Collector: m.collector.Stats(), Earlier: m.earlier}
	for _, b := range m.buffers("") {
		s.Buffered += b.stats.Held
	}
	return s
}
