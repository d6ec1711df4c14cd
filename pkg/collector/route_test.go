package collector

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// recordingHandler is a handler that stores the lines it receives.
type recordingHandler struct {
	asyncHandler // for the rest of the interface
	got          bytes.Buffer
	lines        int
	calls        int
}

func (k *recordingHandler) add(_ *commitGroup, lines []byte, n int, _ *runState) error {
	if c := bytes.Count(lines, newline); c != n || c == 0 {
		return fmt.Errorf("%d lines, said to be %d", c, n)
	}
	k.got.Write(lines)
	k.lines += n
	k.calls++
	return nil
}

// With any filters, each handler gets exactly the matching lines, in order. The reference evaluates each filter for each
// line.
func TestRoutingMatchesNaiveImplementation(t *testing.T) {
	loggers := []string{"", "etl", "etl.load", "trades.fx", "trades", "noise", "ünï\"code"}
	filters := []record.Filter{
		{},
		{Level: record.Warn},
		{Level: record.Trace, Loggers: []string{"trades.*"}},
		{Loggers: []string{"etl", "!etl.load"}},
		{Level: record.Info, Loggers: []string{"!noise"}, Apps: []string{"app"}},
		{Workers: []string{"nobody"}},
		{Level: record.Panic, Loggers: []string{"none"}},
		{Apps: []string{"a*"}},
	}
	id := record.Identity{App: "app", Worker: "w1", Run: "r"}
	for seed := range uint64(200) {
		rnd := rand.New(rand.NewPCG(seed, 1))
		router := &router{loggerCache: map[string]handlerSet{}}
		handlers := make([]*recordingHandler, len(filters))
		for i, f := range filters {
			handlers[i] = &recordingHandler{}
			router.add("", f, nil, handlers[i])
		}
		from := &runState{id: id, handlers: router.handlersFor(id.App, id.Worker)}
		want := make([]bytes.Buffer, len(filters))
		seq := uint64(0)
		for range 1 + rnd.IntN(3) {
			var p []byte
			n := rnd.IntN(30)
			for range n {
				seq++
				level, logger := record.Level(1+rnd.IntN(7)), loggers[rnd.IntN(len(loggers))]
				if rnd.IntN(3) > 0 {
					level, logger = record.Info, "etl"
				}
				line := makeLine(id, seq, level, logger, strings.Repeat("m", rnd.IntN(50)))
				p = append(p, line...)
				for i, f := range filters {
					if level >= f.Level && f.MatchLogger(logger) && f.MatchIdentity(id.App, id.Worker) {
						want[i].Write(line)
					}
				}
			}
			if n == 0 {
				continue
			}
			testutil.Must(t, router.route(&commitGroup{}, p, n, from))
		}
		for i, s := range handlers {
			if !bytes.Equal(s.got.Bytes(), want[i].Bytes()) {
				t.Fatalf("seed %d, %+v:\n got %s\nwant %s", seed, filters[i], s.got.Bytes(), want[i].Bytes())
			}
		}
		if s := handlers[0]; s.calls > 3 {
			t.Fatalf("what is taken whole came in %d pieces, want at most 3", s.calls)
		}
	}
}

// Workers choose the logger names, so the router's cache of them is bounded.
func TestRouterLoggerCacheIsBounded(t *testing.T) {
	r := &router{loggerCache: map[string]handlerSet{}}
	r.add("", record.Filter{Loggers: []string{"a.*"}}, nil, &recordingHandler{})
	for i := range 3 * maxCachedLoggers {
		r.handlersForLogger([]byte(fmt.Sprint("b.", i)))
	}
	r.handlersForLogger([]byte(strings.Repeat("c", 1<<20)))
	if len(r.loggerCache) > maxCachedLoggers {
		t.Errorf("got %d names, want at most %v in the cache", len(r.loggerCache), maxCachedLoggers)
	}
	for name := range r.loggerCache {
		if len(name) > maxCachedLoggerLen {
			t.Errorf("cached a name of %d bytes, want at most %v", len(name), maxCachedLoggerLen)
		}
	}
	if r.handlersForLogger([]byte("a.x")) == 0 || r.handlersForLogger([]byte("b.1")) != 0 {
		t.Errorf("got handlers %v for a.x and %v for b.1, want some and 0",
			r.handlersForLogger([]byte("a.x")), r.handlersForLogger([]byte("b.1")))
	}
}

func TestRoutingToFiles(t *testing.T) {
	r := newRig(t, t.TempDir(),
		"json://DIR/all.jsonl", "json://DIR/orders.jsonl?logger=orders", "file://DIR/warn.log?level=warn",
		"json://DIR/by/{logger}.jsonl", "json://DIR/w2.jsonl?worker=w2", "file://DIR/{app}/{worker}.log")
	a, b := newPublisher("shop", "w1"), newPublisher("shop", "w2")
	for i, l := range []string{"orders", "orders.eu", "trades", "orders", "trades"} {
		level := record.Info
		if i%2 == 1 {
			level = record.Error
		}
		a.log(1, level, l, "a")
		b.log(1, level, l, "b")
	}
	r.enqueue(a, 1, 5)
	r.enqueue(b, 1, 5)
	r.commitNext()
	for name, want := range map[string]string{
		"all.jsonl":          a.text(1, 2, 3, 4, 5) + b.text(1, 2, 3, 4, 5),
		"orders.jsonl":       a.text(1, 2, 4) + b.text(1, 2, 4),
		"by/orders.jsonl":    a.text(1, 4) + b.text(1, 4),
		"by/orders.eu.jsonl": a.text(2) + b.text(2),
		"by/trades.jsonl":    a.text(3, 5) + b.text(3, 5),
		"w2.jsonl":           b.text(1, 2, 3, 4, 5),
	} {
		if got := r.read(name); got != want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, want)
		}
	}
	for name, want := range map[string]int{"warn.log": 4, "shop/w1.log": 5, "shop/w2.log": 5} {
		if got := r.read(name); strings.Count(got, "\n") != want || strings.Contains(got, `"seq"`) {
			t.Errorf("%s has:\n%s\nwant %v lines without seq", name, got, want)
		}
	}
	s := r.stats()
	for i, want := range []HandlerStats{{Records: 10, Files: 1}, {Records: 6, Files: 1}, {Records: 4, Files: 1}, {Records: 10, Files: 3}, {Records: 5, Files: 1}, {Records: 10, Files: 2}} {
		if got := s.Handlers[i]; got.Records != want.Records || got.Files != want.Files || got.Bytes == 0 {
			t.Errorf("handler %d: %+v, want %v records, %v files and some bytes", i, got, want.Records, want.Files)
		}
	}
}

// badNames are logger names that would be unsafe in a path.
var badNames = []string{
	"..", "../x", "/etc/passwd", ".", "", "a/../../b", strings.Repeat("n", 300), "nul\x00inside", "log.*", "log.>",
	"Orders", "orders", "-rf", "_other", "%other", "%root", "app%also0", "con", "NUL.txt", "a\nb", "a\\b", "C:x",
	"\xff\xfe", "\u202egnp.exe", ".logbraid", "rejected", "app", "app.jsonl.000001", "x.gz",
}

// No logger name can select a file outside the directory.
func TestLoggerNamesCannotEscapeDirectory(t *testing.T) {
	dir := t.TempDir()
	r := newRig(t, dir+"/logs", "json://DIR/app.jsonl?level=error", "json://DIR/{logger}.jsonl")
	p := newPublisher("etl", "w1")
	for _, name := range badNames {
		p.log(1, record.Info, name, "m")
	}
	r.enqueue(p, 1, uint64(len(badNames)))
	r.commitNext()
	if got := r.acks(); len(got) != 1 || got[0].Kind != wire.AckCommitted {
		t.Fatalf("got answers %+v, want one, committed", got)
	}
	files := filesBelow(t, dir)
	lines := 0
	for name, text := range files {
		if !strings.HasPrefix(name, "logs/") || strings.Count(name, "/") > 1 && !strings.HasPrefix(name, "logs/.logbraid/") {
			t.Errorf("a file at %s, want files only directly in logs/ or under logs/.logbraid/", name)
		}
		if strings.HasSuffix(name, ".jsonl") {
			lines += strings.Count(text, "\n")
		}
	}
	if lines != len(badNames) {
		t.Errorf("got %d lines, want %d", lines, len(badNames))
	}
	// Two handlers never share a file: the logger "app" has one beside the handler's app.jsonl.
	if files["logs/app.jsonl"] != "" || files["logs/app%also1.jsonl"] == "" || files["logs/rejected%also1.jsonl"] == "" {
		t.Errorf("the files: got %v, want records in app%%also1.jsonl and rejected%%also1.jsonl, "+
			"and none in app.jsonl",
			slices.Sorted(maps.Keys(files)))
	}
}

// An unusable path must not block the other files.
func TestUnusablePathDoesNotBlockOtherFiles(t *testing.T) {
	dir := t.TempDir()
	r := newRig(t, dir, "json://DIR/{logger}.jsonl")
	testutil.Must(t, os.MkdirAll(dir+"/taken.jsonl/x", 0o755))
	p := newPublisher("etl", "w1")
	p.log(2, record.Info, "good", "m")
	p.log(2, record.Info, "taken", "m")
	r.enqueue(p, 1, 4)
	r.commitNext()
	if got := r.acks(); len(got) != 1 || got[0].Seq != 4 {
		t.Errorf("got answers %+v, stalled by %q; want one answer, for seq 4", got, r.stats().Stalled)
	}
	if r.read("good.jsonl") != p.text(1, 2) || r.read("%other.jsonl") != p.text(3, 4) || r.stats().Handlers[0].Errors != 1 {
		t.Errorf("got %+v, files: %v; want 1 error, records 1 and 2 in good.jsonl, and 3 and 4 in %%other.jsonl",
			r.stats().Handlers[0], slices.Sorted(maps.Keys(filesBelow(t, dir))))
	}
}

// A worker that invents logger names cannot use up the other workers' files. Its excess records go to one fallback file.
func TestFileCountPerHandlerIsBounded(t *testing.T) {
	dir := t.TempDir()
	r := newRig(t, dir, "json://DIR/{logger}.jsonl")
	r.router.handlers[0].(*fileHandler).fileLimit = 10
	p, other := newPublisher("etl", "w1"), newPublisher("etl", "w2")
	for i := range 15 {
		p.log(1, record.Info, fmt.Sprint("l", i), "m")
	}
	other.log(1, record.Info, "orders", "m")
	r.enqueue(p, 1, uint64(len(p.lines)))
	r.commitNext()
	r.enqueue(other, 1, 1)
	r.commitNext()
	if got := strings.Count(r.read("%other.jsonl"), "\n"); got != 10 || r.read("orders.jsonl") != other.text(1) {
		t.Errorf("got %d records in %%other.jsonl, want 10, and the other run's record in orders.jsonl; files: %v",
			got, slices.Sorted(maps.Keys(filesBelow(t, dir))))
	}
}

// filesBelow returns every file's content by its path below dir.
func filesBelow(t testing.TB, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		rel, _ := filepath.Rel(dir, path)
		files[filepath.ToSlash(rel)] = string(text)
		return err
	})
	testutil.Must(t, err)
	return files
}
