package verdict

import "testing"

// With more occurrences than dates, a part may expire a little late, but never early.
func TestDatesAreBoundedAndNeverEarly(t *testing.T) {
	const retained = 1000
	var h History
	var losses DatedLosses
	var settled Settled
	for now := int64(1); now <= 3*retained; now++ {
		h = h.WithIncidents(Finding{Cause: RelayKilled, Count: 1}).WithDate(RelayKilled, DatedCount{Count: 1, Time: now})
		h, _ = h.WithExpired(RelayKilled, now-retained)
		losses, settled = losses.With(now, Settled{Lost: uint64(now)}).Expire(settled, now-retained)
		want := uint64(min(now, retained))
		if got := h.UnsettledTotals().Count(RelayKilled); got < want || got > want+retained/50 {
			t.Fatalf("at %d: %d kills count, want %d or up to 2%% more", now, got, want)
		}
		if got := uint64(now) - settled.Lost; got < want || got > want+retained/6 {
			t.Fatalf("at %d: %d losses count, want %d or up to a sixth more", now, got, want)
		}
	}
	if n := len(h.dates(RelayKilled)); n > maxDatesPerCause || len(losses) > maxDatesPerRun*len("3000:3000:0:0 ") {
		t.Errorf("got %d dates and losses %q, want both within their limits", n, losses)
	}
}
