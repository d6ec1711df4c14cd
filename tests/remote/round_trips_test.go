//go:build unix

package remote

import (
	"math"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func atHour(hour, record string) string { return strings.Replace(record, "T10", "T"+hour, 1) }

// longRecords returns the first n records of a run, of 10 kB each.
func longRecords(run string, n int) string {
	var records strings.Builder
	for i := range n {
		records.WriteString(strings.Replace(line(i+1, strings.Repeat("x", 10_000)), `"r"`, `"`+run+`"`, 1))
	}
	return records.String()
}

// The run's second record is in the other part, and is the oldest. Only the knowledge of all seqs keeps the run in order.
func TestMergeAsksAgainOnlyForALargeAnswer(t *testing.T) {
	t.Parallel()
	for padding, extraCalls := range map[int]int{1: 0, 150: 1} {
		others := longRecords("other", padding)
		first, second := atHour("11", line(1, "first")), atHour("09", line(2, "second"))
		proxy := startCutter(t, servePage(t, writeLog(t, others+first)))
		ask(t, "logs", "--json", proxy.url).expect(t, 0)
		alone, _ := proxy.reset(-1, math.MaxInt)
		got := ask(t, "logs", "--json", proxy.url, servePage(t, writeLog(t, second)))
		if difference := firstDifference(got.stdout, others+first+second); difference != "" {
			t.Errorf("after %d other records: %.300s", padding, difference)
		}
		if merged, _ := proxy.reset(-1, math.MaxInt); len(merged) != len(alone)+extraCalls {
			t.Errorf("after %d other records: got %d calls, want %d", padding, len(merged), len(alone)+extraCalls)
		}
	}
}

// serveGrowing returns the URL of a log that grows before the second call for its records.
func serveGrowing(t *testing.T, log, added string) string {
	dir := writeLog(t, log)
	wholeAnswers := startCutter(t, servePage(t, dir))
	forward := httputil.NewSingleHostReverseProxy(testutil.Value(url.Parse(wholeAnswers.url)))
	forward.Transport = &http.Transport{DisableKeepAlives: true}
	var calls atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/records") && calls.Add(1) == 2 {
			testutil.AppendFile(t, dir+"/app.jsonl", added)
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	return proxy.URL
}

// One part grows by a whole tail between the merge's two calls. The run's first record may drop out, but must not follow the second.
func TestMergedTailOrdersRunThatLeavesIt(t *testing.T) {
	t.Parallel()
	first, second := atHour("11", line(1, "first")), atHour("09", line(2, "second"))
	growing := serveGrowing(t, longRecords("early", 150)+first, longRecords("late", 200))
	got := ask(t, "logs", "--json", "--tail", "200", growing, servePage(t, writeLog(t, second)))
	got.expect(t, 0)
	if !strings.HasSuffix(got.stdout, second) {
		t.Errorf("got the second record at byte %d and the first at %d, want the second at the end",
			strings.Index(got.stdout, second), strings.Index(got.stdout, first))
	}
}

// A run moves between the merge's two calls, and its earlier record is behind a newer one of another run.
func TestMergedTailOrdersRunThatEntersIt(t *testing.T) {
	t.Parallel()
	other := strings.Replace(atHour("13", line(2, "newer")), `"r"`, `"other"`, 1)
	second, third := atHour("11", line(2, "second")), atHour("12", line(3, "third"))
	from := serveGrowing(t, longRecords("a", 1), other+second)
	to := serveGrowing(t, longRecords("b", 1), third)
	got := ask(t, "logs", "--json", "--tail", "3", from, to)
	got.expect(t, 0)
	if want := other + second + third; got.stdout != want {
		t.Errorf("got\n%.600s\nwant\n%s", got.stdout, want)
	}
}
