//go:build integration && unix

package servers

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const password = "secret"

// serverEnv is what the shipped configurations read.
func serverEnv(t *testing.T) []string {
	env := []string{"STORE_DIR=" + strconv.Quote(t.TempDir())}
	for _, user := range []string{"COLLECTOR", "ANALYST", "OPERATOR", "WORKER", "W1", "ROUTE"} {
		env = append(env, user+"_PASSWORD="+password)
	}
	return env
}

// A fleet is three servers with the shipped cluster.conf, and the commands as their users run them.
type fleet struct {
	t          *testing.T
	delivery   string
	urls       string
	nodes      []*harness.Server
	dirs       [4]string
	collectors [4]*harness.Process
}

func newFleet(t *testing.T, delivery string) *fleet {
	f := &fleet{t: t, delivery: delivery, dirs: [4]string{t.TempDir(), t.TempDir(), t.TempDir(), t.TempDir()}}
	var addresses, routes, urls []string
	for i := range 3 {
		addresses = append(addresses, fmt.Sprint("127.0.0.1:", freeport.Get(t)))
		routes = append(routes, fmt.Sprintf(`"nats://route:%s@%s"`, password, addresses[i]))
	}
	for i, address := range addresses {
		n := harness.StartServer(t, harness.ServerSpec{Args: []string{"-c", "../../deploy/nats/cluster.conf", "-m", fmt.Sprint(freeport.Get(t))}},
			harness.Env(append(serverEnv(t), fmt.Sprint("SERVER_NAME=n", i), fmt.Sprintf("ROUTE_LISTEN=%q", address), "ROUTES=["+strings.Join(routes, ",")+"]")...))
		f.nodes = append(f.nodes, n)
		urls = append(urls, n.URL)
	}
	f.urls = strings.Join(urls, ",")
	return f
}

func (f *fleet) userEnv(user string) []string {
	return []string{"LOGBRAID_NATS_USER=" + user, "LOGBRAID_NATS_PASSWORD=" + password, "LOGBRAID_NATS_INBOX=_INBOX." + user, "LOGBRAID_DELIVERY=" + f.delivery}
}

func (f *fleet) command(user string, args ...string) *harness.Process {
	return harness.Start(f.t, harness.Command{Name: args[0], Args: append([]string{harness.Program(f.t, "collector")}, args...), Env: f.userEnv(user)})
}

// assign kills all collectors and starts them with other partitions, the takers first. One is killed again in its handover.
func (f *fleet) assign(random *rand.Rand, partitions ...string) {
	for _, c := range f.collectors {
		if c != nil && !c.Exited() {
			c.Kill()
		}
	}
	for i, list := range slices.Backward(partitions) {
		f.collectors[i] = f.command("collector", "run", "--nats-url", f.urls, "--dir", f.dirs[i], "--handler", "json://"+f.dirs[i]+"/app.jsonl",
			"--partitions", list+"/12", "--stream-replicas", "3", "--stream-max-bytes", "64MiB")
	}
	victim := f.collectors[random.IntN(3)]
	harness.Until(f.t, "a handover to begin", func() bool { return strings.Contains(victim.Stderr(), "partitions taken") || victim.Exited() })
	victim.Kill()
	victim.Relaunch()
	for i, list := range partitions {
		if list == "none" {
			f.collectors[i].WaitOK()
		}
	}
	f.awaitProgress()
}

// stats asks a running collector; zero while it starts.
func (f *fleet) stats(i int) (s collector.Stats) {
	out, _ := exec.Command(harness.Program(f.t, "collector"), "stats", "--json", "--dir", f.dirs[i]).Output()
	_ = json.Unmarshal(out, &s)
	return s
}

// awaitProgress waits until each collector has all its partitions and writes.
func (f *fleet) awaitProgress() {
	taken := 0
	for i, c := range f.collectors {
		if c == nil || c.Exited() {
			continue
		}
		var before collector.Stats
		harness.Until(f.t, fmt.Sprint("the partitions of collector ", i), func() bool { before = f.stats(i); return before.Partitions != nil && before.Blocked == "" })
		harness.Until(f.t, fmt.Sprint("records at collector ", i), func() bool { return f.stats(i).Batches > before.Batches+20 })
		taken += len(before.Partitions.Taken)
	}
	if taken != 12 {
		f.t.Fatalf("%d partitions are taken", taken)
	}
}

// workers starts one for each partition.
func (f *fleet) workers(ledgers string) (all [12]*harness.Worker) {
	for i := 0; slices.Contains(all[:], nil); i++ {
		name := fmt.Sprint("w", i)
		if n := wire.PartitionOf("trials", name, 12); all[n] == nil {
			all[n] = harness.StartWorker(f.t, name, harness.WorkerSpec{Ledger: ledgers, Burst: 10, Every: 50 * time.Millisecond, Payload: 40},
				harness.PlainEnv(f.urls, name, append(f.userEnv("worker"), "LOGBRAID_APP=trials", "LOGBRAID_BLOCK_TIMEOUT=10m")...))
		}
	}
	return all
}

// checkOverNATS checks that the commands and foreign records reach across all collectors.
func (f *fleet) checkOverNATS(workers []*harness.Worker) {
	stats := f.command("operator", "stats", "--nats-url", f.urls)
	stats.Wait()
	for _, dir := range f.dirs[:3] {
		if !strings.Contains(stats.Stdout(), dir) {
			f.t.Errorf("stats lacks %s:\n%s", dir, stats.Output())
		}
	}
	logs := f.command("analyst", "logs", "--nats-url", f.urls, "--app", "trials", "--json")
	shows := func(what string) {
		harness.Until(f.t, "logs to show "+what, func() bool { return strings.Contains(logs.Stdout(), what) })
	}
	for _, w := range workers {
		shows(`"worker":"` + w.Name + `"`)
	}
	f.command("operator", "level", "--nats-url", f.urls, "--wait", "1m", "x=debug").WaitOK()
	harness.Until(f.t, "every worker's new level", func() bool { return strings.Count(logs.Stdout(), `"msg":"level changed"`) == len(workers) })
	nc, err := natsclient.Dial(f.urls, nats.UserInfo("worker", password), nats.CustomInboxPrefix("_INBOX.worker"))
	testutil.Must(f.t, err)
	defer nc.Close()
	_, err = nc.Request("logs.trials.cron", []byte("backup done"), harness.HangTimeout)
	testutil.Must(f.t, err)
	shows(`"app":"trials","worker":"cron"`)
	logs.Kill()
}

// One app goes from three collectors to four and back, while its workers log, and collectors and a server are killed.
func TestScalingCollectorsUpAndDown(t *testing.T) {
	long.Full(t)
	bothDeliveries(t, func(t *testing.T, delivery string) {
		f := newFleet(t, delivery)
		ledgers := t.TempDir()
		random := rand.New(rand.NewPCG(33, 2))
		workers := f.workers(ledgers)
		f.assign(random, "0-3", "4-7", "8-11")
		f.checkOverNATS(workers[:])
		for range long.Or(1, 5) {
			f.assign(random, "0-2", "3-5", "6-8", "9-11")
			node := f.nodes[random.IntN(3)]
			node.Kill()
			node.Restart()
			f.assign(random, "0-3", "4-7", "8-11", "none")
		}
		rows := 0
		for _, w := range workers {
			r := w.Finish()
			if rows += r.Calls; r.Close != "" || r.Dropped > 0 {
				t.Errorf("%s: %+v", w.Name, r)
			}
		}
		for i, c := range f.collectors[:3] {
			harness.Until(t, "the ends of the runs", func() bool {
				return len(slices.DeleteFunc(f.stats(i).Runs, func(r collector.RunStats) bool { return !r.Ended })) == 4
			})
			c.Signal(syscall.SIGTERM)
			c.WaitOK()
		}
		checkCombinedLogs(t, ledgers, f.dirs[:]...)
		query := f.command("analyst", "query", "count", "--logger", "etl.load", "--csv", "--dir", f.dirs[0], "--dir", f.dirs[1], "--dir", f.dirs[2], "--dir", f.dirs[3])
		if query.WaitOK(); !slices.Equal(strings.Fields(query.Stdout()), []string{"count", fmt.Sprint(rows)}) {
			t.Errorf("the workers logged %d rows; query:\n%s", rows, query.Output())
		}
		t.Log(rows, "records")
	})
}
