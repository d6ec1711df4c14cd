package status

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/pkg/collector"
)

func TestMergeKeepsTheIncidentsOfEachCollector(t *testing.T) {
	first := NewReport(collector.Stats{Incidents: []collector.Incident{{App: "shop"}}})
	second := NewReport(collector.Stats{Incidents: []collector.Incident{{App: "mail"}}})
	if got := Merge([]Report{first, second}).Incidents; len(got) != 2 {
		t.Errorf("got the incidents %+v, want both", got)
	}
}

func TestHeadlineShowsTheFailingTargetOfAnyCollector(t *testing.T) {
	working := NewReport(collector.Stats{Connected: true, Active: 1, Verdict: verdict.Of()})
	failing := working
	failing.Alerts = collector.AlertStats{Errors: 1, Failure: "410 Gone"}
	both := Merge([]Report{failing, working})
	if text, ok := both.Headline(); ok || !strings.HasPrefix(text, "Alerts cannot be sent: 410 Gone. ") || both.Health() != nil {
		t.Errorf("got %q, ok=%t and the health %v, want the failure first, and a healthy collector", text, ok, both.Health())
	}
	failing.Connected = false
	if text, _ := failing.Headline(); !strings.HasPrefix(text, "Records are not arriving") || !strings.HasSuffix(text, "410 Gone") {
		t.Errorf("got %q, want the outage, and then the failure", text)
	}
}
