package groups

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestEndingsNameHostsOnceThereAreSeveral(t *testing.T) {
	const killed = `"fatal","logger":"logbraid","msg":"worker killed","signal":"SIGKILL"`
	set := NewSet(record.Warn)
	for _, step := range []struct{ field, want string }{
		{``, "SIGKILL"}, // of an older version
		{`,"logbraid_host":"n1"`, "SIGKILL"},
		{`,"logbraid_host":"n2"`, "SIGKILL, SIGKILL on n1, SIGKILL on n2"},
	} {
		g := set.Add(exitLine(killed + step.field)).Snapshot()
		g = g.Snapshot()
		if got := g.Description(); !strings.HasSuffix(got, ": "+step.want) {
			t.Errorf("got %q, want it to end in %q", got, step.want)
		}
		if got := strings.Join(g.Endings, ", "); got != "SIGKILL" {
			t.Errorf("got the endings %q, want SIGKILL with any number of hosts", got)
		}
	}
}

func TestVanishedWorkerIsListedUnderItsOwnName(t *testing.T) {
	set := NewSet(record.Warn)
	set.Hosts.AddSeveral(true)
	g := set.Add([]byte(`{"time":"2026-01-02T03:04:05.000000000Z","level":"warn","logger":"logbraid",` +
		`"msg":"worker vanished; its last records may be missing","of_app":"etl","of_worker":"w1","of_run":"R",` +
		`"logbraid_host":"n2","app":"logbraid","worker":"collector","run":"C","seq":1}`)).Snapshot()
	g.ShowApp = true
	if g.WorkerSummary() != "etl/w1" || !strings.HasSuffix(g.Description(), ": on n2") {
		t.Errorf("got %s: %s, want etl/w1 on n2", g.WorkerSummary(), g.Description())
	}
}

func TestHostAloneIsOmittedIfAnEndingNamesIt(t *testing.T) {
	const killed = `"fatal","logger":"logbraid","msg":"worker killed"`
	set := NewSet(record.Warn)
	set.Add(exitLine(killed + `,"logbraid_host":"n2"`))
	set.Add(exitLine(killed + `,"signal":"SIGKILL","logbraid_host":"n22"`))
	g := set.Add(exitLine(killed + `,"logbraid_host":"n22"`)).Snapshot()
	if got, want := g.Description(), ": on n2, SIGKILL on n22"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end in %q", got, want)
	}
}
