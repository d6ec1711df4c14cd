package job

import (
	"testing"
	"time"
)

func TestSpinCountsUninterruptedStepsInWindow(t *testing.T) {
	const step, end = time.Microsecond, Lead + Window
	for _, c := range []struct {
		name  string
		clock []time.Duration
		want  time.Duration
	}{
		{"window opens", []time.Duration{Lead - step, Lead, Lead + step}, step},
		{"window closes", []time.Duration{end - step, end, end + step}, step},
		{"interrupted", []time.Duration{Lead, Lead + step, Lead + 10*step, Lead + 11*step}, 2 * step},
		{"record already due", []time.Duration{Lead}, 0},
	} {
		reads := 0
		elapsed := func() time.Duration {
			reads++
			return c.clock[reads-1]
		}
		got := spin(elapsed, c.clock[len(c.clock)-1])
		if got != c.want {
			t.Errorf("%s: computed for %v, want %v", c.name, got, c.want)
		}
	}
}
