//go:build unix

package logdir

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func jsonOf(logger string) string {
	const format = `{"time":"2026-01-01T00:00:00.000000000Z","level":"info","logger":%q,"msg":"m",` +
		`"app":"etl","worker":"w1","run":"r","seq":1}` + "\n"
	return fmt.Sprintf(format, logger)
}

func textOf(logger string) string {
	return string(record.AppendText(nil, []byte(jsonOf(logger)), record.TextOptions{Zone: time.FixedZone("", 3600)}))
}

// An ownerCase is a directory whose files are all 40 days old.
type ownerCase struct {
	handlers map[string]int // max_age in days, by path
	former   string
	written  map[string]string // files in the journal
	found    map[string]string // files of others, or ours from before a lost journal
	kept     []string
	warned   []string
}

var ownerCases = map[string]ownerCase{
	"a saved copy": {
		handlers: map[string]int{"{app}/a.jsonl": 30},
		written:  map[string]string{"etl/a.jsonl": jsonOf("x")},
		found:    map[string]string{"copy/a.jsonl": jsonOf("x"), "copy/a.jsonl.000001": jsonOf("y")},
		kept:     []string{"copy", "copy/a.jsonl", "copy/a.jsonl.000001"},
		warned:   []string{"copy/a.jsonl"},
	},
	"a copy of text, which does not show the app": {
		handlers: map[string]int{"{app}.log": 30},
		written:  map[string]string{"etl.log": textOf("x")},
		found:    map[string]string{"copy.log.000001": textOf("x")},
		kept:     []string{"copy.log.000001"},
		warned:   []string{"copy.log"},
	},
	"another program's monthly files": {
		handlers: map[string]int{"{worker}.log": 30},
		written:  map[string]string{"w1.log": "a layout of the user's\n"},
		found:    map[string]string{"billing.log": "invoice\n", "billing.log.202610": "invoice\n"},
		kept:     []string{"billing.log", "billing.log.202610"},
		warned:   []string{"billing.log"},
	},
	"another program has taken our name": {
		handlers: map[string]int{"{worker}.log": 30},
		written:  map[string]string{"w1.log": textOf("x")},
		found:    map[string]string{"w1.log": "invoice\n"},
		kept:     []string{"w1.log"},
		warned:   []string{"w1.log"},
	},
	"ours, after a lost journal": {
		handlers: map[string]int{"{logger}.jsonl": 30, "{worker}/{logger}.log": 30},
		found: map[string]string{
			"a.jsonl": jsonOf("a"), "b.jsonl.000004.gz": string(testutil.Gzip(jsonOf("b"))),
			"%other.jsonl": jsonOf("c"), "d%also1.jsonl": jsonOf("d"), "e.jsonl": "", "e.jsonl.000001": jsonOf("e"),
			"w1/a.log": textOf("a"), "w1/%41%20b.log": textOf("A b"), "w1/%root.log.2026-01-01_0000001": textOf(""),
		},
	},
	"a logger whose file matches another handler": {
		handlers: map[string]int{"{logger}.jsonl": 0, "{logger}.error.jsonl": 30, "{logger}.log": 0, "{logger}.error.log": 30},
		written: map[string]string{
			"uvicorn.error.jsonl": jsonOf("uvicorn.error"), "db.error.jsonl": jsonOf("db"),
			"uvicorn.error.log": textOf("uvicorn.error"), "db.error.log": textOf("db"),
		},
		kept: []string{"uvicorn.error.jsonl", "uvicorn.error.log"},
	},
	"a former handler's": {
		handlers: map[string]int{"{worker}.jsonl": 30},
		former:   "{worker}.audit.jsonl",
		written:  map[string]string{"w1.jsonl": jsonOf("x"), "w1.audit.jsonl": jsonOf("x")},
		kept:     []string{"w1.audit.jsonl"},
		warned:   []string{"w1.audit.jsonl"},
	},
	"perhaps a former handler's": {
		handlers: map[string]int{"{app}.log": 30},
		former:   "{app}.audit.log",
		written:  map[string]string{"etl.log": textOf("x"), "etl.audit.log": textOf("x")},
		kept:     []string{"etl.audit.log"},
		warned:   []string{"etl.audit.log"},
	},
	"the first record outranks a former pattern": {
		handlers: map[string]int{"{logger}.jsonl": 30},
		former:   "etl-{logger}.jsonl",
		written:  map[string]string{"etl-two.jsonl": jsonOf("etl-two")},
	},
	"one of two handlers would keep it": {
		handlers: map[string]int{"{app}.log": 50, "{app}.error.log": 30},
		written:  map[string]string{"etl.error.log": textOf("x")},
		kept:     []string{"etl.error.log"},
		warned:   []string{"etl.error.log"},
	},
	"both handlers would delete it": {
		handlers: map[string]int{"{app}.log": 10, "{app}.error.log": 30},
		written:  map[string]string{"etl.error.log": textOf("x")},
	},
	"another program's file that is not old enough": {
		handlers: map[string]int{"{worker}.log": 50},
		found:    map[string]string{"billing.log.202610": "invoice\n"},
		kept:     []string{"billing.log.202610"},
	},
}

func TestRetentionDeletesOnlyTheHandlersFiles(t *testing.T) {
	for name, c := range ownerCases {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t, Options{Sync: SyncNever})
			s.now = time.Now()
			if c.former != "" {
				s.must(s.SaveHandlers([]layout.FileHandler{{Path: c.former}}))
			}
			for name, text := range c.written {
				s.add(name, FileOptions{}, text)
			}
			s.must(s.Close())
			for name, text := range c.found {
				s.must(os.MkdirAll(filepath.Dir(s.absPath(name)), 0o700))
				s.putFile(name, text, 0)
			}
			s.now = s.now.Add(40 * 24 * time.Hour)
			s.runJob(c.handlers)
			s.runJob(c.handlers)
			s.expectNames(c.kept...)
			var warned []string
			for _, e := range s.events {
				if e.Kind == RetentionSkipped {
					warned = append(warned, testutil.Value(filepath.Rel(s.dirPath, e.Path)))
				}
			}
			if !slices.Equal(warned, c.warned) {
				t.Errorf("got warnings about %q, want %q", warned, c.warned)
			}
			s.expectAdviceMatchesCatalog()
		})
	}
}

// expectAdviceMatchesCatalog checks that a skipped log has left the catalog if the warning says to delete it, and only then.
func (s *fixture) expectAdviceMatchesCatalog() {
	s.t.Helper()
	s.open()
	for _, e := range s.events {
		if e.Kind != RetentionSkipped {
			continue
		}
		name := testutil.Value(filepath.Rel(s.dirPath, e.Path))
		inCatalog := len(s.history.Base.CatalogEntries(name)) > 0
		if inCatalog == strings.Contains(e.Detail, "delete it") {
			s.t.Errorf("%s: got the advice %q, and in the catalog: %v", name, e.Detail, inCatalog)
		}
	}
}

// runJob opens the directory with some templates, sweeps twice and closes it.
func (s *fixture) runJob(maxDays map[string]int) {
	s.t.Helper()
	s.open()
	var handlers []layout.FileHandler
	for _, path := range slices.Sorted(maps.Keys(maxDays)) {
		o := FileOptions{MaxAge: time.Duration(maxDays[path]) * 24 * time.Hour}
		s.AddTemplate(LogTemplate{Path: path, Options: o, MayOwn: func(string) bool { return true }})
		handlers = append(handlers, layout.FileHandler{Path: path})
	}
	s.must(errors.Join(s.SaveHandlers(handlers), s.MaintainAll(), s.MaintainAll(), s.Close()))
}

func TestFullDiskDeletesOnlyTheHandlersFiles(t *testing.T) {
	handlers := map[string]FileOptions{"{logger}.jsonl": {}, "{logger}.error.jsonl": {MaxTotalSize: 1}}
	s := newFixture(t, Options{Sync: SyncNever, Retention: handlers})
	for range 2 {
		s.add("uvicorn.error.jsonl", FileOptions{RotateSize: 1}, jsonOf("uvicorn.error"))
		s.add("db.error.jsonl", FileOptions{RotateSize: 1}, jsonOf("db"))
	}
	s.must(s.Close())
	s.open()
	s.reclaimSpace()
	s.expectNames("db.error.jsonl", "uvicorn.error.jsonl", "uvicorn.error.jsonl.000001")
}
