//go:build unix

package changes

import (
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/tests/lib/checker"
)

// This file has the handlers of the random changes, and the model of their files.

// handlerHistory has a period for each start of the first collector or the master, and of the second collector.
type handlerHistory struct{ first, second []checker.Period }

// drawHandlers replaces the handlers.
func (w *world) drawHandlers() {
	rotation := "keep=100000&rotate=" + pick(w, "100KiB", "1MiB") + "&compress=" + pick(w, "none", "gzip", "zstd")
	w.handlers, w.outputs = checker.DrawOutputs(w.random, "DIR", rotation)
	if w.random.IntN(4) == 0 {
		w.outputs = w.outputs[:1]
		w.handlers = []string{w.outputs[0].URL("DIR")}
	}
	for _, more := range []checker.Output{{Name: "{worker}/{logger}.jsonl"}, {Name: "problems.jsonl", Filter: "level=warn"}} {
		if w.random.IntN(2) == 0 {
			w.outputs = append(w.outputs, more)
			w.handlers = append(w.handlers, more.URL("DIR"))
		}
	}
	w.t.Logf("handlers: %s", w.handlers)
}

// beginPeriod returns the handlers for a start. One more JSON file shows which records belong to that start. A lone app.jsonl
// stays alone, because the ledgers check it, and recovery must also work without a second copy.
func (w *world) beginPeriod() (handlers []string) {
	periods := &w.history.first
	if w.dir == w.secondDir {
		periods = &w.history.second
	}
	if len(w.handlers) == 1 {
		*periods = append(*periods, checker.Period{})
		return w.handlers
	}
	witness := fmt.Sprintf("start%d.jsonl", len(*periods)+1)
	*periods = append(*periods, checker.Period{Witness: witness, Outputs: w.outputs})
	handlers = append(slices.Clone(w.handlers), "json://DIR/"+witness)
	if w.dir != w.secondDir {
		handlers = append(handlers, neighbourHandlers(len(*periods))...)
	}
	return handlers
}

// loseJournal notes that the first log's journal is lost. If its writer was killed, the last commit may be in only some files.
func (w *world) loseJournal() {
	if w.killed {
		w.history.first[len(w.history.first)-1] = checker.Period{}
	}
}

// checkOutputs compares every file with the model.
func (w *world) checkOutputs() {
	w.t.Helper()
	for dir, periods := range map[string][]checker.Period{w.dir: w.history.first, w.secondDir: w.history.second} {
		lines, err := checker.CheckOutputs(dir, periods...)
		if err != nil {
			w.t.Errorf("%s differs from the model: %v", dir, err)
		}
		w.t.Logf("compared %d lines of %d starts with the model", lines, len(periods))
	}
}
