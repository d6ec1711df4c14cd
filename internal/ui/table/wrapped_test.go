package table

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/ui/textwidth"
)

func TestWrappedMessages(t *testing.T) {
	rows := [][]string{
		{"COUNT", "FIRST", "ID", "WHAT"},
		{"12", "10:00:00Z", "a1b2c3", "orders: cannot reach the exchange: connection refused"},
		{"", "", "", "  9 x 缺少缺少缺少缺少缺少缺少缺少缺少缺少"},
	}
	for termWidth, want := range map[int]string{
		80: `COUNT  FIRST      ID      WHAT
12     10:00:00Z  a1b2c3  orders: cannot reach the exchange: connection refused
                            9 x 缺少缺少缺少缺少缺少缺少缺少缺少缺少
`,
		48: `COUNT  ID      WHAT
12     a1b2c3  orders: cannot reach the
               exchange: connection refused
                 9 x
                 缺少缺少缺少缺少缺少缺少缺少缺
                 少缺少
`} {
		var out strings.Builder
		if err := WriteWrapped(&out, termWidth, rows, "FIRST"); err != nil || out.String() != want {
			t.Errorf("%d columns: %v\n%s", termWidth, err, &out)
		}
	}
	for termWidth := 1; termWidth < 100; termWidth++ {
		var out strings.Builder
		_ = WriteWrapped(&out, termWidth, rows, "FIRST") // into memory
		for line := range strings.SplitSeq(out.String(), "\n") {
			if textwidth.Of(line) > max(termWidth, len("COUNT  a1b2c3")) {
				t.Errorf("%d columns: %q", termWidth, line)
			}
		}
		if all := strings.Join(strings.Fields(out.String()), ""); !strings.Contains(all, strings.ReplaceAll(rows[1][3], " ", "")) {
			t.Errorf("%d columns: the message is cut: %s", termWidth, all)
		}
	}
}

func TestFirstColumnIsTruncatedAsLastResort(t *testing.T) {
	table := Table{Columns: []string{"name", "types", "examples"}, OptionalColumns: []string{"types"}, MinLastWidth: 10, TruncateFirstColumn: true}
	table.Add("request.headers.user_agent", "string", "curl/8.5.0, Go-http-client/1.1")
	for termWidth, want := range map[int]string{
		50: "request.headers.user_agent  string  curl/8.5.0,...",
		40: "request.headers.user_agent  curl/8.5....",
		30: "request.headers...  curl/8....",
	} {
		var out strings.Builder
		if err := table.writeText(&out, termWidth); err != nil || strings.Split(out.String(), "\n")[1] != want {
			t.Errorf("%d columns: %v\n%s", termWidth, err, &out)
		}
	}
}
