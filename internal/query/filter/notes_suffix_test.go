package filter

import (
	"fmt"
	"strings"
	"testing"
)

// The suggested regular expression selects the same records as the comparison of plain numbers.
func TestQuantityAdviceOrdersAsNumbers(t *testing.T) {
	numbers := strings.Fields("0 0.05 0.5 1 8 9 9.99 10 79.9 80 80.0 80.01 80.5 80.55 81 89 99 100 109 800 1000 -0.5 -5 -5.5 -10 -80")
	for _, op := range []string{"<", "<=", ">", ">="} {
		for _, limit := range numbers {
			q, _ := parseQuantity(limit + "%")
			_, advice, _ := strings.Cut((&comparison{key: "text"}).quantityAdvice(op, q), "write ")
			expr, _, _ := strings.Cut(advice, " (in a shell")
			got := NewMatcher(parseSpec(t, Spec{Filters: []string{expr}}))
			want := NewMatcher(parseSpec(t, Spec{Filters: []string{"n" + op + limit}}))
			for _, n := range numbers {
				row := fmt.Appendf(nil, `{"n":%s,"text":"%[1]s%%"}`, n)
				if got.MatchRow(row) != want.MatchRow(row) {
					t.Errorf("%s is wrong about %s%s%s", expr, n, op, limit)
				}
			}
			if got.MatchRow([]byte(`{"text":"unknown"}`)) {
				t.Errorf("%s matches text that is no number", expr)
			}
		}
	}
}
