package aggregate

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Any text used as a function, a sort order, a --having or a --compute is either rejected or gives rows of valid JSON.
func FuzzQuery(f *testing.F) {
	for _, seed := range []string{"sum(x)/count()", "-(max(x) - min(x)) * 2 > 1e3 or not count=1", `round(log10(abs("x")), 2)`, "x*x*x/0",
		"number(x)+.5", "count_if(x>1 or f(\")\"))*p99.9(x)", "first(x)-x", "count>2*sum(x)", "((count", "sum(x))"} {
		f.Add(seed)
	}
	lines := withX(`1 -9223372036854775808 18446744073709551615 1e308 0.5 "1.5s" null [1]`)
	f.Fuzz(func(t *testing.T, text string) {
		var made *filter.DerivedFields
		if computed, err := (filter.Spec{Compute: []string{"y=" + text}}).Parse(time.Now()); err == nil {
			made = computed.Derived
		}
		for _, s := range []Spec{{Funcs: []string{text}}, {Sort: text}, {Having: []string{text}}, {Funcs: []string{"max(y)*2"}}} {
			s.By = []string{"x"}
			q, err := s.Parse()
			if err != nil {
				continue
			}
			g := newGroups(&q)
			e := newExtractor(g, made)
			for _, line := range lines {
				if !e.Add([]byte(line)) {
					t.Fatalf("invalid: %s", e.extendedLine)
				}
			}
			testutil.Must(t, e.Flush())
			rows, _ := g.applyHaving(g.takeRows())
			if _, err := json.Marshal(rows); err != nil || q.ChartColumn() >= q.numVisible {
				t.Errorf("%+v: %v; column %d of %d is charted", s, err, q.ChartColumn(), q.numVisible)
			}
		}
	})
}
