package parse

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// summarizeRecords returns a summary of Read's records for a text: each one's level and message, and how its stack begins and ends.
func summarizeRecords(t *testing.T, text string, max int) string {
	var b strings.Builder
	o := Options{MaxRecord: max, TraceWait: time.Hour, Now: func() time.Time { return noon }}
	err := Read(context.Background(), strings.NewReader(text), o, func(l *encode.Line) {
		r, err := record.Parse(append(l.Finish(1<<30), '}'))
		testutil.Must(t, err)
		part := ""
		if p, ok := r.Get("part"); ok {
			part = " part " + string(p)
		}
		fmt.Fprintf(&b, "%-5s%s %s\n", r.Level, part, r.Msg)
		if r.Error != "" && r.Error != r.Msg {
			fmt.Fprintf(&b, "      error %s\n", r.Error)
		}
		if r.Stack != "" {
			lines := strings.Split(r.Stack, "\n")
			fmt.Fprintf(&b, "      stack of %d lines\n        %s\n        %s\n", len(lines), lines[0], lines[len(lines)-1])
		}
		l.Free()
	})
	testutil.Must(t, err)
	return b.String()
}

// The inputs are what CPython 3.11, Go 1.26, OpenJDK 17 and Node 20 printed.
func TestStackTracesOfRealPrograms(t *testing.T) {
	inputs, err := filepath.Glob("testdata/traces/*.txt")
	if err != nil || len(inputs) == 0 {
		t.Fatal("no inputs", err)
	}
	for _, name := range inputs {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".txt"), func(t *testing.T) {
			text := testutil.ReadFile(t, name)
			got := summarizeRecords(t, text, 1<<20)
			golden := strings.TrimSuffix(name, ".txt") + ".want"
			if *update {
				testutil.Must(t, os.WriteFile(golden, []byte(got), 0o644))
			}
			want := testutil.ReadFile(t, golden)
			if got != want {
				t.Errorf("got\n%s\nwant\n%s", got, want)
			}
		})
	}
}
