package overview

import (
	"testing"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/pkg/collector"
)

func TestWorkerAndItsWrapperCountAsOneWorker(t *testing.T) {
	report := status.NewReport(collector.Stats{Active: 3, Runs: []collector.RunStats{
		{App: "etl", Worker: "w1", Run: "OWN", Active: true},
		{App: "etl", Worker: "w1", Run: "WRAPPER", Active: true},
		{App: "etl", Worker: "w2", Run: "CLOSED", Ended: true},
		{App: "web", Worker: "w1", Run: "OTHER", Active: true},
	}})
	w := Config{Report: func() (status.Report, bool) { return report, true }}.Start()
	defer w.Close()
	if got := w.View().Connected; got != 2 {
		t.Errorf("got %d connected workers, want 2", got)
	}
}
