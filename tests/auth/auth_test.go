//go:build unix

// Package auth is about who may do what, and with which credentials: the configuration that deploy/nats ships, a real
// nats-server that reads it, and the programs as they are run.
package auth

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

func TestMain(m *testing.M) { harness.Main(m.Run, nil) }

// The passwords consist of digits alone where they can: the configuration must take them for texts.
const (
	collectorPassword = "4417290388526671"
	analystPassword   = "6620018834519273"
	operatorPassword  = "5539201846610274"
	workerPassword    = "9081726354433221"
	w1Password        = "7350192846610057"
)

// shipped is a file of deploy/nats.
func shipped(name string) string { return filepath.Join("..", "..", "deploy", "nats", name) }

// rolesEnv is the environment of a nats-server that reads nats.conf.
func rolesEnv(more ...string) harness.Option {
	quote := func(name, password string) string { return name + `="` + password + `"` }
	return harness.Env(append([]string{
		quote("COLLECTOR_PASSWORD", collectorPassword), quote("ANALYST_PASSWORD", analystPassword),
		quote("OPERATOR_PASSWORD", operatorPassword), quote("WORKER_PASSWORD", workerPassword), quote("W1_PASSWORD", w1Password),
	}, more...)...)
}

// startRoles starts a server with one of the shipped configurations. Port, monitoring port and store are the test's.
func startRoles(t *testing.T, config string, options ...harness.Option) *harness.Server {
	t.Helper()
	return harness.StartServer(t, harness.ServerSpec{Args: []string{
		"-c", shipped(config), "-m", fmt.Sprint(freeport.Get(t)),
	}}, append([]harness.Option{rolesEnv("STORE_DIR=" + strconv.Quote(t.TempDir()))}, options...)...)
}

// user is the environment of a program that connects as one of the users of nats.conf.
func user(name, password string) []string {
	return []string{"LOGBRAID_NATS_USER=" + name, "LOGBRAID_NATS_PASSWORD=" + password, "LOGBRAID_NATS_INBOX=_INBOX." + name}
}

// A site is a NATS server, the collector as it is run, and what workers logged.
type site struct {
	t            *testing.T
	server       *harness.Server
	collector    *harness.Process
	dir, ledgers string
	programs     []*harness.Process
}

// newSite starts the collector with an environment, and does not wait until it collects.
func newSite(t *testing.T, server *harness.Server, env ...string) *site {
	t.Helper()
	s := &site{t: t, server: server, dir: t.TempDir(), ledgers: t.TempDir()}
	s.collector = harness.Start(t, harness.Command{
		Name: "collector", Args: []string{harness.Program(t, "collector"), "run", "--dir", s.dir, "--handler", "json://" + filepath.Join(s.dir, "app.jsonl")},
		Env: append([]string{"LOGBRAID_NATS_URL=" + server.URL}, env...),
	})
	s.programs = []*harness.Process{server.Process, s.collector}
	return s
}

// worker starts a worker that answers commands.
func (s *site) worker(name string, spec harness.WorkerSpec, env ...string) *harness.Worker {
	s.t.Helper()
	spec.Ledger, spec.Serve = s.ledgers, true
	w := harness.StartWorker(s.t, name, spec, harness.PlainEnv(s.server.URL, name, env...))
	s.programs = append(s.programs, w.Process)
	return w
}

// impostor is a worker that the server will not hear: its log has no place in the ledgers.
func (s *site) impostor(name string, env ...string) *harness.Worker {
	s.t.Helper()
	w := harness.StartWorker(s.t, name, harness.WorkerSpec{Records: 10, CloseWait: time.Second, Serve: true}, harness.PlainEnv(s.server.URL, name, env...))
	s.programs = append(s.programs, w.Process)
	return w
}

// unheard ends an impostor.
func (s *site) unheard(w *harness.Worker) {
	s.t.Helper()
	w.WaitLogged()
	if r := w.Finish(); r.Acked != 0 || r.Unacked != 10 {
		s.t.Errorf("%s: %d acknowledged, %d not", w.Name, r.Acked, r.Unacked)
	}
}

// end ends workers and collector: the log has what the workers logged, and nobody has said a secret.
func (s *site) end(secrets []string, workers ...*harness.Worker) {
	s.t.Helper()
	for _, w := range workers {
		if r := w.Finish(); r.Close != "" || r.Acked != r.Logged || r.Logged == 0 {
			s.t.Errorf("%s: %d of %d acknowledged: %s", w.Name, r.Acked, r.Logged, r.Close)
		}
	}
	s.collector.Signal(syscall.SIGTERM)
	s.collector.WaitOK()
	harness.Check(s.t, s.ledgers, checker.Destination{Path: filepath.Join(s.dir, "app.jsonl")})
	silentAbout(s.t, secrets, s.dir, s.programs)
}

// says waits until a program has said something on standard error.
func says(t *testing.T, p *harness.Process, text string) {
	t.Helper()
	harness.Until(t, fmt.Sprintf("%q on standard error", text), func() bool {
		if strings.Contains(p.Stderr(), text) {
			return true
		}
		if p.Exited() {
			t.Fatalf("ended (%s) without having said %q:\n%s", p.State(), text, p.Output())
		}
		return false
	})
}

// silentAbout fails the test where one of the secrets stands in what a program said, or in a file of a directory.
func silentAbout(t *testing.T, secrets []string, dir string, programs []*harness.Process) {
	t.Helper()
	look := func(where string, text []byte) {
		for _, s := range secrets {
			if bytes.Contains(text, []byte(s)) {
				t.Errorf("%s holds the secret %.4s...", where, s)
			}
		}
	}
	for _, p := range programs {
		look(fmt.Sprintf("the output of process %d", p.Pid()), []byte(p.Stdout()+p.Stderr()))
	}
	err := filepath.Walk(dir, func(path string, info os.FileInfo, err error) error {
		if err != nil || !info.Mode().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		look(path, text)
		return err
	})
	if err != nil {
		t.Errorf("read %s: %v", dir, err)
	}
}
