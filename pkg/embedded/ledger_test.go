//go:build unix

package embedded

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func init() { otherRoles["ledger"] = roleLedger }

// roleLedger logs and prints numbers until the file $LEDGER.stop exists, and then writes how many into $LEDGER.
func roleLedger() {
	ledger := os.Getenv("LEDGER")
	pub, err := publisher.FromEnv()
	if err != nil {
		panic(err)
	}
	n := 0
	for range time.Tick(5 * time.Millisecond) {
		if _, err := os.Stat(ledger + ".stop"); err == nil {
			break
		}
		for range 5 {
			pub.Logger("linked").Info(ledger, slog.Int("i", n))
			fmt.Printf(`{"logger":"printed","msg":%q,"i":%d}`+"\n", ledger, n)
			n++
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Millisecond) // the buffer file keeps the rest
	defer cancel()
	_ = pub.Close(ctx)
	_ = os.WriteFile(ledger+".new", []byte(strconv.Itoa(n)), 0o600)
	_ = os.Rename(ledger+".new", ledger)
}

// Each master starts a worker and is killed. Each worker lives through the next master's kill, too.
func TestCommandsSurviveKilledMasters(t *testing.T) {
	needsRelay(t)
	t.Parallel()
	dir, ledgers := t.TempDir(), t.TempDir()
	random, rounds := rand.New(rand.NewPCG(3, 4)), long.Or(3, 50)
	ledger := func(round int) string { return filepath.Join(ledgers, strconv.Itoa(round)) }
	stop := func(round int) { testutil.Must(t, os.WriteFile(ledger(round)+".stop", nil, 0o600)) }
	for round := range rounds {
		defer stop(round)
		master := startRole(t, "master", "LOGBRAID_DIR="+dir, "LEDGER="+ledger(round), "SELF="+os.Args[0],
			`SCRIPT=EMBEDDED_TEST_ROLE=ledger exec "$SELF"`)
		master.Line()
		<-time.After(time.Duration(random.Int64N(int64(300 * time.Millisecond)))) // randomises the moment of the kill
		master.Kill()
		master.Wait()
		stop(round - 1)
	}
	stop(rounds - 1)

	m := start(t, testConfig(dir))
	want := map[string]int{}
	eventually(t, dir, func([]entry) bool {
		for round := range rounds {
			if text, err := os.ReadFile(ledger(round)); err == nil {
				want[ledger(round)], _ = strconv.Atoi(string(text))
			}
		}
		return len(want) == rounds && len(m.listBuffers("")) == 0
	})
	testutil.Must(t, m.Close(testutil.Context(t)))
	next, total := map[[2]string]int{}, 0
	for _, e := range readLog(t, dir) {
		if key := [2]string{e.Logger, e.Msg}; e.I != nil {
			if *e.I != next[key] {
				t.Fatalf("%v: number %d, want %d", key, *e.I, next[key])
			}
			next[key]++
			total++
		}
	}
	for name, n := range want {
		if linked, printed := next[[2]string{"linked", name}], next[[2]string{"printed", name}]; linked != n || printed != n {
			t.Errorf("%s: want %d records of each kind, got %d linked and %d printed", name, n, linked, printed)
		}
	}
	t.Logf("%d kills, %d records", rounds, total)
	if total == 0 {
		t.Error("no worker has logged")
	}
}
