//go:build unix

package faults

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A worker with a wrong token is refused and keeps retrying. Once the token file is correct, it connects and delivers
// everything that it logged in the meantime. The same holds when a connected worker's token is replaced, and when the master
// restarts with new tokens for all workers.
func TestTokenRefusedAndReplaced(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, token)
}

func token(t *testing.T, delivery string) {
	// The proxy's target port is fixed, so reserve it while the master is down.
	r := harness.Embedded(t, harness.MasterSpec{Delivery: delivery, Port: freeport.Get(t)})
	env := r.Env("w1") // creates the token
	// The proxy counts the worker's connection attempts.
	proxy := harness.StartProxy(t, strings.TrimPrefix(env.Value("LOGBRAID_NATS_URL"), "nats://"))
	direct := harness.Env("LOGBRAID_NATS_URL="+proxy.URL(), "LOGBRAID_NATS_URL_FILE=")
	tokens := filepath.Join(r.Dir, ".logbraid", "tokens")
	right := testutil.ReadFile(t, filepath.Join(tokens, "w1"))
	presented := filepath.Join(t.TempDir(), "token")
	testutil.WriteFile(t, presented, "w1.wrong\n")
	spec := harness.SteadyLoad
	spec.Ledger, spec.Serve = r.Ledgers, true
	w := harness.StartWorker(t, "w1", spec, env, direct, harness.Env("LOGBRAID_NATS_TOKEN_FILE="+presented))

	connected := func(want bool) {
		t.Helper()
		state := map[bool]string{true: "taken in", false: "refused"}[want]
		harness.Until(t, "the worker to be "+state, func() bool { return w.Stats().Connected == want })
	}
	refused := func(acked uint64) {
		t.Helper()
		tried := proxy.Accepted()
		harness.Until(t, "the worker to try again and again", func() bool { return proxy.Accepted() >= tried+3 })
		if s := w.Stats(); s.Acked != acked || s.Connected {
			t.Errorf("refused, %d records were acknowledged before: %+v", acked, s)
		}
	}
	w.Log(500)
	refused(0)
	if !strings.Contains(w.Stderr(), "Authorization Violation") {
		t.Errorf("the worker does not say why it is not connected:\n%s", w.Stderr())
	}
	testutil.WriteFile(t, presented, right)
	w.Flush()
	connected(true)

	for i, token := range []string{"w1.second\n", "w1.third\n"} {
		testutil.WriteFile(t, filepath.Join(tokens, "w1"), token)
		connected(false) // its old one has expired
		w.Log(500)
		refused(uint64(500 * (i + 1)))
		testutil.WriteFile(t, presented, token)
		w.Flush()
		connected(true) // Connected is updated independently of the acknowledgements; the next round must not see a stale false
	}

	r.Master.Kill()
	testutil.Must(t, os.RemoveAll(tokens))
	w.Log(500)
	r.Master.Restart()
	r.Master.WorkerEnv("w1") // creates a new token
	w.Log(500)
	if s := w.Stats(); s.Buffered < 500 {
		t.Errorf("with a token of the last master: %+v", s)
	}
	fresh := testutil.ReadFile(t, filepath.Join(tokens, "w1"))
	if fresh == "w1.third\n" {
		t.Error("the token is the old one")
	}
	testutil.WriteFile(t, presented, fresh)
	w.Flush()
	r.Finish(w)
	r.Check()
}
