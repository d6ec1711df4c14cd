package parse

import "testing"

func TestNumberAfterALevel(t *testing.T) {
	checkOutlines(t, []outlineCase{
		{"thousands", "error", "ERROR: 1,204 rows were rejected"},
		{"an exception", "error", "ValueError: 1,204 rows in batch 7"},
		{"a status", "error", "ERROR: 503, retrying in 5 s"},
		{"a count", "info", "ERROR: 1,204"},
		{"a measurement", "info", "error: 1,204.5"},
		{"zero", "info", "error: 0, all is well"},
		{"summaries", "info info info", "ERROR: 1,204 WARN: 7\nerror: 3, ok 7\nerror: 3, rows read: 7"},
	})
}
