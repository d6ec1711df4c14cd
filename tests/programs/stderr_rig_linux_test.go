//go:build integration

package programs

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A scene is a job outside UTC in which something goes wrong. Its subject is the process whose standard error is compared.
type scene struct {
	*job
	subject *harness.Process
	server  *harness.Server
}

func newScene(t *testing.T) *scene {
	const zone = "America/Chicago"
	testutil.Value(time.LoadLocation(zone))
	j := newScript(t)
	j.env = append(j.env, "TZ="+zone, "XDG_STATE_HOME="+j.path("state"), "LOGBRAID_WORKER=w")
	return &scene{job: j}
}

func (s *scene) setenv(env ...string) { s.env = append(s.env, env...) }

// expectNoDelivery shortens the wait at the end.
func (s *scene) expectNoDelivery() { s.setenv("LOGBRAID_CLOSE_TIMEOUT=200ms") }

func (s *scene) serverIsDown() {
	s.setenv(fmt.Sprintf("LOGBRAID_NATS_URL=nats://127.0.0.1:%d", freeport.Get(s.T)))
	s.expectNoDelivery()
}

func (s *scene) passwordIsRefused() {
	server := harness.StartServer(s.T, harness.ServerSpec{Args: []string{"--user", "worker", "--pass", "right"}})
	s.setenv("LOGBRAID_NATS_URL=nats://worker:wrong@" + server.Addr())
	s.expectNoDelivery()
}

func (s *scene) startServer() {
	s.server = harness.StartServer(s.T, harness.ServerSpec{})
	s.setenv("LOGBRAID_NATS_URL=" + s.server.URL)
}

func (s *scene) startCollector() *harness.Process {
	p := s.program(harness.Program(s.T, "logbraid"), "collect")
	s.awaitIn(p, 1, "msg=collecting")
	return p
}

// restartServer stops the server until the subject has reported that, and returns when the collector is connected again.
func (s *scene) restartServer(collector *harness.Process) {
	connects := strings.Count(collector.Stderr(), `"connected to NATS"`)
	s.server.Kill()
	s.awaitLine("connection to NATS lost")
	s.awaitIn(collector, 1, "connection refused")
	s.server.Restart()
	s.awaitIn(collector, connects+1, `"connected to NATS"`)
}

// awaitSubscription returns once a subject that follows the server has printed a row.
func (s *scene) awaitSubscription() {
	harness.Until(s.T, "the follower to subscribe", func() bool {
		s.shell("logbraid run -- echo row loaded")
		return strings.Contains(s.subject.Stdout(), "row loaded")
	})
}

// refuseReconnects replaces the server, for three attempts of its only client, by one that asks for a password.
func (s *scene) refuseReconnects() {
	s.server.Kill()
	strict := harness.StartServer(s.T, harness.ServerSpec{Port: s.server.Port, Args: []string{"--user", "worker", "--pass", "right"}})
	s.awaitIn(strict.Process, 3, "authentication error")
	strict.Kill()
	s.server.Restart()
}

// leaveBuffer runs a worker whose records stay in the directory "buffer".
func (s *scene) leaveBuffer() {
	env := slices.Clone(s.env)
	s.serverIsDown()
	s.setenv("LOGBRAID_BUFFER_DIR=" + s.path("buffer"))
	s.role("worker")
	s.stop()
	s.env = env
}

func (s *scene) deleteTextLog() {
	harness.Until(s.T, "a line in app.log", func() bool { return strings.Contains(s.read("logs/app.log"), "row loaded") })
	testutil.Must(s, os.Remove(s.path("logs/app.log")))
	harness.Until(s.T, "both records", func() bool {
		log := s.read("logs/app.jsonl")
		return strings.Contains(log, "deleted by someone else") && strings.Contains(log, "log files missing")
	})
}

// mountDisk puts the log directory on a small disk, and returns the function that fills it.
func (s *scene) mountDisk() (fill func()) {
	if err := harness.CanMount(); err != nil {
		s.Skip(err)
	}
	const size = 16 << 20
	testutil.Must(s, os.Mkdir(s.path("logs"), 0o700))
	harness.MountTmpfsAt(s.T, s.path("logs"), size)
	s.expectNoDelivery()
	return func() {
		s.equal("the disk is full", os.WriteFile(s.path("logs/filler"), make([]byte, size+1), 0o600) != nil, true)
	}
}

// sendRows makes a subject that copies its input log more than fits into the pages that its files already have.
func (s *scene) sendRows() {
	for range 20 {
		s.subject.Send("row loaded " + strings.Repeat("x", 1000))
	}
}

func (s *scene) runOnFullDisk() {
	fill := s.mountDisk()
	s.runCat()
	s.await(1, "row loaded")
	fill()
	s.sendRows()
	s.awaitLine("the buffer file cannot be written")
	s.awaitLine("cannot write the log")
	s.endInput()
}

// suspendUntilRelaysReconnect suspends a master until both of its relays have given up their connections.
func (s *scene) suspendUntilRelaysReconnect() {
	const established, closedByPeer = "01", "08"
	url := strings.TrimSpace(s.read("logs/.logbraid/address"))
	port := testutil.Value(strconv.Atoi(url[strings.LastIndexByte(url, ':')+1:]))
	peers := func(state string) (addresses []string) {
		socket := regexp.MustCompile(fmt.Sprintf(`: 0100007F:%04X (\S+) %s `, port, state))
		for _, m := range socket.FindAllStringSubmatch(testutil.ReadFile(s, "/proc/net/tcp"), -1) {
			addresses = append(addresses, m[1])
		}
		return slices.Compact(slices.Sorted(slices.Values(addresses)))
	}
	var relays []string
	harness.Until(s.T, "two connections", func() bool {
		relays = peers(established)
		return len(relays) == 2
	})
	s.subject.Pause()
	for _, relay := range relays {
		harness.Until(s.T, "a relay to give up", func() bool { return slices.Contains(peers(closedByPeer), relay) })
	}
	s.subject.Continue()
}

func (s *scene) role(name string, wrapper ...string) {
	s.setenv(testutil.Value(harness.RoleEnv("stderr", name))...)
	s.subject = s.program(append(wrapper, testutil.Value(os.Executable()))...)
}

func (s *scene) runCommand() []string { return []string{harness.Program(s.T, "logbraid"), "run", "--"} }

// runCat starts "logbraid run", with one row.
func (s *scene) runCat() {
	s.subject = s.program(append(s.runCommand(), "cat")...)
	s.subject.Send("row loaded")
}

// startScript starts a script that logs one row. A script shows warnings when it next calls the module.
func (s *scene) startScript(arguments string) {
	s.write("main.py", `import logbraid, logging, select, sys
logbraid.setup_logging(`+arguments+`)
logging.info("row loaded")
while not select.select([sys.stdin], [], [], 0.01)[0]: logbraid.debug("filtered")
`)
	s.subject = s.program(s.python("sys"), "main.py")
}

func (s *scene) startReader() {
	s.write("main.py", `import logbraid, os
for r in logbraid.read(url=os.environ["LOGBRAID_NATS_URL"]): print(r["msg"], flush=True)
`)
	s.subject = s.program(s.python("sys"), "main.py")
}

func (s *scene) startFollower() {
	s.subject = s.program(harness.Program(s.T, "logbraid"), "logs", "--nats-url", s.server.URL)
}

func (s *scene) awaitIn(p *harness.Process, n int, text string) {
	s.Helper()
	harness.Until(s.T, text, func() bool { return strings.Count(p.Stderr(), text) >= n })
}

func (s *scene) awaitLine(text string) { s.awaitIn(s.subject, 1, text) }

// endInput lets a command or script end.
func (s *scene) endInput() {
	s.subject.CloseInput()
	s.subject.WaitOK()
}

// stop lets a role end.
func (s *scene) stop() {
	s.subject.Send("stop")
	s.subject.WaitOK()
}

func init() { roles["stderr"] = stderrRole }

func stderrRole(r *harness.Role) error {
	var name string
	if err := r.Spec(&name); err != nil {
		return err
	}
	switch name {
	case "consumer":
		cfg, err := consumer.ConfigFromEnv(nil)
		if err == nil {
			_, err = consumer.Start(context.Background(), cfg)
		}
		return err
	case "master":
		embedded.Main(func(ctx context.Context, m *embedded.Master) error { return feedTwoWorkers(ctx, m, r) })
	case "master of a worker with its own server":
		embedded.Main(func(ctx context.Context, m *embedded.Master) error { return runWorkerWithOwnServer(ctx, m, r) })
	}
	ownLogger := func(cfg *publisher.Config) { cfg.Diagnostics = slog.New(slog.NewJSONHandler(os.Stderr, nil)) }
	publisher.MainWith(map[string]func(*publisher.Config){"worker with a logger": ownLogger}[name], func(context.Context, *publisher.Publisher) error {
		for range 3 {
			publisher.Default().Logger("").Info("row loaded")
		}
		<-r.Stopped()
		return nil
	})
	return nil
}

// runWorkerWithOwnServer runs a silent worker, whose relay sends to the server in WORKER_URL.
func runWorkerWithOwnServer(ctx context.Context, m *embedded.Master, r *harness.Role) error {
	cmd := m.Command(ctx, "w1", "cat")
	cmd.Env = append(cmd.Env, "LOGBRAID_NATS_URL_FILE=", "LOGBRAID_NATS_URL="+os.Getenv("WORKER_URL"))
	in, err := cmd.StdinPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		return err
	}
	<-r.Stopped()
	return errors.Join(in.Close(), cmd.Wait())
}

// feedTwoWorkers passes each line of the test to two workers, which print it.
func feedTwoWorkers(ctx context.Context, m *embedded.Master, r *harness.Role) error {
	var inputs []io.WriteCloser
	var workers []*embedded.Cmd
	for _, name := range []string{"w1", "w2"} {
		cmd := m.Command(ctx, name, "cat")
		in, err := cmd.StdinPipe()
		if err := errors.Join(err, cmd.Start()); err != nil {
			return err
		}
		inputs, workers = append(inputs, in), append(workers, cmd)
	}
	for {
		select {
		case line := <-r.Commands():
			fmt.Fprintln(io.MultiWriter(inputs[0], inputs[1]), line)
		case <-r.Stopped():
			_ = errors.Join(inputs[0].Close(), inputs[1].Close(), workers[0].Wait(), workers[1].Wait()) // a loss is in the last line too
			return nil
		}
	}
}

var (
	utcTime = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z`)
	address = regexp.MustCompile(`127\.0\.0\.1[:-]\d+`)
)

// transcript returns the lines of the subject's standard error, with one line for consecutive rows of the program.
func (s *scene) transcript() (lines []string) {
	text := strings.ReplaceAll(s.subject.Stderr(), s.dir+"/", "")
	text = address.ReplaceAllString(utcTime.ReplaceAllString(text, "UTC"), "ADDRESS")
	for in := bufio.NewScanner(strings.NewReader(text)); in.Scan(); {
		line := in.Text()
		if strings.Contains(line, "row loaded") {
			line = "(rows)"
		}
		lines = append(lines, line)
	}
	return slices.CompactFunc(lines, func(a, b string) bool { return a == "(rows)" && b == a })
}

// compare checks that each line of the transcript matches one line of want, and the reverse. In want, "..." is any text. A line
// that begins with "? " may be absent, and one with "* " also repeated. Several processes write, so only the last line has its place.
// Every line of logfmt must end in from=logbraid, which want leaves out.
func (s *scene) compare(want string) {
	s.Helper()
	got := s.transcript()
	patterns := slices.Collect(strings.Lines(strings.TrimSpace(want)))
	rest := slices.Clone(got)
	for i, pattern := range patterns {
		pattern = strings.TrimSpace(pattern)
		pattern, optional := strings.CutPrefix(pattern, "? ")
		pattern, repeated := strings.CutPrefix(pattern, "* ")
		if strings.HasPrefix(pattern, "time=") {
			pattern += " from=logbraid"
		}
		matches := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\.\.\.`, ".*") + "$").MatchString
		switch at := slices.IndexFunc(rest, matches); {
		case repeated:
			rest = slices.DeleteFunc(rest, matches)
		case at >= 0:
			rest = slices.Delete(rest, at, at+1)
			if i == len(patterns)-1 && !optional && !matches(got[len(got)-1]) {
				s.Errorf("want as the last line: %s", pattern)
			}
		case !optional:
			s.Errorf("missing line: %s", pattern)
		}
	}
	// On an overloaded machine a running server may fail to answer in time, which is one more outage.
	if timedOut := regexp.MustCompile(`i/o timeout|stale connection`).MatchString; slices.ContainsFunc(rest, timedOut) {
		rest = slices.DeleteFunc(rest, func(line string) bool { return timedOut(line) || strings.Contains(line, "connected to NATS") })
	}
	for _, line := range rest {
		s.Errorf("unexpected line: %s", line)
	}
	s.Logf("%d lines:\n%s", len(got), strings.Join(got, "\n"))
}
