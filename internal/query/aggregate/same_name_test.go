package aggregate

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/query/filter"
)

func TestColumnsOfTheSameNameGetANote(t *testing.T) {
	log := logOf(t, withX("1 2"))
	for function, want := range map[string]bool{"count": true, "count()": false} {
		r := runQuery(t, log, filter.Spec{Compute: []string{"count=x"}}, Spec{Funcs: []string{function}, By: []string{"count"}})
		if got := strings.Contains(strings.Join(r.Notes, ""), "two columns"); got != want || r.Columns[1] != function {
			t.Errorf("%s: got the columns %q and the notes %q; want a note: %v", function, r.Columns, r.Notes, want)
		}
	}
}
