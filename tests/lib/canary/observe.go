package canary

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A Host is the kind of program that logs.
type Host string

const (
	Master Host = "master" // embedded.MainWith
	Worker Host = "worker" // publisher.MainWith, under a master that has no rule
)

// Fields are the fields of the Config that get the rule.
type Fields string

const (
	AttrOnly     Fields = "ReplaceAttr"
	OriginalOnly Fields = "ReplaceOriginal"
	BothFields   Fields = AttrOnly + "+" + OriginalOnly
)

// A Setup is how the program is configured. Rule is a key of the map that it passes to [RunIfAsked].
type Setup struct {
	Host   Host
	Rule   string
	Fields Fields
}

func (s Setup) String() string { return fmt.Sprintf("%s,%s,%s", s.Host, s.Rule, s.Fields) }

// Sightings are the places in which each canary was found.
type Sightings struct {
	mu     sync.Mutex
	places map[string][]string
}

// Of returns the names of the files and other outputs that show a cell's secret.
func (s *Sightings) Of(c Cell) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.places[c.canary]
}

func (s *Sightings) countByPlace() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	counts := map[string]int{}
	for _, places := range s.places {
		for _, place := range places {
			counts[place]++
		}
	}
	return counts
}

func (s *Sightings) scan(place string, data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, canary := range canaryPattern.FindAllString(string(data), -1) {
		if !slices.Contains(s.places[canary], place) {
			s.places[canary] = append(s.places[canary], place)
		}
	}
}

func (s *Sightings) scanFiles(t *testing.T, dir string) {
	t.Helper()
	testutil.Must(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			var data []byte
			data, err = os.ReadFile(path)
			s.scan(entry.Name(), data)
		}
		if errors.Is(err, fs.ErrNotExist) { // a master has drained it
			return nil
		}
		return err
	}))
}

// scanRequest receives OTLP exports and alerts. A kill may cut a request short.
func (s *Sightings) scanRequest(_ http.ResponseWriter, r *http.Request) {
	data, _ := io.ReadAll(r.Body)
	if unzipped, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		data, _ = io.ReadAll(unzipped)
	}
	s.scan(r.URL.Path, data)
}

// Observe runs an executable that calls [RunIfAsked], once for each ending. It searches the standard output and error,
// the OTLP export, the alerts, and all files, including the buffers and tasks that a kill leaves behind.
func Observe(t *testing.T, executable string, setup Setup) *Sightings {
	t.Helper()
	o := observer{t: t, executable: executable, dir: t.TempDir(), found: &Sightings{places: map[string][]string{}}}
	receiver := httptest.NewServer(http.HandlerFunc(o.found.scanRequest))
	defer receiver.Close()
	o.receiver = receiver.Listener.Addr().String()
	if setup.Host == Worker {
		o.runUnderMaster(setup)
	} else {
		o.runEachEnding(setup, nil)
	}
	return o.found
}

// setOutputs makes a master write files and the console, and send its export and alerts to the test's receiver.
func setOutputs(cfg *embedded.Config, receiver string) {
	cfg.Handlers = []string{"default://", "console://stdout", "otlp://" + receiver + "/otlp"}
	cfg.Alert = "http://" + receiver + "/alert"
	cfg.Buffer = 2 << 20
	cfg.FSync = "never"
	cfg.CloseTimeout = testutil.Timeout
}

type observer struct {
	t          *testing.T
	executable string
	dir        string
	receiver   string
	found      *Sightings
}

func (o observer) runUnderMaster(setup Setup) {
	console := testutil.Value(os.Create(filepath.Join(o.dir, "console")))
	defer console.Close()
	cfg := embedded.Config{Dir: filepath.Join(o.dir, "logs"), ConsoleOut: console, ConsoleErr: console}
	setOutputs(&cfg, o.receiver)
	m, err := embedded.Start(o.t.Context(), cfg)
	testutil.Must(o.t, err)
	defer m.Close(o.t.Context())
	o.runEachEnding(setup, m.WorkerEnv("w1"))
	testutil.Must(o.t, m.Close(o.t.Context()))
	o.found.scanFiles(o.t, o.dir)
}

func (o observer) runEachEnding(setup Setup, env []string) {
	o.run(spec{setup, o.receiver, killed}, env, -1) // first, so that a later run delivers what it leaves
	o.run(spec{setup, o.receiver, panicWithText}, env, panicExitCode)
	o.run(spec{setup, o.receiver, panicWithValue}, env, panicExitCode)
	o.run(spec{setup, o.receiver, returned}, env, 1)
}

const panicExitCode = 2

func (o observer) run(s spec, env []string, wantCode int) {
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(testutil.Context(o.t), o.executable)
	cmd.Dir = o.dir
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.Env = slices.Concat(env, []string{
		"PATH=" + os.Getenv("PATH"),
		"HOME=" + o.dir,
		"LOGBRAID_CLOSE_TIMEOUT=" + testutil.Timeout.String(),
		"LOGBRAID_FIELDS=" + s.constantFields(),
		specVariable + "=" + string(testutil.Value(json.Marshal(s))),
		hermetic.Env(o.t),
	})
	if err := cmd.Run(); cmd.ProcessState == nil || cmd.ProcessState.ExitCode() != wantCode {
		o.t.Fatalf("%s, %s: got %v, want exit code %d\n%s", s.Setup, s.Ending, err, wantCode, &stderr)
	}
	// The runtime prints a panic itself, and no rule applies to that.
	beforePanic, _, _ := strings.Cut("\n"+stderr.String(), "\npanic: ")
	o.found.scan("stderr", []byte(beforePanic))
	o.found.scan("stdout", stdout.Bytes())
	o.found.scanFiles(o.t, o.dir)
}

func (s spec) constantFields() string {
	var pairs []string
	for _, c := range s.cellsOf(s.Ending) {
		if c.way == constantField {
			pairs = append(pairs, fmt.Sprintf("%s=%q", c.attr().Key, c.text()))
		}
	}
	return strings.Join(pairs, " ")
}
