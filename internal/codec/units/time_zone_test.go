package units

import (
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/timezone"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestParseTimeAcrossDSTChanges(t *testing.T) {
	for _, c := range []struct{ zone, now, text, want string }{
		{"Europe/Berlin", "2025-12-01T00:00:00Z", "2025-10-26 02:30", "2025-10-26T02:30:00+02:00"},
		{"America/New_York", "2025-12-01T00:00:00Z", "2025-11-02 01:30", "2025-11-02T01:30:00-04:00"},
		{"America/New_York", "2025-12-01T00:00:00Z", "2025-03-09 02:30", "2025-03-09T03:00:00-04:00"},
		{"America/Santiago", "2025-12-01T00:00:00Z", "2025-09-07", "2025-09-07T01:00:00-03:00"},
		{"Europe/Berlin", "2025-10-26T00:45:00Z", "02:30", "2025-10-26T02:30:00+02:00"},
		{"Europe/Berlin", "2025-10-26T01:45:00Z", "02:30", "2025-10-26T02:30:00+01:00"},
		{"Europe/Berlin", "2025-10-26T09:00:00Z", "18:00", "2025-10-25T18:00:00+02:00"},
	} {
		zone, err := timezone.Load(c.zone)
		testutil.Must(t, err)
		now, _ := time.Parse(time.RFC3339, c.now)
		if got, err := ParseTime(c.text, now.In(zone)); err != nil || got.Format(time.RFC3339) != c.want {
			t.Errorf("%+v: %v, %v", c, got, err)
		}
	}
}
