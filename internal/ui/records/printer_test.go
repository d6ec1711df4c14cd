package records

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"
)

// On a terminal every worker has its colour, always the same.
func TestWorkerColors(t *testing.T) {
	var shown bytes.Buffer
	o := NewPrinter(&shown, os.Stderr, false, true)
	o.color = true
	for i := range 4 {
		worker := fmt.Sprint("w", i%2)
		line := fmt.Sprintf(`{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"etl","msg":"m%d","app":"etl","worker":"%s","run":"r","seq":1}`, i, worker)
		if err := o.record([]byte(line)); err != nil {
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
