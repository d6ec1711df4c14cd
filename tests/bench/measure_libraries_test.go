package main

import (
	"testing"
	"time"
)

// Each peer is compared with logbraid under the same library, logrus first. A peer that was skipped has no row.
func TestTableByLibrary(t *testing.T) {
	rates := map[string]int{
		"logbraid-logrus": 600_000, "logrus-append": 300_000, "logrus-rsyslog": 200_000, "logrus-rsyslog-buffered": 400_000,
		"logbraid-slog": 800_000, "slog-append": 1_000_000,
	}
	var table Table
	for _, c := range libraryContestants() {
		if rate, ran := rates[c.Name]; ran {
			table.Rows = append(table.Rows, newRow(c, []Sample{{Records: rate, Wall: time.Second}}))
		}
	}
	const want = `| libraries | logbraid | peer | better |
|---|---:|---|---|
| logrus: records/s | 600 k/s | one shared file: 300 k/s | logbraid, 2.0 times |
|  | | rsyslog, a write for each record: 200 k/s | logbraid, 3.0 times |
|  | | rsyslog behind a buffer: 400 k/s | logbraid, 1.5 times |
| slog: records/s | 800 k/s | one shared file: 1000 k/s | one shared file, 1.2 times |
`
	if got := pageTable("libraries", table.libraryResults()); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
