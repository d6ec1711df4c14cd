package records

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/query/reader"
)

// On a terminal every worker has its colour, always the same.
func TestWorkerColors(t *testing.T) {
	var shown bytes.Buffer
	o := NewPrinter(&shown, os.Stderr, Options{Color: true})
	for i := range 4 {
		worker := fmt.Sprint("w", i%2)
		line := fmt.Sprintf(`{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"etl","msg":"m%d","app":"etl","worker":"%s","run":"r","seq":1}`, i, worker)
		if err := o.printRecord([]byte(line)); err != nil {
			t.Error(err)
		}
	}
	if err := o.Flush(); err != nil {
		t.Error(err)
	}
	colors := map[string]map[string]bool{"w0": {}, "w1": {}}
	for line := range strings.Lines(shown.String()) {
		for worker, seen := range colors {
			if before, _, ok := strings.Cut(line, worker+"\x1b[0m]"); ok {
				seen[before[strings.LastIndexByte(before, '[')+1:]] = true
			}
		}
	}
	if len(colors["w0"]) != 1 || len(colors["w1"]) != 1 || strings.Count(shown.String(), "\n") != 4 {
		t.Errorf("%v\n%q", colors, shown.String())
	}
}

func TestAppNamesAreShownForMultipleApps(t *testing.T) {
	for given, want := range map[string]string{
		"logbraid a a":      "[w1] [w1] [w1]",
		"logbraid a -- a b": "[w1] [a/w1] -- [a/w1] [b/w1]",
		"flush a b":         "[a/w1] [b/w1]",
		"a flush a b a":     "[w1] [w1] those above are from a [b/w1] [a/w1]",
	} {
		var shown bytes.Buffer
		o := NewPrinter(&shown, &shown, Options{})
		o.ShowAppNames()
		var err error
		apart := false
		for _, app := range strings.Fields(given + " flush") {
			switch app {
			case "flush":
				err = errors.Join(err, o.Flush())
			case "--":
				apart = true
			default:
				line := fmt.Appendf(nil, `{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"etl","msg":"m","app":%q,"worker":"w1","run":"r","seq":1}`, app)
				err, apart = errors.Join(err, o.PrintResult(reader.Result{Line: line, AfterGap: apart})), false
			}
		}
		if got := strings.Join(regexp.MustCompile(`\[.*\]|--|those.*`).FindAllString(shown.String(), -1), " "); got != want || err != nil {
			t.Errorf("%s: %v\n%s", given, err, &shown)
		}
	}
}

func TestColumnsOnATerminal(t *testing.T) {
	for csv, want := range map[bool]string{
		false: "msg          n\na            1\n日本語  0.1234\n\"\\x1b\"       -\nmuch longer       7\n",
		true:  "msg,n\na,1\n日本語,0.1234\n\"\"\"\\x1b\"\"\",\nmuch longer,7\n",
	} {
		synctest.Test(t, func(t *testing.T) {
			var shown bytes.Buffer
			o := NewPrinter(&shown, &shown, Options{})
			o.terminal = true
			o.UseColumns([]string{"msg", "n"}, csv)
			add := func(line string) error { return o.PrintResult(reader.Result{Line: []byte(line), AfterGap: true}) }
			err := errors.Join(add(`{"msg":"a","n":1}`), add(`{"msg":"日本語","n":0.1234}`), add(`{"msg":"\u001b"}`))
			time.Sleep(2 * maxHeldTime) // a slow search must not delay the first rows
			err = errors.Join(err, add(`{"msg":"much longer","n":7}`))
			if err != nil || shown.String() != want || o.EmptyColumns() != nil {
				t.Errorf("%v\n%s\nwant\n%s", err, &shown, want)
			}
		})
	}
}
