//go:build unix

package commands

import (
	"bufio"
	"strings"
	"testing"
	"time"

	"github.com/creack/pty"

	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestJobsKeepsErrorsAt80Columns(t *testing.T) {
	now := time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		errors  uint64
		started time.Time
		want    string
	}{
		{0, now, "number id started status duration command"},
		{25, now, "number id started status errors command"},
		{25, now.AddDate(-1, 0, 0), "number id started status errors command"},
	} {
		job := reader.Job{Number: 1, ID: "W2X4HKFMWB", Started: tt.started, Errors: tt.errors, Command: "python3 load_all_the_orders.py"}
		job.Status = reader.Killed
		job.Signal = "SIGKILL"
		screen, terminal, err := pty.Open()
		testutil.Must(t, err)
		defer screen.Close()
		defer terminal.Close()
		testutil.Must(t, pty.Setsize(terminal, &pty.Winsize{Rows: 24, Cols: 80}))
		testutil.Must(t, jobsTable([]reader.Job{job}, now).WriteText(terminal))

		lines := bufio.NewScanner(screen)
		lines.Scan()
		if got := strings.Join(strings.Fields(lines.Text()), " "); got != tt.want {
			t.Errorf("%d errors, started %v: got columns %q, want %q", tt.errors, tt.started, got, tt.want)
		}
		lines.Scan()
		if row := lines.Text(); len(row) > 80 {
			t.Errorf("got a row of %d columns, want at most 80: %s", len(row), row)
		}
	}
}
