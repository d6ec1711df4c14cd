//go:build unix

package changes

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// standby starts another collector with a separate log directory. flags apply only to that one.
func (r *rig) standby(flags ...string) *rig {
	r.t.Helper()
	other := *r
	other.dir = r.t.TempDir()
	other.args = slices.Concat(r.args, flags)
	for i := range other.args {
		other.args[i] = strings.ReplaceAll(other.args[i], r.dir, other.dir)
	}
	other.logs = slices.Clone(r.logs)
	for i := range other.logs {
		other.logs[i].Path = strings.ReplaceAll(other.logs[i].Path, r.dir, other.dir)
	}
	other.start()
	harness.Until(r.t, "the second collector to begin", func() bool { return strings.Contains(other.collector.Stderr(), "collecting") })
	return &other
}

// Two collectors read one stream. Each is killed in turn, while the other continues and purges what it may. Both logs are
// complete.
func TestTwoCollectorsOfOneStream(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	r := newRig(t, "stream", "app", "", "--fsync", "always")
	other := r.standby()
	w := r.worker("w1")
	for _, away := range []*rig{other, r, other} {
		there := r
		if away == r {
			there = other
		}
		away.collector.Kill()
		there.log(w, 3000)
		there.awaitPurgeCheck()
		away.start()
		away.log(w, 1000)
	}
	last := fmt.Sprintf(`"run":"%s","seq":%d}`, r.runs["w1"], w.Stats().Logged+1)
	r.finish(w)
	harness.Until(t, "the last record in the second log", func() bool { return contains(other.logs[0].Path, last) })
	other.stop()
	harness.Check(t, r.ledgers, other.logs...)
}

// awaitPurgeCheck waits until the collector has seen that its log holds the whole stream. At that point it purges the
// stream, if it may.
func (r *rig) awaitPurgeCheck() {
	r.t.Helper()
	nc, err := natsclient.Dial(r.server.URL)
	testutil.Must(r.t, err)
	defer nc.Close()
	js := natsclient.JetStream(nc)
	harness.Until(r.t, "the collector to look at the stream", func() bool {
		st, err := js.Stream(r.t.Context(), "LOGS")
		testutil.Must(r.t, err)
		state := st.CachedInfo().State
		marked := false
		for c := range st.ListConsumers(r.t.Context()).Info() {
			marked = marked || c.Config.Metadata["logbraid-at"] == fmt.Sprint(state.LastSeq)
		}
		return marked || state.FirstSeq >= state.LastSeq
	})
}

// A new log directory starts with the messages that the stream still holds, and reports no loss.
func TestFreshLogReadsExistingStream(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	r := newRig(t, "stream", "app", "", "--fsync", "always")
	w := r.worker("w1")
	for range 10 {
		r.log(w, 100)
	}
	r.awaitPurgeCheck()
	other := r.standby()
	other.log(w, 100)
	other.stop()
	r.finish(w)
	if contains(other.logs[0].Path, "lost") {
		t.Error("the new log speaks of a loss")
	}
}

// A new stream would acknowledge records that a running direct-delivery collector is responsible for. So the stream
// collector refuses to start, and names the other.
func TestStreamCollectorRefusedBesideDirectOne(t *testing.T) {
	t.Parallel()
	r := newRig(t, "direct", "app", "")
	w := r.worker("w1")
	r.log(w, 100)
	dir := t.TempDir()
	second := harness.Start(t, harness.Command{Name: "second", Args: []string{r.program, "run", "--dir", dir, "--delivery", "stream"},
		Env: []string{"LOGBRAID_NATS_URL=" + r.server.URL}})
	harness.Until(t, "the second collector's end", func() bool { return second.Exited() || strings.Contains(second.Stderr(), "collecting") })
	if !second.Exited() || second.Wait() == 0 || !strings.Contains(second.Stderr(), r.dir) {
		t.Errorf("%s:\n%s", second.State(), second.Stderr())
	}
	r.finish(w)
}
