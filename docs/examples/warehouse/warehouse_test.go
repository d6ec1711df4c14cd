//go:build unix

package main

import (
	"cmp"
	"context"
	"database/sql"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var seed = flag.Uint64("seed", rand.Uint64(), "the seed of the faults")

func TestMain(m *testing.M) { harness.Main(m.Run, nil) }

func TestWarehouseStoresEachRecordOnce(t *testing.T) {
	t.Logf("-seed %d", *seed)
	eachProgram(t, func(t *testing.T, command []string) {
		for source, members := range map[string]int{"": 1, "stream": 1, "group": 3} {
			t.Run(cmp.Or(source, "directory"), func(t *testing.T) {
				t.Parallel()
				r := newRig(t)
				r.startMaster()
				for range members {
					r.startMember(command, source)
				}
				r.log(1)
				r.awaitRows(1)
				faults := []func(){r.failAnInsert, r.killWhileReading, r.killWhileInserting}
				for _, i := range r.random.Perm(long.Or(9, 60)) {
					faults[i%len(faults)]()
				}
				r.awaitRows(r.logged)
				distinct := r.count("SELECT count(DISTINCT json->>'id') FROM records")
				if rows := r.rows(); rows != r.logged || distinct != r.logged {
					t.Errorf("got %d rows with %d distinct IDs, want %d of each", rows, distinct, r.logged)
				}
			})
		}
	})
}

func TestWarehouseSurvivesAGap(t *testing.T) {
	eachProgram(t, func(t *testing.T, command []string) {
		const line = `{"time":"2026-11-21T10:00:00Z","level":"info","msg":"row","id":%d,` +
			`"app":"etl","worker":"w","run":"AAAAAAAAAA","seq":%[1]d}` + "\n"
		r := newRig(t)
		testutil.Must(t, os.Mkdir(filepath.Join(r.dir, "logs"), 0o755))
		testutil.WriteFile(t, filepath.Join(r.dir, "logs", "app.jsonl"), fmt.Sprintf(line, 1)+fmt.Sprintf(line, 5))
		r.startMember(command, "")
		r.awaitRows(2)
		r.until("the report of the gap", func() bool { return strings.Contains(r.members[0].Stderr(), "seq 2 to 4") })
	})
}

// Foreign records have no key, and fields of theirs that are named like one are not unique.
func TestWarehouseKeepsForeignRecordsApart(t *testing.T) {
	eachProgram(t, func(t *testing.T, command []string) {
		r := newRig(t)
		server := harness.External(t, harness.CollectorSpec{Delivery: "stream"}).Server
		r.env = append(r.env, "LOGBRAID_DELIVERY=stream", "LOGBRAID_NATS_URL="+server.URL)
		r.startMember(command, "stream")
		nc := server.Connect()
		r.until("several records of each kind", func() bool {
			testutil.Must(t, nc.Publish("logs.etl.w", []byte(`{"id":1}`+"\n"+`{"id":2,"run":"AAAAAAAAAA","seq":1}`)))
			const repeated = "SELECT 1 FROM records GROUP BY json->>'id' HAVING count(json->>'id') > 1"
			return r.rows() > 0 && r.count("SELECT count(*) FROM ("+repeated+")") == 2
		})
	})
}

func eachProgram(t *testing.T, test func(t *testing.T, command []string)) {
	t.Run("Go", func(t *testing.T) {
		t.Parallel()
		program := filepath.Join(t.TempDir(), "warehouse")
		testutil.Build(t, program, ".")
		test(t, []string{program})
	})
	t.Run("Python", func(t *testing.T) {
		t.Parallel()
		needs.Program(t, "python3")
		test(t, []string{"python3", testutil.Value(filepath.Abs("warehouse.py"))})
	})
}

// A rig logs records with the IDs 0, 1, 2, ..., and supervises the warehouse's processes.
type rig struct {
	*testing.T
	dir     string
	env     []string
	db      *sql.DB
	random  *rand.Rand
	workers []*publisher.Publisher
	members []*harness.Process

	logged        int
	failedInserts int
}

func newRig(t *testing.T) *rig {
	r := &rig{T: t, dir: t.TempDir(), random: rand.New(rand.NewPCG(*seed, 0))}
	r.env = []string{
		"PYTHONPATH=" + testutil.Value(filepath.Abs("../../../python")),
		"PATH=" + filepath.Dir(harness.Program(t, "logbraid")) + ":" + os.Getenv("PATH"),
	}
	const options = "?_pragma=busy_timeout(120000)&_txlock=immediate"
	r.db = testutil.Value(sql.Open("sqlite", filepath.Join(r.dir, "warehouse.db")+options))
	t.Cleanup(func() { r.db.Close() })
	return r
}

func (r *rig) startMaster() {
	cfg := embedded.Config{Dir: filepath.Join(r.dir, "logs"), Delivery: "stream", FSync: "never"}
	cfg.Handlers = []string{"json://" + cfg.Dir + "/app.jsonl?rotate=500KiB&compress=zstd"}
	cfg.Stream.Keep = "1h"
	m := testutil.Value(embedded.Start(r.Context(), cfg))
	r.Cleanup(func() { m.Close(context.Background()) })
	for _, name := range []string{"w1", "w2", "w3"} {
		r.workers = append(r.workers, testutil.Value(m.Publisher(name)))
	}
	r.env = append(r.env, m.ReaderEnv()...)
}

func (r *rig) startMember(command []string, source string) {
	args := slices.Concat(command, strings.Fields(source))
	r.members = append(r.members, harness.Start(r.T, harness.Command{Args: args, Dir: r.dir, Env: r.env}))
}

// log logs n records, in messages of any size.
func (r *rig) log(n int) {
	for range n {
		worker := r.workers[r.random.IntN(len(r.workers))]
		worker.Logger("orders").Info("row", slog.Int("id", r.logged))
		r.logged++
		if r.random.IntN(50) == 0 {
			testutil.Must(r.T, worker.Flush(r.Context()))
		}
	}
}

func (r *rig) randomLoad() int { return 1 + r.random.IntN(3*batchSize) }

func (r *rig) killAMember() { r.members[r.random.IntN(len(r.members))].Kill() }

// failAnInsert makes the database refuse one of the next records, until a process has failed on it.
func (r *rig) failAnInsert() {
	n := r.randomLoad()
	const trigger = `CREATE TRIGGER refuse BEFORE INSERT ON records WHEN NEW.json->>'id' = %d
		BEGIN SELECT RAISE(ABORT, 'refused on purpose'); END`
	testutil.Value(r.db.Exec(fmt.Sprintf(trigger, r.logged+r.random.IntN(n))))
	before := r.failedInserts
	r.log(n)
	r.until("an insert to fail", func() bool { return r.failedInserts > before })
	testutil.Value(r.db.Exec("DROP TRIGGER refuse"))
}

// killWhileReading kills a process when a random part of the new records is stored.
func (r *rig) killWhileReading() {
	n := r.randomLoad()
	r.log(n)
	r.awaitRows(r.logged - r.random.IntN(n))
	r.killAMember()
}

// killWhileInserting locks the database, so that a process is killed with records that it could not store yet.
func (r *rig) killWhileInserting() {
	r.restartMembers()
	lock := testutil.Value(r.db.Begin())
	defer lock.Rollback()
	r.log(r.randomLoad())
	time.Sleep(time.Duration(r.random.Int64N(int64(3 * batchWait)))) // any moment will do
	r.killAMember()
}

// restartMembers restarts the processes that have ended. One that ended for no reason fails the test.
func (r *rig) restartMembers() {
	for _, p := range r.members {
		if !p.Exited() {
			continue
		}
		code := p.Wait()
		stderr := strings.TrimSpace(p.Stderr())
		lastLine := stderr[strings.LastIndex(stderr, "\n")+1:]
		switch {
		case code == -1: // killed
		case code == 1 && strings.Contains(lastLine, "refused on purpose"):
			r.failedInserts++
		case code == 1 && strings.Contains(lastLine, "in use"): // a killed script's subprocess is still ending
		default:
			r.Fatalf("the warehouse exited with %d, want it to keep running:\n%s", code, p.Output())
		}
		p.Relaunch()
	}
}

func (r *rig) until(what string, cond func() bool) {
	r.Helper()
	harness.Until(r.T, what, func() bool {
		r.restartMembers()
		return cond()
	})
}

func (r *rig) awaitRows(n int) {
	r.Helper()
	r.until(fmt.Sprintf("%d rows", n), func() bool { return r.rows() >= n })
}

// rows counts the rows that have an ID, which leaves out logbraid's own records.
func (r *rig) rows() int {
	if r.count("SELECT count(*) FROM sqlite_schema WHERE name = 'records'") == 0 {
		return 0
	}
	return r.count("SELECT count(json->>'id') FROM records")
}

func (r *rig) count(query string) (n int) {
	testutil.Must(r.T, r.db.QueryRow(query).Scan(&n))
	return n
}
