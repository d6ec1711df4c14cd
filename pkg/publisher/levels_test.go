package publisher

import (
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/levels"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLevelChangeReplacesOneWithItsID(t *testing.T) {
	p, c := newCapture(t, Config{})
	for _, list := range []string{"debug", "trace", "trace"} {
		p.current().remoteLevels.Apply([]wire.LevelChange{{ID: "a", Levels: list, SecondsLeft: 3600}}, time.Now())
	}
	if got := p.Level(""); got != record.Trace {
		t.Errorf("got level %v, want trace", got)
	}
	got := c.records(t, p)
	if len(got) != 2 {
		t.Fatalf("got %v, want a record for each change, and none for the repeat", got)
	}
	testutil.CheckFields(t, got[1], map[string]any{"msg": "level changed", "levels": "trace"})
}

func TestLevelsFromTheEnvironment(t *testing.T) {
	for _, tt := range []struct {
		set   string
		given bool
	}{{"LOGBRAID_APP=x", false}, {"LOGBRAID_LEVELS=", false}, {"LOGBRAID_LEVELS=info", true}} {
		cfg, err := ConfigFromEnv([]string{tt.set})
		testutil.Must(t, err)
		var set levels.Set
		set.SetConfigured(cfg.Levels)
		if _, given := set.Table().Lookup("x"); given != tt.given {
			t.Errorf("%s: levels count as set: %v, want %v", tt.set, given, tt.given)
		}
	}
}
