package checker

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Each digit stands for a record. The two periods have the records 12 and 45.
func TestModelAcceptsOnlyExactFiles(t *testing.T) {
	dir := t.TempDir()
	write := func(name, digits string) {
		var text strings.Builder
		for _, seq := range digits {
			text.WriteString(`{"time":"2027-01-01T00:00:00.000000000Z","level":"info","logger":"l","msg":"m",`)
			fmt.Fprintf(&text, `"app":"a","worker":"w","run":"4fK9xQ2LmP","seq":%c}`+"\n", seq)
		}
		testutil.WriteFile(t, filepath.Join(dir, name), text.String())
	}
	write("first", "12")
	write("second", "45")
	outputs := []Output{{Name: "a.jsonl"}}
	first, second, gap := Period{"first", outputs}, Period{"second", outputs}, Period{}
	for _, c := range []struct {
		periods   []Period
		good, bad []string
	}{
		{[]Period{first, second}, []string{"1245"}, []string{"", "124", "245", "12345", "12455", "1425"}},
		{[]Period{first, gap, second}, []string{"1245", "123345"}, []string{"31245", "12453", "1345", "125"}},
		{[]Period{gap, first, gap}, []string{"12", "31123"}, []string{"", "132", "21"}},
		{[]Period{{"first", []Output{{Name: "a.jsonl", Filter: "level=warn"}}}}, []string{""}, []string{"1"}},
	} {
		for want, files := range map[bool][]string{true: c.good, false: c.bad} {
			for _, digits := range files {
				write("a.jsonl", digits)
				if _, err := CheckOutputs(dir, c.periods...); (err == nil) != want {
					t.Errorf("%q for %v: got %v, want a match: %v", digits, c.periods, err, want)
				}
			}
		}
	}
}
