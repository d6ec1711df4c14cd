package publisher

import (
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLevelChangeReplacesOneWithItsID(t *testing.T) {
	p, c := newCapture(t, Config{})
	for _, levels := range []string{"debug", "trace", "trace"} {
		p.current().remoteLevels.apply([]wire.LevelChange{{ID: "a", Levels: levels, SecondsLeft: 3600}}, time.Now())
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
