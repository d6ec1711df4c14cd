//go:build unix

package embedded

import (
	"context"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// An entrance is a way to start logging, and what a program can expect of it. Every entrance keeps the error before
// os.Exit, and applies its settings to the loggers in package variables.
type entrance struct {
	run    func(work func(*Master)) // starts logging, calls work with its master or nil, and closes
	master bool

	exitStatus bool // the log has the job's exit status
	envOnly    bool // it takes no settings in code
}

var entrances = map[string]entrance{
	"MainWith":    {run: withMainWith},
	"FromEnv":     {run: withFromEnv, envOnly: true},
	"FromEnvWith": {run: withFromEnvWith},

	"ConfigFromEnv, SetDefault": {run: withConfigFromEnv},
	"literal, SetDefault":       {run: withLiteral},

	"embedded.MainWith":    {run: withMasterMainWith, master: true, exitStatus: true},
	"embedded.FromEnv":     {run: withMasterFromEnv, master: true, envOnly: true},
	"embedded.FromEnvWith": {run: withMasterFromEnvWith, master: true},
	"embedded.Start":       {run: withMasterStart, master: true},
}

func TestEntrances(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for name, e := range entrances {
		for column, check := range map[string]func(*testing.T, entrance, *exec.Cmd){
			"warnings":             checkWarnings,
			"last error":           checkLastError,
			"last error in outage": checkLastErrorInOutage,
			"early logger":         checkEarlyLoggerAndEnding,
		} {
			if e.master && column == "last error in outage" { // a master has its own collector
				continue
			}
			t.Run(name+"/"+column, func(t *testing.T) {
				t.Parallel()
				cmd := testutil.Self(hermetic.Env(t), "EMBEDDED_TEST_ROLE=entrance", "ENTRANCE="+name)
				cmd.Dir = t.TempDir()
				check(t, e, cmd)
			})
		}
	}
}

// checkWarnings makes a worker get refused and drop records. Then the server, which has no collector, lets the worker in.
func checkWarnings(t *testing.T, e entrance, cmd *exec.Cmd) {
	if e.master {
		checkWarningOfFullDisk(t, e, cmd)
		return
	}
	var stderr testutil.Buffer
	cmd.Stderr = &stderr
	await := func(warning string) {
		t.Helper()
		testutil.Until(t, "a warning with "+warning, func() bool { return strings.Contains(stderr.String(), warning) })
	}
	defer func() {
		if t.Failed() {
			t.Errorf("got on standard error:\n%s", &stderr)
		}
	}()

	var options server.Options
	s := natsserver.Start(t, func(o *server.Options) {
		o.Authorization = "token"
		options = *o.Clone()
	})
	cmd.Env = append(cmd.Env, "WORK=overflow", "LOGBRAID_NATS_URL="+s.ClientURL(), "LOGBRAID_BUFFER_DIR=buffers",
		"LOGBRAID_BUFFER=65536", "LOGBRAID_OVERFLOW=shed", "LOGBRAID_CLOSE_TIMEOUT=10ms")
	program := testutil.Start(t, cmd)
	await("uthorization")
	await("dropp")
	options.Authorization = ""
	testutil.Must(t, s.ReloadOptions(&options))
	testutil.Until(t, "a message at the server", func() bool { return testutil.Value(s.Varz(nil)).InMsgs > 0 })
	await("no collector")
	testutil.Must(t, program.Stdin.Close())
	program.Wait()
}

func checkWarningOfFullDisk(t *testing.T, e entrance, cmd *exec.Cmd) {
	cmd.Env = append(cmd.Env, "WORK=fill the disk")
	stderr := runForStderr(t, cmd, 0)
	if !strings.Contains(stderr, "cannot write the log") || !strings.Contains(stderr, syscall.EFBIG.Error()) {
		t.Errorf("want a warning during the failure, and its cause, got:\n%s", stderr)
	}
}

func checkLastError(t *testing.T, e entrance, cmd *exec.Cmd) {
	readLog := e.provideLog(t, cmd)
	cmd.Env = append(cmd.Env, "WORK=fail")
	stderr := runForStderr(t, cmd, 1)
	if log := readLog(); !strings.Contains(log+stderr, lastError) {
		t.Errorf("want %q in the log or on standard error, got:\n%s\n%s", lastError, log, stderr)
	}
}

// checkLastErrorInOutage has no collector, so the error cannot arrive by luck.
func checkLastErrorInOutage(t *testing.T, _ entrance, cmd *exec.Cmd) {
	cmd.Env = append(cmd.Env, "WORK=fail", "LOGBRAID_NATS_URL="+natsserver.Start(t, nil).ClientURL())
	testutil.Must(t, checkOneLine(runForStderr(t, cmd, 1), lastError, nil))
}

func checkEarlyLoggerAndEnding(t *testing.T, e entrance, cmd *exec.Cmd) {
	readLog := e.provideLog(t, cmd)
	cmd.Env = append(cmd.Env, "WORK=use an early logger")
	if e.envOnly {
		cmd.Env = append(cmd.Env, "LOGBRAID_LEVELS=debug")
	}
	if !e.master {
		cmd.Env = append(cmd.Env, "LOGBRAID_BUFFER_DIR=buffers")
	}
	runForStderr(t, cmd, 0)
	log := readLog()
	for _, from := range []string{"Default", "FromEnv"} {
		testutil.Must(t, checkOneLine(log, "info of "+from, nil))
		testutil.Must(t, checkOneLine(log, "debug of "+from, nil))
	}
	if !e.envOnly && strings.Contains(log, cardNumber) {
		t.Errorf("got the card number, want it redacted:\n%s", log)
	}
	if got, _ := problemsAndDeaths(log); got != "" {
		t.Errorf("got the problems %q, want none:\n%s", got, log)
	}
	if got := strings.Contains(log, `"exit_status":0`); got != e.exitStatus {
		t.Errorf("got the exit status: %t, want %t:\n%s", got, e.exitStatus, log)
	}
	if got := strings.Count(log, wire.MsgJobEnded); e.master && got != 2 {
		t.Errorf("got %d ends of jobs, want the program's and that of the master in readLog:\n%s", got, log)
	}
}

// provideLog starts a collector for a worker. The result delivers the buffer files that cmd has left, and returns the log.
func (e entrance) provideLog(t *testing.T, cmd *exec.Cmd) (read func() string) {
	dir := filepath.Join(cmd.Dir, "logs")
	path := filepath.Join(dir, "app.jsonl")
	if e.master {
		return func() string {
			testutil.Must(t, start(t, testConfig(dir)).Close(testutil.Context(t)))
			return testutil.ReadFile(t, path)
		}
	}
	nats := natsconn.Config{URL: natsserver.Start(t, nil).ClientURL()}
	running := testutil.Value(collector.Start(testutil.Context(t), collector.Config{
		Dir: dir, Handlers: []string{"json://" + path}, FSync: "never", NATS: nats,
	}))
	t.Cleanup(func() { testutil.Must(t, running.Close(context.Background())) })
	cmd.Env = append(cmd.Env, "LOGBRAID_NATS_URL="+nats.URL)
	return func() string {
		buffers := filepath.Join(cmd.Dir, "buffers")
		testutil.Must(t, os.MkdirAll(buffers, 0o700))
		testutil.Value(sender.Drain(testutil.Context(t), sender.DrainConfig{Dir: buffers, Target: sender.Target{NATS: nats}}))
		return testutil.ReadFile(t, path)
	}
}

// The rest is the program under test.

const lastError = "cannot open the database"

func init() { otherRoles["entrance"] = roleEntrance }

func roleEntrance() {
	run := entrances[os.Getenv("ENTRANCE")].run
	switch os.Getenv("WORK") {
	case "overflow":
		run(func(*Master) {
			for range 2000 {
				publisher.Info("row")
			}
			_, _ = io.ReadAll(os.Stdin)
		})
	case "fill the disk":
		run(func(m *Master) {
			var limit syscall.Rlimit
			_ = syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit)
			_ = syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 1, Max: limit.Max})
			publisher.Info("row")
			for m.Stats().Collector.Stalled == "" {
				time.Sleep(pollEvery)
			}
			_ = syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit)
		})
	case "fail":
		run(func(*Master) {
			publisher.Error(lastError)
			os.Exit(1)
		})
	case "use an early logger":
		early := map[string]*publisher.Logger{
			"Default": publisher.Default().Logger("db"),
			"FromEnv": testutil.Value(publisher.FromEnv()).Logger("db"),
		}
		run(func(*Master) {
			for from, log := range early {
				log.Debug("debug of " + from)
				log.Info("info of "+from, slog.String("card", cardNumber))
			}
		})
	}
}

func configureWorker(cfg *publisher.Config) {
	cfg.Levels = "debug"
	cfg.ReplaceAttr = hideCard
}

func configureMaster(cfg *Config) {
	cfg.Levels = "debug"
	cfg.ReplaceAttr = hideCard
}

func withMainWith(work func(*Master)) {
	publisher.MainWith(configureWorker, func(context.Context, *publisher.Publisher) error {
		work(nil)
		return nil
	})
}

func withFromEnv(work func(*Master)) {
	defer testutil.Value(publisher.FromEnv()).Close(context.Background())
	work(nil)
}

func withFromEnvWith(work func(*Master)) {
	defer testutil.Value(publisher.FromEnvWith(configureWorker)).Close(context.Background())
	work(nil)
}

func withConfigFromEnv(work func(*Master)) {
	withSetDefault(testutil.Value(publisher.ConfigFromEnv(nil)), work)
}

func withLiteral(work func(*Master)) {
	closeTimeout, _ := time.ParseDuration(os.Getenv("LOGBRAID_CLOSE_TIMEOUT"))
	withSetDefault(publisher.Config{
		NATS:         natsconn.Config{URL: os.Getenv("LOGBRAID_NATS_URL")},
		Buffer:       64 << 10,
		BufferDir:    os.Getenv("LOGBRAID_BUFFER_DIR"),
		Overflow:     os.Getenv("LOGBRAID_OVERFLOW"),
		CloseTimeout: closeTimeout,
	}, work)
}

func withSetDefault(cfg publisher.Config, work func(*Master)) {
	configureWorker(&cfg)
	pub := testutil.Value(publisher.New(cfg))
	defer pub.Close(context.Background())
	publisher.SetDefault(pub)
	work(nil)
}

func withMasterMainWith(work func(*Master)) {
	MainWith(configureMaster, func(_ context.Context, m *Master) error {
		work(m)
		return nil
	})
}

func withMasterFromEnv(work func(*Master)) {
	m := testutil.Value(FromEnv(context.Background()))
	defer m.Close(context.Background())
	work(m)
}

func withMasterFromEnvWith(work func(*Master)) {
	m := testutil.Value(FromEnvWith(context.Background(), configureMaster))
	defer m.Close(context.Background())
	work(m)
}

func withMasterStart(work func(*Master)) {
	cfg := Config{Dir: "logs"}
	configureMaster(&cfg)
	m := testutil.Value(Start(context.Background(), cfg))
	defer m.Close(context.Background())
	publisher.SetDefault(testutil.Value(m.Publisher("master")))
	work(m)
}
