package pymodule

import (
	"slices"
	"testing"
)

func TestEndOfOutageFollowsOnlyANewWarning(t *testing.T) {
	var f repeatFilter
	texts := []string{"lost", "over; outage_lasted: 1s", "lost", "over; outage_lasted: 2s", "refused", "over; outage_lasted: 3s"}
	got := slices.DeleteFunc(texts, func(text string) bool { return !f.admit(text) })
	if want := []string{"lost", "over; outage_lasted: 1s", "refused", "over; outage_lasted: 3s"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
