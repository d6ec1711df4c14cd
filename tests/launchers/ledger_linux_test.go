//go:build integration

package launchers

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A call is one log call of a task, as both the ledger and the log have it.
type call struct {
	Trial int
	Step  int
	Msg   string
}

// An entry is a line of the ledger, which a task writes after each log call.
type entry struct {
	call
	Host   string
	PID    int
	Parent int
}

// A record is a line of the log.
type record struct {
	call
	Logger string
	Host   string `json:"logbraid_host"`
}

// readLines decodes the complete lines of the JSON files that match a pattern.
func readLines[T any](t *testing.T, pattern string) (values []T) {
	t.Helper()
	for _, path := range testutil.Value(filepath.Glob(pattern)) {
		for line := range strings.Lines(testutil.ReadFile(t, path)) {
			if strings.HasSuffix(line, "\n") {
				var v T
				testutil.Must(t, json.Unmarshal([]byte(line), &v))
				values = append(values, v)
			}
		}
	}
	return values
}

func (c *cluster) ledger() []entry { return readLines[entry](c.t, c.home("ledger/*")) }

// entries returns what the host's tasks have logged with this message.
func (h *host) entries(msg string) []entry {
	return slices.DeleteFunc(h.ledger(), func(e entry) bool { return e.Host != h.name || e.Msg != msg })
}

// awaitEntry waits until a task on the host has logged the message.
func (h *host) awaitEntry(msg string) entry {
	h.t.Helper()
	harness.Until(h.t, h.name+" to log "+msg, func() bool { return len(h.entries(msg)) > 0 })
	return h.entries(msg)[0]
}

// checkLedger checks that this many trials have run, one on another host than the master's, and that the log directories
// that match dirs have each of their calls once, in order and with its fields.
func (c *cluster) checkLedger(dirs string, trials int) {
	c.t.Helper()
	want := map[int][]call{}
	remote := false
	for _, e := range c.ledger() {
		want[e.Trial] = append(want[e.Trial], e.call)
		remote = remote || e.Host != c.node1.name
	}
	if len(want) != trials || !remote {
		c.t.Errorf("%d trials have run, want %d; on another host: %v", len(want), trials, remote)
	}
	got := map[int][]call{}
	for _, r := range readLines[record](c.t, filepath.Join(dirs, "app.jsonl")) {
		if r.Logger == "task" || strings.Contains(r.Msg, "step done") { // the latter finds echoes too
			got[r.Trial] = append(got[r.Trial], r.call)
		}
	}
	for trial, calls := range want {
		if !slices.Equal(got[trial], calls) {
			c.t.Errorf("trial %d: the log's %d records differ from the ledger's %d", trial, len(got[trial]), len(calls))
		}
		delete(got, trial)
	}
	for _, calls := range got {
		c.t.Errorf("the log has %d records that are not in the ledger, such as %+v", len(calls), calls[0])
	}
}
