package gather

import (
	"reflect"
	"testing"
)

func TestEachReasonAgainstGathering(t *testing.T) {
	cases := map[string]struct {
		setup              Setup
		want, wantWithWait bool
	}{
		"a local master's worker":                    {Setup{}, true, true},
		"no master, or one on another machine":       {Setup{NoLocalMaster: true}, false, false},
		"BATCH_WAIT=5ms":                             {Setup{WantsLeastWait: true}, false, false},
		"a slow worker has delayed a Flush":          {Setup{HasSlowWorker: true}, false, false},
		"the master's process, a container's script": {Setup{EndsWithCollector: true}, false, true},
		"a buffer directory of the user's":           {Setup{BufferIsElsewhere: true}, false, true},
		"a buffer in memory or in a container":       {Setup{BufferMayVanish: true}, false, true},
		"a small buffer":                             {Setup{BufferIsSmall: true}, false, true},
		"FSYNC=always or 10ms, or NFS":               {Setup{SyncsOften: true}, false, true},
		"a console or an exporter for info":          {Setup{HasOtherHandler: true}, false, true},
	}
	if facts := reflect.TypeFor[Setup]().NumField(); len(cases) != facts {
		t.Errorf("got %d cases, want one for each of the %d facts", len(cases), facts)
	}
	for name, c := range cases {
		if got := c.setup.IsAllowed(); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
		c.setup.WaitsAnyway = true
		if got := c.setup.IsAllowed(); got != c.wantWithWait {
			t.Errorf("%s, with a long batch wait: got %v, want %v", name, got, c.wantWithWait)
		}
	}
}
