//go:build unix

package harness

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// Tables are the arguments of the master in docs/examples/tables, and the names of its workers.
var Tables = []string{"orders", "users", "items", "stock"}

// TableRows is the length of each table.
const TableRows = 200

// TableText returns the rows of a table in the range [from, to). "users" ends with an extra row that kills the worker.
func TableText(table string, from, to int) string {
	var text strings.Builder
	for row := from; row < to; row++ {
		fmt.Fprintln(&text, row)
	}
	if table == "users" && to == TableRows {
		text.WriteString("huge\n")
	}
	return text.String()
}

// CheckTables waits until the log of the tables example is complete. It expects each record once and in order, including the
// kill and the error. logbraid runs a query command on the log.
func CheckTables(t testing.TB, logbraid func(args ...string) string) {
	t.Helper()
	want := map[string][]string{"master/": {"starting", "program failed load users: signal: killed"}}
	for _, table := range Tables {
		want[table+"/stdout"] = []string{"reading " + table}
		for row := range TableRows {
			want[table+"/"] = append(want[table+"/"], fmt.Sprint("row loaded ", row))
		}
	}
	want["users/logbraid"] = []string{"worker killed"}
	var got map[string][]string
	Until(t, "the last record of each process", func() bool {
		got = map[string][]string{}
		for line := range strings.Lines(logbraid("logs", "--json", "--app", "tables")) {
			var r struct{ Worker, Logger, Msg, Row, Error string }
			// Skip a wrapper's record of the master's failure, and stderr, which has a publisher's outage warnings.
			if json.Unmarshal([]byte(line), &r) == nil && r.Worker+" "+r.Msg != "master worker failed" && r.Logger != "stderr" {
				key := r.Worker + "/" + r.Logger
				got[key] = append(got[key], strings.TrimSpace(r.Msg+" "+r.Row+r.Error))
			}
		}
		for key, records := range want {
			if !slices.Contains(got[key], records[len(records)-1]) {
				return false
			}
		}
		return true
	})
	for key, records := range got {
		if !slices.Equal(records, want[key]) {
			t.Errorf("%s has logged %q, want %q", key, records, want[key])
		}
	}
	errors := logbraid("errors")
	for _, text := range []string{"worker killed: SIGKILL", "program failed: load users: signal: killed"} {
		if !strings.Contains(errors, text) {
			t.Errorf("errors lacks %q:\n%s", text, errors)
		}
	}
}
