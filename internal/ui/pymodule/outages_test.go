package pymodule

import "testing"

func TestWarningDiffersAfterAnOutageHasEnded(t *testing.T) {
	var c outageCounter
	for i, step := range [][2]string{
		{"lost", "lost"},
		{"lost", "lost"},
		{"over; outage_lasted: 1s", "over; outage_lasted: 1s"},
		{"lost", "lost; earlier outages: 1"},
		{"lost", "lost; earlier outages: 1"},
		{"over; outage_lasted: 2s", "over; outage_lasted: 2s"},
		{"lost", "lost; earlier outages: 2"},
	} {
		if got := c.label(step[0]); got != step[1] {
			t.Errorf("step %d: got %q, want %q", i, got, step[1])
		}
	}
}
