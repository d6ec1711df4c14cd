package table

import (
	"encoding/csv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestCSVEscapesFormulas(t *testing.T) {
	for value, want := range map[any]string{
		"=1+1": "'=1+1", "+cmd": "'+cmd", "-2+3": "'-2+3", "@SUM(A1)": "'@SUM(A1)", "\tx": "'\tx", " \n=1": "' \n=1", "＝1": "'＝1",
		-0.5: "-0.5", -1e-9: "-1e-9", "-17": "-17", "a=b": "a=b", "a,\"b\"\nc": "a,\"b\"\nc", nil: "", uint64(1<<64 - 1): "18446744073709551615",
	} {
		var out strings.Builder
		table := Table{Columns: []string{"=name"}}
		table.Add(value)
		testutil.Must(t, table.WriteCSV(&out))
		rows, err := csv.NewReader(strings.NewReader(out.String())).ReadAll()
		if err != nil || len(rows) != 2 || rows[0][0] != "'=name" || rows[1][0] != want {
			t.Errorf("%q: %q, %v; want %q", value, rows, err, want)
		}
	}
}

func TestTextOnATerminal(t *testing.T) {
	table := Table{Columns: []string{"key", "sum"}, NumKeyColumns: 1, BarColumn: 1}
	table.Add("缺少", 6)
	table.Add("\x1b[2J", -2)
	table.Add("", 1.23456789)
	table.Add(nil, nil)
	var out strings.Builder
	const want = `key            sum
缺少             6    ██████
"\x1b[2J"       -2  ░░
""         1.23457    ██
-                -
`
	if err := table.writeText(&out, 29); err != nil || out.String() != want {
		t.Errorf("%v\n%s", err, &out)
	}
}

func TestBarsAreDrawnNextToTheirColumn(t *testing.T) {
	table := Table{Columns: []string{"k", "count", "sum"}, NumKeyColumns: 1, BarColumn: 1}
	table.Add("a", 2, -9)
	table.Add("b", 1, 5)
	var out strings.Builder
	const want = `k  count          sum
a      2  ██████   -9
b      1  ███       5
`
	if err := table.writeText(&out, 22); err != nil || out.String() != want {
		t.Errorf("%v\n%s", err, &out)
	}
}

func TestFitToTheTerminal(t *testing.T) {
	table := Table{Columns: []string{"n", "id", "app", "command"}, OptionalColumns: []string{"id", "app"}}
	table.Add(1, "W2X4HKFMWB", "etl", "python3 /srv/etl/load_all_the_orders.py")
	for termWidth, want := range map[int]string{
		0:  "1  W2X4HKFMWB  etl  python3 /srv/etl/load_all_the_orders.py",
		50: "1  W2X4HKFMWB  etl  python3 /srv/etl/load_all_t...",
		47: "1  etl  python3 /srv/etl/load_all_the_orders.py",
		20: "1  python3 /srv/e...",
		1:  "1  pyth...",
	} {
		var out strings.Builder
		if err := table.writeText(&out, termWidth); err != nil || strings.Split(out.String(), "\n")[1] != want {
			t.Errorf("%d columns: %v\n%s", termWidth, err, &out)
		}
	}
}
