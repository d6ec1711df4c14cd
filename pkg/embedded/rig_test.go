package embedded

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// TestMain lets this binary act as the other processes that some tests need.
func TestMain(m *testing.M) {
	switch role := os.Getenv("EMBEDDED_TEST_ROLE"); role {
	case "":
		hermetic.TuneForManyProcesses()
		hermetic.Run(m.Run)
	case "master":
		roleMaster()
	default:
		if play, ok := otherRoles[role]; ok {
			play()
		} else {
			roleWorker(role)
		}
	}
}

// otherRoles are the roles that individual test files define.
var otherRoles = map[string]func(){}

// roleMaster starts $SCRIPT, if there is one, and waits to be killed.
func roleMaster() {
	m, err := FromEnv(context.Background())
	if script := os.Getenv("SCRIPT"); script != "" && err == nil {
		cmd := m.Command(context.Background(), "w1", "sh", "-c", script)
		cmd.Tee = os.Getenv("TEE_TO_PIPE") != ""
		cmd.TTY = os.Getenv("WITH_TTY") != ""
		if cmd.Tee {
			testutil.Value(cmd.StdoutPipe())
		}
		err = cmd.Start()
	}
	if err != nil {
		panic(err)
	}
	fmt.Println("started")
	_, _ = bufio.NewReader(os.Stdin).ReadString('\n')
}

// roleWorker logs ten records and then ends in the way that role names.
func roleWorker(role string) {
	pub, err := publisher.FromEnv()
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	for i := range 10 {
		pub.Logger("work").Info("step", slog.Int("i", i))
	}
	fmt.Println("logged")
	_, _ = bufio.NewReader(os.Stdin).ReadString('\n')
	switch role {
	case "panic":
		panic("the worker's own panic")
	case "leave":
		os.Exit(0)
	}
	ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
	defer cancel()
	if err := pub.Close(ctx); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	os.Exit(0)
}

// startRole starts this binary in another role.
func startRole(t *testing.T, role string, env ...string) *testutil.Child {
	t.Helper()
	return testutil.Start(t, testutil.Self(append([]string{"EMBEDDED_TEST_ROLE=" + role, hermetic.Env(t)}, env...)...))
}

func testConfig(dir string) Config {
	return Config{Dir: dir, App: "etl", Handlers: []string{"json://" + filepath.ToSlash(dir) + "/app.jsonl"}}
}

// withFixedPort gives the server a port that no other process gets while it is down. The test must not be parallel: between fork
// and exec, another test's child keeps a closed listener open.
func withFixedPort(t *testing.T, cfg Config) Config {
	t.Helper()
	cfg.Port = freeport.Get(t)
	return cfg
}

func start(t *testing.T, cfg Config) *Master {
	t.Helper()
	m, err := Start(context.Background(), cfg)
	testutil.Must(t, err)
	t.Cleanup(func() { _ = m.Close(context.Background()) })
	return m
}

// workerPublisher returns a publisher that connects over TCP, as a worker would.
func workerPublisher(t *testing.T, m *Master, name string) *publisher.Publisher {
	t.Helper()
	env := environment(m.WorkerEnv(name))
	pub, err := publisher.New(publisher.Config{
		App: env["LOGBRAID_APP"], Worker: env["LOGBRAID_WORKER"], Prefix: env["LOGBRAID_PREFIX"],
		NATS: natsconn.Config{
			URL: env["LOGBRAID_NATS_URL"], URLFile: env["LOGBRAID_NATS_URL_FILE"],
			TokenFile: env["LOGBRAID_NATS_TOKEN_FILE"], Inbox: env["LOGBRAID_NATS_INBOX"],
		},
		BufferDir: env["LOGBRAID_BUFFER_DIR"], Buffer: 1 << 20, NoCrashOutput: true, CloseTimeout: 200 * time.Millisecond,
	})
	testutil.Must(t, err)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Millisecond)
		defer cancel()
		_ = pub.Close(ctx)
	})
	return pub
}

func environment(list []string) map[string]string {
	env := map[string]string{}
	for _, e := range list {
		k, v, _ := strings.Cut(e, "=")
		env[k] = v
	}
	return env
}

// entry is a line of the log, decoded as any JSON reader would.
type entry struct {
	Level, Logger, Msg, Error, Stack, App, Worker, Run string
	Seq                                                uint64
	I                                                  *int
	Signal                                             string
	ExitStatus                                         *int   `json:"exit_status"`
	DeadRun                                            string `json:"dead_run"`
	LastSeq                                            uint64 `json:"last_seq"`
	Trial                                              int
	Recovered                                          uint64
	PID                                                int
}

func readLog(t *testing.T, dir string) []entry {
	t.Helper()
	return parseLog(t, readFile(t, filepath.Join(dir, "app.jsonl")))
}

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	testutil.Must(t, err)
	return text
}

func parseLog(t *testing.T, text []byte) []entry {
	t.Helper()
	var all []entry
	next := map[string]uint64{}
	for _, line := range bytes.SplitAfter(text, []byte("\n")) {
		if len(line) == 0 {
			continue
		}
		var e entry
		if err := json.Unmarshal(line, &e); err != nil {
			t.Fatalf("got error %v, want a valid record: %s", err, line)
		}
		if next[e.Run]++; e.Seq != next[e.Run] {
			t.Fatalf("run %s of %s: seq %d, want %d", e.Run, e.Worker, e.Seq, next[e.Run])
		}
		all = append(all, e)
	}
	return all
}

// eventually polls the log until want returns true.
func eventually(t *testing.T, dir string, want func([]entry) bool) []entry {
	t.Helper()
	deadline := time.Now().Add(testutil.Timeout)
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		text := readFile(t, filepath.Join(dir, "app.jsonl"))
		// While the collector writes, the last line may be incomplete.
		all := parseLog(t, text[:bytes.LastIndexByte(text, '\n')+1])
		if want(all) {
			return all
		}
		if time.Now().After(deadline) {
			t.Fatalf("timed out after %v, want the log to meet the condition; got %+v", testutil.Timeout, all)
		}
		<-tick.C
	}
}

func find(all []entry, match func(entry) bool) (entry, bool) {
	i := slices.IndexFunc(all, match)
	if i < 0 {
		return entry{}, false
	}
	return all[i], true
}

func count(all []entry, match func(entry) bool) (n int) {
	for _, e := range all {
		if match(e) {
			n++
		}
	}
	return n
}

func (m *Master) leader() *leader { return m.mode().(*leader) }
