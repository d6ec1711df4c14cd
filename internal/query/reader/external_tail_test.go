package reader

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/codec/parse"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const (
	pythonInfo  = "2026-12-22 10:00:00,100 - shop - INFO - order accepted\n"
	pythonError = "2026-12-22 10:00:01,100 - shop - ERROR - order failed\n"
	traceback   = "Traceback (most recent call last):\n  File \"shop.py\", line 5, in order\n    pay()\nValueError: no card\n"
	statement   = "[SQL: SELECT prize FROM cart]\n"

	largeFileSize = 260 << 10 // a tail of such a file can start near its end, in any format
)

var seqPattern = regexp.MustCompile(`,"seq":\d+}$`)

func tailRequest(s Selection) Request {
	return Request{Selection: s, ReadOptions: ReadOptions{MayOmitSeq: true}}
}

// readWithoutSeqs returns the records of a request without their seqs, and whether the read has skipped the start of a file.
func readWithoutSeqs(t *testing.T, req Request, paths ...string) (lines []string, skipped bool) {
	t.Helper()
	testutil.Must(t, open(t, paths...).Read(t.Context(), req, func(f Result) error {
		if f.Line != nil {
			lines = append(lines, fmt.Sprint(f.Match, f.AfterGap, seqPattern.ReplaceAllString(string(f.Line), "}")))
			skipped = skipped || f.SeqIsRelative
		}
		return nil
	}))
	return lines, skipped
}

// randomText returns a large text of one format, with some rare events.
func randomText(random *rand.Rand, example string) string {
	rare := []string{"printed\n", pythonError, pythonError + traceback, pythonError + traceback + statement, traceback, "\n"}
	random.Shuffle(len(rare), func(i, j int) { rare[i], rare[j] = rare[j], rare[i] })
	rarity := 10 << random.IntN(9)
	var text strings.Builder
	for text.Len() < largeFileSize {
		if random.IntN(rarity) == 0 {
			text.WriteString(rare[random.IntN(3)])
		}
		text.WriteString(example + "\n")
	}
	return strings.ReplaceAll(text.String(), "\n", []string{"\n", "\n", "\r\n"}[random.IntN(3)])
}

func TestTailOfAnExternalFileEqualsTheEndOfAWholeRead(t *testing.T) {
	long.Costly(t)
	skippedCount := 0
	for i, format := range parse.Formats {
		random := rand.New(rand.NewPCG(long.Seed(), uint64(i)))
		path := filepath.Join(t.TempDir(), "web.log")
		testutil.WriteFile(t, path, randomText(random, format.Example))
		s := Selection{Last: 1 + random.IntN(1<<random.IntN(8)), ContextRecords: max(0, random.IntN(8)-5)}
		if random.IntN(4) == 0 {
			s.Filter.Level = record.Error
		}
		want, _ := readWithoutSeqs(t, Request{Selection: s}, path)
		got, skipped := readWithoutSeqs(t, tailRequest(s), path)
		if !slices.Equal(got, want) {
			t.Errorf("TEST_SEED=%d, %s, %+v: got %q\nwant %q", long.Seed(), format.Name, s, got, want)
		}
		if skipped {
			skippedCount++
		}
	}
	if skippedCount < len(parse.Formats)/5 {
		t.Errorf("only %d of %d reads started near the end", skippedCount, len(parse.Formats))
	}
}

func TestTailOfAnExternalFileReadsMoreWhereItMust(t *testing.T) {
	large := func(line string) string { return strings.Repeat(line, largeFileSize/len(line)) }
	text := large(pythonInfo)
	errorsOnly := Selection{Last: 1, Filter: filter.Filter{Level: record.Error}}
	for _, c := range []struct {
		name, backup, text string
		selection          Selection
		skips              bool
	}{
		{"few records", "", text, Selection{Last: 10}, true},
		{"JSON", "", large(`{"time":"2026-12-22T10:00:06Z","level":"info","msg":"open"}` + "\n"), Selection{Last: 10}, true},
		{"access log", "", large(`10.0.0.7 - - [22/Dec/2026:22:34:05 +0100] "GET / HTTP/1.1" 200 1` + "\n"), Selection{Last: 10}, true},
		{"many records", "", text, Selection{Last: 600}, true},
		{"all records", "", text, Selection{Last: 100_000}, false},
		{"no last newline", "", text + "half a li", Selection{Last: 2}, true},
		{"a long trace", "", text + pythonError + strings.Repeat("\tat shop.Cart.add(Cart.java:31)\n", 700), Selection{Last: 2}, true},
		{"an early match", "", pythonError + text, errorsOnly, false},
		{"a match in a backup", pythonError, text, errorsOnly, false},
		{"just rotated", text, pythonError + pythonInfo, Selection{Last: 1}, false},
		{"across a rotation", text, pythonError, Selection{Last: 3}, false},
		{"a condition on seq", "", text, Selection{Last: 1, Filter: filter.Filter{Expr: filter.Equal("seq", "7")}}, false},
		{"seq as a column", "", text, Selection{Last: 1, Filter: filter.Filter{}.WithOutputFields("seq")}, false},
		{"the only time is early", "", pythonInfo + large("INFO:shop:order accepted\n"), Selection{Last: 1}, false},
		{"a late envelope", "", text + "web-1 | " + pythonInfo, Selection{Last: 2}, false},
	} {
		path := filepath.Join(t.TempDir(), "web.log")
		testutil.WriteFile(t, path, c.text)
		if c.backup != "" {
			testutil.WriteFile(t, path+".1", c.backup)
		}
		want, _ := readWithoutSeqs(t, Request{Selection: c.selection}, path)
		got, skipped := readWithoutSeqs(t, tailRequest(c.selection), path)
		if len(got) == 0 || !slices.Equal(got, want) || skipped != c.skips {
			t.Errorf("%s: got %d records and skipped = %v, want the %d of a whole read and %v", c.name, len(got), skipped, len(want), c.skips)
		}
	}
}

func TestTailOfAnExternalFileNeedsNoBackup(t *testing.T) {
	path := filepath.Join(t.TempDir(), "web.log")
	testutil.WriteFile(t, path+".1.gz", testutil.Gzip(externalLines(1, 2))[:20])
	testutil.WriteFile(t, path, externalLines(3, 4, 5))
	var got []string
	testutil.Must(t, open(t, path).Read(t.Context(), tailRequest(Selection{Last: 1}), numbersInto(&got)))
	if want := []string{"5"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q and no note on the damaged backup", got, want)
	}
}

// The file grows between the search and its note, so a note that reads the end again names a later time.
func TestEmptyRangeReadsAnExternalFileOnce(t *testing.T) {
	f := testutil.Value(filter.Spec{Since: "1h"}.Parse(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)))
	text := func(day int) string { return fmt.Sprintf("2026-12-%dT10:00:00Z INFO order accepted\n", day) }
	for name, encode := range map[string]func(string) string{
		"web.log":    func(s string) string { return s },
		"web.log.gz": func(s string) string { return string(testutil.Gzip(s)) },
	} {
		path := filepath.Join(t.TempDir(), name)
		testutil.WriteFile(t, path, encode(text(20)+text(21)+text(22)))
		log := open(t, path)
		for _, last := range []int{22, 23} {
			testutil.Must(t, log.Read(t.Context(), Request{Selection: Selection{Filter: f}}, func(Result) error { return nil }))
			testutil.AppendFile(t, path, encode(text(last+1)))
			want := fmt.Sprintf("from 2026-12-20T10:00:00Z to 2026-12-%dT10:00:00Z", last)
			if got := log.OutOfRangeNote(t.Context(), f); !strings.HasSuffix(got, want) {
				t.Errorf("%s: got the note %q, want one that ends in %q", name, got, want)
			}
		}
	}
}

// Whether an error takes the text after it depends on the start of the file, which the follower has skipped.
func TestFollowerNearTheEndRecallsTheStart(t *testing.T) {
	for banner, want := range map[string]string{"": "info error+5 info", "hello\n": "info error+4 info info"} {
		synctest.Test(t, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "web.log")
			testutil.WriteFile(t, path, banner+strings.Repeat(pythonInfo, largeFileSize/len(pythonInfo)))
			var got []string
			show := func(f Result) error {
				r := testutil.Value(record.Parse(slices.Clone(f.ExportedLine())))
				if r.Seq != 0 || r.Worker != "web.log" {
					t.Errorf("got %s, want the file as the worker, and no seq", f.ExportedLine())
				}
				got = append(got, r.Level.String())
				if r.Stack != "" {
					got[len(got)-1] += fmt.Sprint("+", strings.Count(r.Stack, "\n")+1)
				}
				return nil
			}
			polls := 0
			err := open(t, path).Follow(t.Context(), tailRequest(Selection{Last: 1}), show, func() error {
				polls++
				switch polls {
				case 1:
					testutil.AppendFile(t, path, pythonError+traceback+statement+pythonInfo)
				case 5:
					return context.Canceled
				}
				return nil
			})
			if !errors.Is(err, context.Canceled) || strings.Join(got, " ") != want {
				t.Errorf("banner %q: got %q and %v, want %q", banner, got, err, want)
			}
		})
	}
}
