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

func TestMeasuredErrorIsNoLevel(t *testing.T) {
	const pair = "2027-01-02 10:00:00,123 split=test "
	for line, want := range map[string]bool{
		pair + "error: 0.123":              false,
		pair + "error: 1e-05, loss: 0.5":   false,
		pair + "Error: 12.5%":              false,
		pair + "error: <nil>":              false,
		pair + "error: 3.5, expected 4":    true,
		pair + "error: 10.0.0.7":           true,
		"WARNING: 91.5%, disk nearly full": true,
		"CRITICAL: 98.7%":                  true,
	} {
		if got := readHead([]byte(line)).level != 0; got != want {
			t.Errorf("%q has a level: %v, want %v", line, got, want)
		}
	}
}
