//go:build integration

package deploy

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A collector counts the losses and deaths of an outage before its first scrape, so there is no earlier sample to compare with.
func TestDashboardShowsWhatHappenedDuringAnOutage(t *testing.T) {
	promtool := needs.Program(t, "promtool")
	var board struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	testutil.Must(t, json.Unmarshal([]byte(testutil.ReadFile(t, "../../deploy/grafana/logbraid.json")), &board))
	counter := regexp.MustCompile(`logbraid_(records_lost|records_dropped|worker_deaths)_total`)
	queries := map[string]string{}
	for _, panel := range board.Panels {
		for _, target := range panel.Targets {
			if metric := counter.FindString(target.Expr); metric != "" {
				queries[metric] = strings.ReplaceAll(target.Expr, "$__rate_interval", "1m")
			}
		}
	}
	if len(queries) != 3 {
		t.Fatalf("got the queries %q, want one for each of three counters", queries)
	}
	tests := "tests:"
	for metric, query := range queries {
		for samples, shown := range map[string]int{"0x8 stale _x5 7x20": 1, "0x14 7x20": 1, "0x8 stale _x5 0x20": 0} {
			tests += fmt.Sprintf(`
- interval: 15s
  input_series: [{series: %s, values: %s}]
  promql_expr_test:
  - expr: 'max(max_over_time((%s)[8m:15s])) > bool 0'
    eval_time: 8m
    exp_samples: [{labels: '{}', value: %d}]`, metric, samples, query, shown)
		}
	}
	path := testutil.WriteFile(t, filepath.Join(t.TempDir(), "tests.yml"), tests)
	if out, err := exec.Command(promtool, "test", "rules", path).CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, out)
	}
}
