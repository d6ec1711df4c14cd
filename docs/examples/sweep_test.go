//go:build unix

package examples

import (
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func sweepPage(t *testing.T) listing.Page { return listing.Read(t, "../start/tutorial.md") }

func consumerGuide(t *testing.T) listing.Page { return listing.Read(t, "../guides/consumers.md") }

// masterWithSubscriber is the tutorial's master with the consumer guide's lines that start a subscriber.
func masterWithSubscriber(t *testing.T) string {
	const run = "func run(ctx context.Context, m *embedded.Master) error {\n"
	added := consumerGuide(t).With("m.ReaderEnv()").Text
	return strings.NewReplacer(run, run+added, `"fmt"`, `"fmt"; "os"`).Replace(sweepPage(t).With(run).Text)
}

func TestSweepTutorialShowsItsPrograms(t *testing.T) {
	shown := map[string]string{}
	for _, l := range sweepPage(t).In("go") {
		shown[l.File()] = l.Text
	}
	shown["subscriber/main.go"] = testutil.ReadFile(t, "sweep/subscriber/main.go") // the consumer guide only links it
	code := func(source string) string {
		_, after, _ := strings.Cut(source, "package main\n")
		return after
	}
	for _, path := range testutil.Value(filepath.Glob("sweep/*/*.go")) {
		if code(shown[strings.TrimPrefix(path, "sweep/")]) != code(testutil.ReadFile(t, path)) {
			t.Errorf("%s is not what the manual shows", path)
		}
	}
}

// goInThisModule stands in for the go command. It builds the tutorial's programs as part of this module, whose packages are
// compiled already. tests/compose builds them in a module of their own.
const goInThisModule = `go() {
	[ $1 = build ] || return 0
	for main in */main.go; do
		command go -C "$EXAMPLES" build -ldflags=-w -o "$PWD/bin/${main%/*}" "$PWD/${main%/*}"/*.go || return
	done
}`

// lsOneRotation hides every rotated file after the first. A file is rotated early if the next commit does not fit, so the large
// commits of a busy machine cause more rotations than the tutorial shows.
const lsOneRotation = `
ls() { command ls "$@" | grep -v '\.00000[2-9]$'; }`

// The tutorial's steps with a master run as listed. tests/compose has those with containers.
func TestSweepTutorial(t *testing.T) {
	long.Full(t)
	needs.Program(t, "go")
	needs.Program(t, "ps")
	t.Parallel()
	page := sweepPage(t)
	const varying = `\b(window|gain|with trial)[= ]-?\d+|\[w\d\]|\b\d+ (records|lines|trades)\b|\b[0-9a-f]{6}\b`
	sh := &listing.Shell{
		T: t, Dir: t.TempDir(), Setup: goInThisModule + lsOneRotation, Strict: true, Mask: listing.Varying(varying),
		Env: append(installedEnv(t), "EXAMPLES="+testutil.Value(filepath.Abs(".")), "SWEEP_PAUSE=1ms", "LOGBRAID_CLOSE_TIMEOUT=5m"),
	}
	expect := func(script, want string) {
		t.Helper()
		if got := shell(t, sh.Dir, sh.Env, script); got != want {
			t.Errorf("$ %s\n%s\nbut want:\n%s", script, got, want)
		}
	}
	// sumTrades returns what an analyst should print.
	sumTrades := func(flags string) string {
		return shell(t, sh.Dir, sh.Env, `logbraid query count "sum(gain)" --logger trades --csv `+flags+` | sed '1d; s/,/ trades, gain /'`)
	}

	sh.Run(page.Between("## 1. Run a master with four workers", "## 2. Kill a worker").All()...)
	expect(`cat logs/orders.log* | grep -c '^[^ ]'; cat logs/orders.log* | grep -c ' orders\['`, "404\n404")
	expect(`cat logs/trades.log* | grep -c ''; cat logs/trades.log* | grep -c ' trades\['`, "396\n396")

	killWorker(t, sh, page.With(`$1 == "w4"`).Text)
	inAnyOrder := *sh // the master fails at once after the kill, since its other workers are done
	inAnyOrder.Strict = false
	inAnyOrder.Run(page.With("logbraid errors --job last"))

	killEverything(t, sh, page.With("kill -9 $!").Text)
	afterKill := *sh
	afterKill.Mask = listing.Varying(varying, `\b(last_seq|recovered)=\d+|\d+ +sweep`) // the last is a job's number of errors
	afterKill.Run(page.With("logbraid jobs"))

	sh.Run(page.Between("## 4. Sum the trades", "### Under Compose").All()...)
	expect("bin/analyst logs >/dev/null", "")
	expect("bin/analyst logs | tail -1", sumTrades(""))
	checkWithExternalServer(t, sh)

	sh.Write("master/main.go", masterWithSubscriber(t))
	sh.Write("subscriber/main.go", testutil.ReadFile(t, "sweep/subscriber/main.go"))
	sh.Start("go build -o bin/ ./...").WaitOK()
	got := shell(t, sh.Dir, sh.Env, `LOGBRAID_DIR="$PWD/other logs" bin/master 2>console; grep -o '[0-9]* trades, .*' console`)
	if want := sumTrades("--dir 'other logs'"); got != want || !strings.HasPrefix(got, "396 ") {
		t.Errorf("the subscriber printed %q, want %q, for 396 trades", got, want)
	}
	expect(`cat "other logs"/trades.log* | grep -c ''`, "396")
}

// checkWithExternalServer wants the master's whole job in that server's log, and a warning from the analyst after a purge.
func checkWithExternalServer(t *testing.T, sh *listing.Shell) {
	server := harness.StartServer(t, harness.ServerSpec{Store: t.TempDir()})
	dir := t.TempDir()
	harness.StartCollector(t, harness.CollectorSpec{URL: server.URL, Dir: dir, Delivery: "stream"})
	url := "LOGBRAID_NATS_URL=" + server.URL
	sh.Start("bin/master", url, "XDG_STATE_HOME="+t.TempDir()).WaitOK()
	harness.Until(t, "the job in the server's log", func() bool {
		log := testutil.ReadFile(t, filepath.Join(dir, "app.jsonl"))
		return strings.Count(log, "trade closed") == 396 && strings.Contains(log, "search started")
	})

	stream := testutil.Value(natsclient.JetStream(server.Connect()).Stream(t.Context(), "LOGS"))
	testutil.Must(t, stream.Purge(t.Context()))
	analyst := sh.Start("exec bin/analyst", url, "LOGBRAID_DELIVERY=stream")
	harness.Until(t, "the analyst's warning", func() bool { return strings.Contains(analyst.Stdout(), "does not reach back") })
	analyst.Kill()
}

// killEverything runs the tutorial's listing without depending on time: each worker stays in its first task, and the script
// waits for those tasks instead of sleeping. It returns once all workers are dead.
func killEverything(t *testing.T, sh *listing.Shell, script string) {
	const untilAllInTask = `
	until pids=$(logbraid tasks | awk 'NR > 1 {print $2}') && [ $(echo $pids | wc -w) = 4 ]; do kill -0 $!; sleep 0.05; done`
	const untilAllDead = `
	for pid in $pids; do
		while ps -o stat= -p $pid | grep -qv Z; do sleep 0.01; done
	done`
	shell(t, sh.Dir, append(sh.Env, "SWEEP_PAUSE=1h"), strings.Replace(script, "sleep 2", untilAllInTask, 1)+untilAllDead)
}

// killWorker runs the tutorial's listing without depending on time: w4 never runs out of trials, and instead of sleeping
// the script waits for each worker's error and freezes w4 inside a task.
func killWorker(t *testing.T, sh *listing.Shell, script string) {
	const freezeInTask = `
	pid_in_task() { logbraid tasks | awk '$1 == "w4" {print $2; exit}' | grep .; }
	until [ $(grep -c 'order rejected' logs/app.log) = 8 ]; do kill -0 $!; sleep 0.05; done
	until pid=$(pid_in_task); do kill -0 $!; done
	while kill -STOP $pid; do
		until ps -o stat= -p $pid | grep -q T; do kill -0 $pid; sleep 0.01; done
		pid_in_task && break
		kill -CONT $pid
	done`
	shell(t, sh.Dir, nil, "mv bin/worker bin/program")
	sh.Write("bin/worker", "#!/bin/sh\n[ $LOGBRAID_WORKER != w4 ] || export SWEEP_TRIALS=1000000 SWEEP_PAUSE=50ms\nexec bin/program\n")
	sh.Start("set -e\n" + strings.Replace(script, "sleep 2", freezeInTask, 1)).WaitOK()
	shell(t, sh.Dir, nil, "mv bin/program bin/worker")
}

// A warning would alert at each "docker stop".
func TestStopOfTheTutorialsWorkerIsQuiet(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "go")
	t.Parallel()
	worker := testutil.Build(t, filepath.Join(t.TempDir(), "worker"), "./sweep/worker")
	for name, command := range map[string][]string{"alone": {worker}, "exec": {harness.Program(t, "logbraid"), "exec", "--tee", "--", worker}} {
		t.Run(name, func(t *testing.T) {
			server := harness.StartServer(t, harness.ServerSpec{})
			collector := harness.StartCollector(t, harness.CollectorSpec{URL: server.URL, Dir: t.TempDir()})
			readLog := func() string { return testutil.ReadFile(t, collector.Path("app.jsonl")) }
			cmd := exec.Command(command[0], command[1:]...)
			cmd.Env = []string{hermetic.Env(t), "LOGBRAID_NATS_URL=" + server.URL, "LOGBRAID_CLOSE_TIMEOUT=5m", "SWEEP_TRIALS=1000000"}
			child := testutil.Start(t, cmd)
			harness.Until(t, "the first trade", func() bool { return strings.Contains(readLog(), "trade closed") })
			testutil.Must(t, cmd.Process.Signal(syscall.SIGTERM))
			if state := child.Wait(); !state.Success() {
				t.Errorf("got %v, want exit status 0", state)
			}
			for line := range strings.Lines(readLog()) {
				if r := testutil.Value(record.Parse([]byte(line))); r.Level >= record.Warn && r.Msg != "order rejected" {
					t.Errorf("want no warning of the stop, got %s", line)
				}
			}
		})
	}
}
