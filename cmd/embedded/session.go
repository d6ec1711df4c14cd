package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/term"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/query/overview"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/worker/process"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

const (
	// samePress is how soon a second signal still counts as the first: a terminal
	// sends Ctrl-C to a whole process group, whose leader may pass it on.
	samePress = 300 * time.Millisecond

	// quitTimeout is what is left for the files after a second signal.
	quitTimeout = time.Second
)

// session is one run of the program: a master and its workers.
type session struct {
	*options
	master  *embedded.Master
	stderr  *cli.Live
	log     *slog.Logger
	members []*member
	began   time.Time
	before  uint64 // records that were in the log when it began

	sig  os.Signal // the first that asked to end
	quit bool      // there was a second

	mu    sync.Mutex
	first int // the first exit code that is not 0
}

// member is a worker of the session. Its fields are constant once it has started,
// but for those at the end, which its goroutines fill in and which are read when
// they have ended.
type member struct {
	name  string
	child *process.Child
	pub   *publisher.Publisher // what the master logs for it
	state *os.ProcessState
	took  time.Duration // of its life
}

// run starts the command, and ends with it.
func (o *options) run(ctx context.Context, stdout, stderr io.Writer) error {
	// Before anything is started: there is nothing to undo.
	path, err := cli.FindCommand(o.command[0])
	if err != nil {
		return err
	}
	signals := make(chan os.Signal, 16)
	process.NotifyAll(signals)
	// For good: one more signal behind the end must not turn the exit code into a death.
	process.SurvivePipe()

	s := &session{options: o, stderr: cli.NewLive(stderr), began: time.Now()}
	s.log = slog.New(slog.NewTextHandler(s.stderr, &slog.HandlerOptions{Level: o.Diagnostics}))
	cfg := o.Config
	cfg.ConsoleOut, cfg.ConsoleErr, cfg.Diagnostics = stdout, s.stderr, s.log
	if s.master, err = embedded.Start(ctx, cfg); err != nil {
		return err
	}
	s.before = s.master.Stats().Collector.Written
	fmt.Fprintf(s.stderr, "embedded: %d x %s; the log is in %s\n", s.Workers, s.command[0], s.Config.Dir)
	if url := s.master.PageURL(); url != "" {
		fmt.Fprintln(s.stderr, "embedded: watch it in a browser:", url)
	}

	if err := s.startAll(path); err != nil {
		s.signal(os.Kill)
		s.awaitAll()
		return errors.Join(err, s.master.Close(ctx))
	}
	return s.tell(stdout, s.seeThrough(ctx, signals))
}

// seeThrough waits for the workers to end, then for the master to close. The
// first signal is passed on to the workers; the second kills them, and leaves
// little time for the rest.
func (s *session) seeThrough(ctx context.Context, signals <-chan os.Signal) error {
	closing, abandon := context.WithCancel(ctx)
	defer abandon()
	if s.stderr.Terminal() {
		watch := overview.Start(s.Config.Dir, s.began, status.Of(s.master.Collector()))
		defer watch.Close()
		defer s.stderr.Watch(func() string { return s.progress(watch.View()) })()
	}
	closed := make(chan error, 1)
	go func() {
		s.awaitAll()
		closed <- s.master.Close(closing) // without a deadline it waits as long as records arrive
	}()
	done := ctx.Done()
	var at time.Time
	for {
		select {
		case err := <-closed:
			return err
		case <-done:
			done = nil
			s.quit = true
			s.signal(os.Kill)
		case sig := <-signals:
			switch {
			case !process.Stops(sig):
				s.signal(sig)
			case s.sig == nil:
				s.sig, at = sig, time.Now()
				fmt.Fprintf(s.stderr, "embedded: %s: waiting for the workers and their records (again: quit at once)\n", process.SignalName(sig))
				s.signal(sig)
			case time.Since(at) < samePress || s.quit:
			default:
				s.quit = true
				fmt.Fprintln(s.stderr, "embedded: quitting at once; what is not in the log yet stays in the buffers for the next start")
				s.signal(os.Kill)
				time.AfterFunc(quitTimeout, abandon)
			}
		}
	}
}

// progress is what a terminal shows meanwhile.
func (s *session) progress(v overview.View) string {
	stats := s.master.Stats()
	return fmt.Sprintf("embedded: %.0f s, %s in the log, %s on their way\n  %s", time.Since(s.began).Seconds(),
		records(stats.Collector.Written-s.before), cli.Count(stats.Buffered), strings.Join(v.Progress(), "\n  "))
}

// startAll starts the workers. What the command prints is logged by a publisher of the master's, under the same worker's
// name under which the command, if it is a logbraid worker, publishes itself.
func (s *session) startAll(path string) error {
	for i := range s.Workers {
		m := &member{name: fmt.Sprintf("w%d", i+1)}
		var err error
		if m.pub, err = s.master.Publisher(m.name); err != nil {
			return err
		}
		spec := process.Spec{Name: m.name, Path: path, Args: s.command, Env: append(os.Environ(), s.master.WorkerEnv(m.name)...), TTY: s.tty}
		if s.Config.CloseTimeout != 0 {
			spec.Env = append(spec.Env, "LOGBRAID_CLOSE_TIMEOUT="+s.Config.CloseTimeout.String())
		}
		// One command alone can have our input. A terminal is not given away: the command is not in its foreground
		// process group.
		if s.Workers == 1 && !term.IsTerminal(int(os.Stdin.Fd())) {
			spec.Stdin = os.Stdin
		}
		cli.LogOutput(&spec, m.pub, s.plain)
		if m.child, err = spec.Start(); err != nil {
			return err
		}
		s.members = append(s.members, m)
	}
	return nil
}

// signal reaches every worker and what it started in turn.
func (s *session) signal(sig os.Signal) {
	for _, m := range s.members {
		if err := m.child.Signal(sig); err != nil {
			s.log.Error("signal worker", "worker", m.name, "signal", process.SignalName(sig), "error", err)
		}
	}
}

// awaitAll returns when every worker has ended.
func (s *session) awaitAll() {
	var all sync.WaitGroup
	for _, m := range s.members {
		all.Go(func() { s.await(m) })
	}
	all.Wait()
}

func (s *session) await(m *member) {
	st, err := m.child.Wait()
	if err != nil {
		s.log.Error("await worker", "worker", m.name, "error", err)
	}
	if m.child.Left() {
		m.pub.Logger("embedded").Warn(process.LeftBehind)
	}
	m.state, m.took = st, time.Since(m.child.Began)
	if code := process.ExitCode(st); code != 0 {
		s.mu.Lock()
		if s.first == 0 {
			s.first = code
		}
		s.mu.Unlock()
	}
	s.master.Exited(m.name, st)
}

// tell reports, and decides on the exit code.
func (s *session) tell(stdout io.Writer, closeErr error) error {
	r := s.report(closeErr)
	r.Interrupted = s.sig != nil
	switch {
	case s.quit && s.sig != nil:
		r.Exit = process.SignalCode(s.sig)
	case s.first != 0:
		r.Exit = s.first
	default:
		r.Exit = r.code()
	}
	write := r.write
	if s.json {
		write = func(w io.Writer) error { return cli.WriteJSON(w, r) }
	}
	if err := write(stdout); err != nil {
		return fmt.Errorf("write report: %w", err)
	}
	if r.Exit == 0 {
		return nil
	}
	return &cli.Exit{Code: r.Exit}
}

// report puts together what the workers said, what the collector has, and what is left in the buffers.
func (s *session) report(closeErr error) *report {
	r := &report{Directory: s.Config.Dir, Workers: make([]row, len(s.members)), Earlier: row{Worker: "earlier starts"}}
	rows := map[string]*row{}
	said := map[string]bool{} // runs whose publisher has told what it accepted
	for i, m := range s.members {
		r.Workers[i] = row{Worker: m.name, Seconds: m.took.Seconds(), Accepted: m.pub.Stats().Logged}
		if !m.state.Success() {
			r.Workers[i].Ended = m.state.String()
		}
		rows[m.name] = &r.Workers[i]
		said[m.pub.Identity().Run] = true
	}
	stats := s.master.Stats()
	r.Handlers = stats.Collector.Handlers
	// count adds a run's numbers to its row. A worker that was killed could not say what it had accepted, but its
	// buffer did; and a command that publishes by itself says it with the end of its run.
	count := func(worker, run string, logged, written, dropped, lost, undelivered uint64) {
		w := rows[worker]
		if _, earlier := stats.Earlier[run]; earlier {
			w = &r.Earlier
		}
		if w == nil {
			return
		}
		if !said[run] {
			w.Accepted += logged
		}
		w.Written += written
		w.Dropped += dropped
		w.Lost += lost
		w.Undelivered += undelivered
	}
	for _, run := range stats.Collector.Runs {
		was := stats.Earlier[run.Run]
		count(run.Worker, run.Run, run.Logged-was.Logged, run.Written-was.Written,
			(run.Dropped-run.Excess)-(was.Dropped-was.Excess), // given up by the publisher, but written all the same
			run.Lost-was.Lost, 0)
	}
	var undelivered *embedded.UndeliveredError
	if errors.As(closeErr, &undelivered) {
		for id, n := range undelivered.Runs {
			count(id.Worker, id.Run, n, 0, 0, 0, n)
		}
	}
	if closeErr != nil {
		r.Problems = append(r.Problems, closeErr.Error())
	}
	r.finish(time.Since(s.began))
	var err error
	if r.Errors, err = overview.WentWrong(context.Background(), r.Directory, s.began); err != nil {
		r.Problems = append(r.Problems, err.Error())
	}
	return r
}
