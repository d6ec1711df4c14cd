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

	"github.com/logbraid/logbraid/internal/admin"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/wrap/job"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// leader is the mode of the master that holds the lock of its log directory.
//
//	workers --TCP, token--> server --in process--> collector --> files
//	                          ^
//	reaper --> server (a goroutine, every 250 ms)
//	Publisher(name)     --in process
type leader struct {
	*local
	server *natsServer
	admin  *admin.Service // collector, socket, page and alerts
	job    collector.Job

	watched sync.WaitGroup // watchStore and the like, until unwatch
	unwatch context.CancelFunc
}

// lead takes the directory, starts the server and the collector, and makes the master a leader. run is the collector's own,
// or "". After an error it may be called again.
func (d *local) lead(ctx context.Context, run string) (err error) {
	m := d.m
	cfg, l := m.cfg, &leader{local: d}
	l.auth.prefix = cfg.Prefix
	for _, b := range m.buffers("") {
		if was := b.Info.Prefix; was != cfg.Prefix && !slices.Contains(l.auth.earlier, was) {
			l.auth.earlier = append(l.auth.earlier, was)
		}
	}
	if cfg.Delivery == collector.DeliveryStream {
		l.auth.stream = cfg.Stream.Name
	}

	starting, failed := context.WithCancelCause(ctx)
	defer failed(nil)
	l.server = &natsServer{announce: l.announce, auth: l.auth, always: cfg.FSync == "always", failed: failed}
	l.server.hub, _ = hubServers(cfg.Hub) // already validated
	l.server.host, l.server.port, _ = cfg.listen()
	if l.server.port == 0 {
		l.server.port, l.server.fallback = m.state.port(), true
	}
	// In direct delivery, too, if there is one: it may hold what the last master has not read.
	if _, err := os.Stat(m.state.store()); err == nil || cfg.Delivery == collector.DeliveryStream {
		l.server.store = m.state.store()
	}
	defer func() {
		if err != nil {
			l.abandon()
		}
	}()
	// Until the collector holds the lock nothing in the directory may be changed. The server starts
	// with its connection, which comes after that.
	collecting := cfg.collector(l.inProcess("collector"))
	collecting.ConsoleFilter, collecting.Run = m.forConsole, run
	collecting.LastRecord = func() (record.Level, string, []slog.Attr) {
		if m.joined && !l.started() { // a takeover that fails does not end the job
			return job.Record{}.Unpack()
		}
		return m.records.last()
	}
	if !m.joined { // otherwise the job has begun already
		collecting.StartFields = m.records.StartFields(cfg.App, cfg.LogArgs)
	}
	options := cfg.admin()
	options.Control = l.shareRoutes
	collecting.Diagnostics = m.given.Diagnostics // without any, alerts report their failures on standard error
	l.admin, err = admin.Start(starting, collecting, options)
	if err != nil {
		if starting.Err() != nil && ctx.Err() == nil {
			err = context.Cause(starting)
		}
		if errors.Is(err, filesystem.ErrLocked) {
			err = runningError(cfg.Dir, err)
		}
		return err
	}
	l.job = l.ownJob()
	_, err = l.auth.issueAs(reader)
	if err != nil {
		return err
	}
	m.reaper.start(l)
	m.watchCrash(m.newCrashPath(), "")
	watching, unwatch := context.WithCancel(context.Background())
	l.unwatch = unwatch
	if cfg.Delivery == collector.DeliveryStream {
		l.watched.Go(func() { l.watchStore(watching) })
	}
	if net.ParseIP(l.server.host).IsUnspecified() {
		l.watched.Go(func() { l.watchAddresses(watching) })
	}
	if len(l.server.hub) > 0 {
		l.watched.Go(func() { l.watchHub(watching) })
	}
	l.watched.Add(1) // after a takeover, close may begin before the settings are published
	defer l.watched.Done()
	m.setMode(l)
	m.publishSettings()
	return nil
}

// started reports whether lead has succeeded. The collector and the control socket run before that.
func (l *leader) started() bool { return l.m.mode() == mode(l) }

// ownJob describes the master's job to its new collector. Unless that is a takeover, the runs so far are not the job's.
func (l *leader) ownJob() collector.Job {
	if l.m.joined {
		return collector.Job{ID: l.m.job, Joined: l.m.began}
	}
	earlier := map[string]collector.Totals{}
	for _, b := range l.m.buffers("") {
		earlier[b.Info.Identity.Run] = collector.Totals{}
	}
	for _, run := range l.admin.Collector.Stats().Runs {
		earlier[run.Run] = run.Totals
	}
	return collector.Job{ID: l.m.job, Earlier: earlier}
}

// announce publishes the server's address to workers here and elsewhere.
func (l *leader) announce(at *net.TCPAddr, url string) (io.Closer, error) {
	if l.m.state.deleted() {
		if err := cmp.Or(l.m.state.create(), l.auth.restore()); err != nil {
			return nil, err
		}
	}
	if err := l.offerJoin(at); err != nil {
		return nil, err
	}
	return l.m.state.announce(url)
}

// abandon undoes a start that failed.
func (l *leader) abandon() {
	if l.admin != nil {
		if err := l.admin.Collector.Close(context.Background()); err != nil {
			l.m.cfg.Diagnostics.Error("clean up after a failed start", "error", err)
		}
		l.admin.Close()
	}
	l.server.stop()
}

// inProcess is a connection to the server that may do everything. The address file shows publishers that the master
// delivers the leftovers.
func (l *leader) inProcess(name string) natsconn.Config {
	return natsconn.Config{InProcess: l.server, URLFile: l.m.state.address(), Name: "logbraid " + name}
}

func (l *leader) url() string                     { return l.server.url() }
func (l *leader) pageURL() string                 { return l.admin.PageURL() }
func (l *leader) collector() *collector.Collector { return l.admin.Collector }
func (l *leader) ownBuffers() []ring.Snapshot     { return l.buffersOf(l.job) }
func (l *leader) hasConsole() bool                { return true }

func (l *leader) joinHint() string {
	token, err := l.m.state.keys().Token()
	if err != nil || l.server.host == loopback {
		return ""
	}
	return fmt.Sprintf(program.RewriteCommands("other machines join at %s (TLS) with LOGBRAID_JOIN=$(logbraid join-token --dir %s)"), strings.Join(token.Addresses, " or "), l.m.cfg.Dir)
}

func (l *leader) jobID() string {
	if l.m.job != "" {
		return l.m.job
	}
	return l.admin.Collector.Stats().Run
}

func (l *leader) stats() Stats {
	return Stats{Collector: l.admin.Collector.JobStats(l.job), Earlier: l.job.Earlier}
}

func (l *leader) startOwn(cfg publisher.Config) error { return l.m.openOwn(cfg) }

func (l *leader) connection(name string) (natsconn.Config, error) {
	return l.inProcess(l.m.cfg.App + "/" + name), nil
}

// expectExit has nothing to announce: the reaper is in this process.
func (l *leader) expectExit(int) func() { return func() {} }

func (l *leader) catchUp(ctx context.Context) error {
	return cmp.Or(l.admin.Collector.CatchUp(ctx), l.admin.Collector.FlushConsole(ctx))
}

func (l *leader) close(ctx context.Context) error {
	m := l.m
	buffers := m.buffers("")

	// Workers that keep running are acknowledged too. That must not prolong the wait for one that hangs, so only the
	// records that were buffered when Close was called count as progress.
	waiting, stop := m.deliveryContext(ctx, buffers)
	l.awaitDelivery(waiting, buffers)
	m.reaper.finish(waiting) // before the publishers: a death record follows the records that they hold
	cause := context.Cause(waiting)
	stop()

	writing, stop := m.progressContext(ctx, l.admin.Progress)
	defer stop()
	l.admin.StopInput(writing)
	errs := []error{m.closePublishers(writing)}
	if err := l.admin.Collector.CatchUp(writing); err != nil {
		errs = append(errs, fmt.Errorf("close master: %w", err))
	}
	l.unwatch()
	l.watched.Wait()
	var unwritten *collector.UnwrittenError
	err := l.admin.Collector.Close(writing)
	if errors.As(err, &unwritten) && unwritten.Foreign == 0 {
		err = nil // what was not written was not acknowledged either: it is in the buffers, or in the stream
	}
	if err != nil {
		errs = append(errs, fmt.Errorf("close master: %w", err))
	}
	if cause == nil {
		cause = context.Cause(writing)
	}
	errs = append(errs, undeliveredOf(l.ownBuffers(), l.admin.Collector.Stats(), cause))
	l.server.stop()
	l.admin.Close()
	return errors.Join(errs...)
}
