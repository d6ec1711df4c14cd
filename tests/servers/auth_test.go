//go:build integration && unix

package servers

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

// The passwords are all digits, to check that the configuration treats them as strings.
const (
	collectorPassword = "4417290388526671"
	analystPassword   = "6620018834519273"
	operatorPassword  = "5539201846610274"
	workerPassword    = "9081726354433221"
	w1Password        = "7350192846610057"
)

// shippedPath returns the path of a file in deploy/nats.
func shippedPath(name string) string { return filepath.Join("..", "..", "deploy", "nats", name) }

// rolesEnv returns the environment of a nats-server that reads nats.conf.
func rolesEnv(more ...string) harness.Option {
	quote := func(name, password string) string { return name + `="` + password + `"` }
	return harness.Env(append([]string{
		quote("COLLECTOR_PASSWORD", collectorPassword), quote("ANALYST_PASSWORD", analystPassword),
		quote("OPERATOR_PASSWORD", operatorPassword), quote("WORKER_PASSWORD", workerPassword), quote("W1_PASSWORD", w1Password),
	}, more...)...)
}

// startRoles starts a server with one of the shipped configurations. The test overrides its port, monitoring port and store.
func startRoles(t *testing.T, config string, options ...harness.Option) *harness.Server {
	t.Helper()
	return harness.StartServer(t, harness.ServerSpec{Args: []string{
		"-c", shippedPath(config), "-m", fmt.Sprint(freeport.Get(t)),
	}}, append([]harness.Option{rolesEnv("STORE_DIR=" + strconv.Quote(t.TempDir()))}, options...)...)
}

// user returns the environment of a program that connects as one of the users in nats.conf.
func user(name, password string) []string {
	return []string{"LOGBRAID_NATS_USER=" + name, "LOGBRAID_NATS_PASSWORD=" + password, "LOGBRAID_NATS_INBOX=_INBOX." + name}
}

// A deployment is a NATS server, the collector command, and the workers' ledgers.
type deployment struct {
	t            *testing.T
	server       *harness.Server
	collector    *harness.Process
	dir, ledgers string
	programs     []*harness.Process
}

// newDeployment starts the collector with the given environment, and does not wait until it is collecting.
func newDeployment(t *testing.T, server *harness.Server, env ...string) *deployment {
	t.Helper()
	s := &deployment{t: t, server: server, dir: t.TempDir(), ledgers: t.TempDir()}
	s.collector = harness.Start(t, harness.Command{
		Name: "collector", Args: []string{harness.Program(t, "collector"), "run", "--dir", s.dir, "--handler", "json://" + filepath.Join(s.dir, "app.jsonl")},
		Env: append([]string{"LOGBRAID_NATS_URL=" + server.URL}, env...),
	})
	s.programs = []*harness.Process{server.Process, s.collector}
	return s
}

// worker starts a worker that serves commands.
func (s *deployment) worker(name string, spec harness.WorkerSpec, env ...string) *harness.Worker {
	s.t.Helper()
	spec.Ledger, spec.Serve = s.ledgers, true
	w := harness.StartWorker(s.t, name, spec, harness.PlainEnv(s.server.URL, name, env...))
	s.programs = append(s.programs, w.Process)
	return w
}

// impostor starts a worker that the server will refuse, so it writes no ledger.
func (s *deployment) impostor(name string, env ...string) *harness.Worker {
	s.t.Helper()
	w := harness.StartWorker(s.t, name, harness.WorkerSpec{Records: 10, CloseWait: time.Second, Serve: true}, harness.PlainEnv(s.server.URL, name, env...))
	s.programs = append(s.programs, w.Process)
	return w
}

// finishImpostor stops an impostor, and checks that none of its records was acknowledged.
func (s *deployment) finishImpostor(w *harness.Worker) {
	s.t.Helper()
	w.WaitLogged()
	if r := w.Finish(); r.Acked != 0 || r.Unacked != 10 {
		s.t.Errorf("%s: %d acknowledged, %d not", w.Name, r.Acked, r.Unacked)
	}
}

// end stops the workers and the collector. It checks that the log is complete and that no secret has leaked.
func (s *deployment) end(secrets []string, workers ...*harness.Worker) {
	s.t.Helper()
	for _, w := range workers {
		if r := w.Finish(); r.Close != "" || r.Acked != r.Logged || r.Logged == 0 {
			s.t.Errorf("%s: %d of %d acknowledged: %s", w.Name, r.Acked, r.Logged, r.Close)
		}
	}
	s.collector.Signal(syscall.SIGTERM)
	s.collector.WaitOK()
	harness.Check(s.t, s.ledgers, checker.Destination{Path: filepath.Join(s.dir, "app.jsonl")})
	checkNoSecrets(s.t, secrets, s.dir, s.programs)
}

// awaitStderr waits until a process has written text to stderr.
func awaitStderr(t *testing.T, p *harness.Process, text string) {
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

// checkNoSecrets fails the test if a secret appears in a program's output or in a file under dir.
func checkNoSecrets(t *testing.T, secrets []string, dir string, programs []*harness.Process) {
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
