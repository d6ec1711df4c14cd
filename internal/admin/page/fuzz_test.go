package page

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/admin/alert"
	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/parse"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// FuzzWholePath takes a program's output through everything that interprets it. Random bytes rarely form a log line, so a
// seed other than 0 adds lines that are composed from the pieces of real ones.
func FuzzWholePath(f *testing.F) {
	for _, text := range []string{"level=ERROR code=5\n", "epoch=1 loss=0.5\n", "PASS=3 FAIL=1 ERROR=0\n", `{"level":"error","msg":""}`} {
		f.Add([]byte(text), uint64(0))
	}
	for seed := range uint64(20) {
		f.Add([]byte(compose(f, seed)), seed)
	}
	f.Fuzz(func(t *testing.T, output []byte, seed uint64) {
		if seed != 0 {
			output = append([]byte(compose(t, seed)), output...)
		}
		checkWholePath(t, output)
	})
}

func TestGeneratedLinesPassThroughPipeline(t *testing.T) {
	for seed := range long.Or[uint64](400, 100_000) {
		output := compose(t, seed)
		checkWholePath(t, []byte(output))
		if t.Failed() {
			t.Fatalf("seed %d: %q", seed, output)
		}
	}
}

func TestKeyValueLineWithoutMessageIsShown(t *testing.T) {
	for output, pairs := range map[string]string{
		"level=ERROR code=5": "code=5", "PASS=3 FAIL=1 ERROR=0": "FAIL=1", "epoch=1 loss=0.5": "loss=0.5", "level=WARN err=timeout": "timeout",
	} {
		set, line := groups.NewSet(record.Warn), storedLines([]byte(output))[0]
		g := set.Add(line)
		message, _ := alert.Format{}.Message(set.ByKind())
		onPage := newDisplayRecord(line, maxListedTextLen, nil)
		for where, shown := range map[string]string{"errors": g.Description(), "the alert": message.Text, "the page": onPage.Text + onPage.Fields} {
			if !strings.Contains(shown, pairs) {
				t.Errorf("%s: %s has %q", output, where, shown)
			}
		}
	}
}

// storedLines returns the lines of the log for a command's standard error, for the same bytes as one message, and as a file.
func storedLines(output []byte) (lines [][]byte) {
	tail := wire.AppendTrailer(nil, record.Identity{App: "app", Worker: "w1", Run: "RUN0000001"})
	add := func(body []byte) {
		line := wire.AppendSeqEnd(append(bytes.Clone(body), tail...), uint64(len(lines)+1))
		lines = append(lines, line[:len(line)-1])
	}
	emit := func(l *encode.Line) {
		add(l.Finish(1 << 12))
		l.Free()
	}
	var merger parse.Merger
	stream := merger.AddStream(0, parse.Options{Logger: "stderr", Level: record.Warn, MaxRecord: 1 << 12}, emit)
	stream.Feed(output)
	stream.End()
	stream.FeedLogCall(output)
	stream.FeedRecord(output)
	stream.End()
	l := encode.GetLine()
	parse.StartRecord(l, output, parse.Defaults{Time: time.Now(), Level: record.Warn})
	emit(l)
	file := parse.NewFileParser(time.Now, func(line []byte) {
		if _, own := jsonline.ScanTrailer(line); !own {
			add(line[:len(line)-1])
		}
	})
	file.Feed(output)
	file.End()
	return lines
}

func checkWholePath(t *testing.T, output []byte) {
	matcher := func(spec filter.Spec) *filter.Matcher {
		f, err := spec.Parse(time.Now())
		if err != nil {
			t.Fatalf("%+v: %v", spec, err)
		}
		return filter.NewMatcher(f)
	}
	some := filter.Spec{Filters: []string{`(code>=5 or msg~"a.b" or time>2026-01-01 or not level>=error) and not timeout`}}
	passes, fails := matcher(some), matcher(filter.Spec{Filters: []string{"not (" + some.Filters[0] + ")"}})
	set := groups.NewSet(record.Warn)
	for _, line := range storedLines(output) {
		r, err := record.Parse(line)
		if err != nil || !json.Valid(line) {
			t.Fatalf("stored as %q: %v", line, err)
		}
		text := string(record.AppendText(nil, line, record.TextOptions{}))
		if strings.IndexAny(text, "\n\r\x1b") != len(text)-1 || strings.HasPrefix(text, "(not a record)") {
			t.Errorf("%s\nas text: %q", line, text)
		}
		if set.Add(line) == nil && r.Level >= record.Warn && r.Logger != wire.OwnLogger {
			t.Errorf("%s\nis in no group", line)
		}
		onPage := newDisplayRecord(line, maxListedTextLen, []string{"code"})
		if shown := onPage.Text + onPage.Fields; strings.ContainsAny(shown, "\n\r\x1b") || onPage.Seq != r.Seq {
			t.Errorf("%s\non the page: %+v", line, onPage)
		}
		if passes.Match(line) == fails.Match(line) {
			t.Errorf("%s\nis treated alike by a filter and its negation", line)
		}
	}
	list, _ := set.Snapshot()
	for _, g := range list {
		if what := g.Description(); strings.ContainsAny(what, "\n\r\x1b") {
			t.Errorf("a group reads %q", what)
		}
	}
	var each [][]*groups.Group
	for _, g := range set.All() {
		each = append(each, []*groups.Group{g})
	}
	message, included := alert.Format{}.Message(each)
	text := message.Text
	if len(list) > 0 && len(included) == 0 || strings.ContainsAny(text, "\r\x1b") || strings.Count(text, "\n") > len(included)+1 {
		t.Errorf("the alert for %d of %d groups reads %q", len(included), len(list), text)
	}
}

// pieces holds what the parser's samples lack. Its rows are prefixes, stamps, levels, pairs, JSON and punctuation.
var pieces = [][]string{
	{"", "", "", "web-1  | ", "[pod/api/app] ", "2026-03-10T10:00:00.123456789Z ", "2026-03-10T10:00:00.1Z stderr F ", "2026-03-10T10:00:00Z stdout P ",
		"Mar 10 10:00:00 host shop[812]: ", "[rank0]:", "0: ", "\x1b[31m", "\ufeff", "\t", "\r"},
	{"2026-03-10 10:00:00,123", "2026/03/10 10:00:00", "10:00:00", "[10/Mar/2026:10:00:00 +0000]", "9999-12-31T23:59:60-23:59", "time=2026-03-10T10:00:00Z", "ts=0"},
	{"ERROR", "WARN", "[error]", "E0310", "level=ERROR", "level=warn", "| ERROR    |", "ERRO[0001]", "CRITICAL:root:", "panic:", "FATAL", "INFO", "W"},
	{"code=5", "loss=0.5", "ERROR=0", `msg=""`, `msg="a b"`, "msg=", "err=", `error="x\ny"`, "logger=etl", "stack=x", "a=", "=b", `k="`, "status=503", "prefix=p"},
	{"{}", `{"level":"error"}`, `{"msg":"","level":50,"err":{}}`, `{"log":"level=ERROR a=1\n","stream":"stderr","time":"2026-03-10T10:00:00Z"}`,
		`{"MESSAGE":null,"PRIORITY":"3","__REALTIME_TIMESTAMP":"1"}`, `{"logger":"logbraid","level":"error","msg":"worker failed","contexts":[{}]}`, `{"a":`, "[]"},
	{"", " ", ":", "-", "|", "[", "]", "(", `"`, "\t", " 12%|#  | 1/8", "\x1b[A", "\xff", "…"},
}

var (
	word        = regexp.MustCompile(`[\w.]+\s*|\W`)
	sampleLines = sync.OnceValue(func() (lines []string) {
		names, _ := filepath.Glob("../../codec/parse/testdata/traces/*.txt")
		for _, name := range append(names, "../../codec/parse/testdata/levels.txt") {
			text, _ := os.ReadFile(name)
			text = regexp.MustCompile(`(?m)^[a-z-]+\t`).ReplaceAll(text, nil) // the expected level
			lines = append(lines, strings.Split(string(text), "\n")...)
		}
		return lines
	})
)

// compose returns a few lines. Each is made of pieces, or is part of a run of sample lines, some of them spliced.
func compose(t testing.TB, seed uint64) string {
	random, samples := rand.New(rand.NewPCG(seed, 0)), sampleLines()
	if len(samples) < 1000 {
		t.Fatalf("found only %d sample lines", len(samples))
	}
	pick := func(from []string) string { return from[random.IntN(len(from))] }
	var b strings.Builder
	for range 1 + random.IntN(4) {
		prefix := pick(pieces[0])
		if random.IntN(2) == 0 {
			var line []string
			for _, row := range pieces[1:] {
				for random.IntN(3) == 0 {
					line = append(line, pick(row))
				}
			}
			b.WriteString(prefix + strings.Join(line, pick([]string{" ", " ", " ", "", "\t", ": "})) + "\n")
			continue
		}
		from := random.IntN(len(samples))
		for _, line := range samples[from:min(from+1+random.IntN(8), len(samples))] {
			if words := word.FindAllString(line, -1); random.IntN(3) == 0 {
				cut := random.IntN(len(words) + 1)
				rest := words[cut+random.IntN(len(words)-cut+1):]
				line = strings.Join(words[:cut], "") + pick(pieces[random.IntN(len(pieces))]) + strings.Join(rest, "")
			}
			b.WriteString(prefix + line + "\n")
		}
	}
	return b.String()
}
