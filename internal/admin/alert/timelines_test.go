package alert

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A timedRecord has a time, and the time at which it is read. Both count from the beginning of its timeline.
type timedRecord struct{ at, arrives time.Duration }

type timedMessage struct {
	at   time.Duration
	text string
}

func parseDays(s string) time.Duration {
	if days, rest, ok := strings.Cut(s, "d"); ok {
		return time.Duration(testutil.Value(strconv.Atoi(days)))*day + parseDays(rest)
	}
	return testutil.Value(time.ParseDuration(cmp.Or(s, "0")))
}

var spanPattern = regexp.MustCompile(`^([^:*@]+)(?::([^:]+):(~?)([^*@]+))?((?:\*\d+/[^*@]+)*)(?:@(.+))?$`)

// recordsOf returns the records of a span. The head of testdata/timelines.txt explains the syntax.
func recordsOf(span string, random *rand.Rand) (records []timedRecord) {
	m := spanPattern.FindStringSubmatch(span)
	starts := []time.Duration{parseDays(m[1])}
	length := parseDays(cmp.Or(m[2], m[1])) - starts[0]
	isRandom, step, late := m[3] == "~", parseDays(cmp.Or(m[4], "1s")), parseDays(m[6])
	for _, repeat := range strings.Split(m[5], "*")[1:] {
		times, period, _ := strings.Cut(repeat, "/")
		for _, start := range slices.Clone(starts) {
			for i := 1; i < testutil.Value(strconv.Atoi(times)); i++ {
				starts = append(starts, start+time.Duration(i)*parseDays(period))
			}
		}
	}
	for _, start := range starts {
		for at := start; at < start+max(length, 1); {
			records = append(records, timedRecord{at, max(at, late)})
			if isRandom {
				at += time.Duration(random.ExpFloat64() * float64(step))
			} else {
				at += step
			}
		}
	}
	return records
}

// playTimeline passes the records straight to groupRecord, and takes the place of tick once a minute. It restarts each day.
func playTimeline(t *testing.T, level string, records []timedRecord) (messages []timedMessage) {
	l := newFakeCollector(t)
	zero := time.Now().UTC()
	send := func(_ context.Context, m Message) error {
		messages = append(messages, timedMessage{time.Since(zero), m.Text})
		return nil
	}
	a := newAlerter(l.config(), send)
	a.watcher.findCommitted()
	end := records[len(records)-1].arrives + time.Hour
	for now := time.Minute; now <= end; now += time.Minute {
		time.Sleep(time.Minute)
		for ; len(records) > 0 && records[0].arrives < now; records = records[1:] {
			a.watcher.groupRecord(fmt.Appendf(nil, `{"time":%q,"level":%q,"logger":"db","msg":"failed","app":"shop","worker":"w","run":"R","seq":1}`,
				zero.Add(records[0].at).Format(jsonline.TimeLayout), level))
		}
		a.watcher.heardUntil = time.Now()
		testutil.Must(t, a.sendDue(a.allAlerts(), sendTimeout))
		if now%day == 0 {
			a.flush()
			a = newAlerter(l.config(), send)
			a.watcher.findCommitted()
		}
	}
	a.watcher.closeLog()
	return messages
}

var (
	allClear    = regexp.MustCompile(`^shop: surge (over|goes on)`)
	presentRate = regexp.MustCompile(`^shop: [^:]*\d an hour`)
)

func holds(check string, messages []timedMessage) bool {
	kind, value, _ := strings.Cut(check, "=")
	if kind != "page" {
		messages = slices.DeleteFunc(slices.Clone(messages), func(m timedMessage) bool { return strings.HasPrefix(m.text, "shop: still failing") })
	}
	if kind == "most" {
		return len(messages) <= testutil.Value(strconv.Atoi(value))
	}
	from, length, _ := strings.Cut(value, "+")
	pages, ends, endsWithoutRate := 0, 0, 0
	for _, m := range messages {
		switch since := m.at - parseDays(from); {
		case since <= 0 || since > parseDays(length):
		case !allClear.MatchString(m.text):
			pages++
		case presentRate.MatchString(m.text):
			ends++
		default:
			endsWithoutRate++
		}
	}
	return map[string]bool{"page": pages > 0, "quiet": pages == 0, "over": ends > 0, "lasts": endsWithoutRate == 0}[kind]
}

func TestTimelines(t *testing.T) {
	for row := range strings.Lines(testutil.ReadFile(t, "testdata/timelines.txt")) {
		if row[0] == '#' || row[0] == '\n' {
			continue
		}
		columns := strings.Split(row, "|")
		name := strings.TrimSpace(columns[0])
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(uint64(crc32.ChecksumIEEE([]byte(name))), 0)) // the budgets are for typical draws
			var records []timedRecord
			for span := range strings.FieldsSeq(columns[2]) {
				records = append(records, recordsOf(span, random)...)
			}
			if len(records) > 100_000 {
				long.Costly(t)
			}
			slices.SortStableFunc(records, func(a, b timedRecord) int { return cmp.Compare(a.arrives, b.arrives) })
			synctest.Test(t, func(t *testing.T) {
				messages := playTimeline(t, strings.TrimSpace(columns[1]), records)
				for check := range strings.FieldsSeq(columns[3]) {
					if !holds(check, messages) {
						t.Errorf("want %s, got %v", check, messages)
					}
				}
			})
		})
	}
}
