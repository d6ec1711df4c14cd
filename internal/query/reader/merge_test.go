package reader

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMergeByTime(t *testing.T) {
	a, b := newLog(t), newLog(t)
	a.write(1, 4, 5, 7)
	b.write(2, 3, 5, 6)
	log := open(t, a.dir(), b.dir(), a.path)
	wantRead(t, log, Request{}, upTo(1, 7)...)
	wantRead(t, log, Request{Selection: Selection{Last: 4}}, upTo(4, 7)...)
	wantRead(t, log, Request{ReadOptions: ReadOptions{Unordered: true}}, 1, 4, 5, 7, 2, 3, 6)
	wantRead(t, log, Request{Selection: Selection{Last: 1, ContextRecords: 1, Filter: filter.Filter{Expr: filter.Equal("n", "3")}}}, -2, 3, -5)
}

// Runs move between three logs, some records are in two, and the times are random. Record n is of run n%runs.
func TestMergeKeepsRunsInOrder(t *testing.T) {
	const runs = 5
	for seed := range uint64(30) {
		synctest.Test(t, func(t *testing.T) {
			r, logs := rand.New(rand.NewPCG(seed, 2)), []*liveLog{newLog(t), newLog(t), newLog(t)}
			req := Request{Selection: Selection{Filter: filter.Filter{Filter: record.Filter{Level: record.Info}}}}
			var home [runs]int
			var want []int
			write := func(first, last int) {
				for n := first; n <= last; n++ {
					level := record.Debug + record.Level(r.IntN(4))
					if level >= record.Info {
						want = append(want, n)
					}
					text := strings.Replace(line(fmt.Sprint("w", n%runs), n, level, "m"), "2026", fmt.Sprint(2000+r.IntN(50)), 1)
					l := logs[home[n%runs]]
					if testutil.AppendFile(l.t, l.path, text); r.IntN(6) == 0 {
						home[n%runs] = (home[n%runs] + 1 + r.IntN(2)) % len(logs)
						if l = logs[home[n%runs]]; r.IntN(2) == 0 { // its acknowledgement was lost
							testutil.AppendFile(l.t, l.path, text)
						}
					}
				}
			}
			write(1, 100)
			logs[0].follow(req, logs[1].path, logs[2].path)
			got := logs[0].shownAfter(time.Second)
			for n := 101; n < 200; n += 2 * runs { // while following, a run moves at most once between two polls
				write(n, n+runs-1)
				got = append(got, logs[0].shownAfter(time.Second)...)
			}
			byRun := func(a, b int) int { return a%runs - b%runs }
			slices.SortStableFunc(got, byRun)
			if slices.SortStableFunc(want, byRun); !slices.Equal(got, want) {
				t.Fatalf("seed %d:\n%v, want\n%v", seed, got, want)
			}
		})
	}
}

func TestFollowKeepsRunInOrderAcrossLogs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := newLog(t), newLog(t)
		testutil.AppendFile(a.t, a.path, line("w", 1, record.Info, ""))
		a.follow(Request{}, b.path)
		a.want(1)
		testutil.AppendFile(a.t, a.path, line("w", 2, record.Info, "")+strings.Replace(line("v", 9, record.Info, ""), `"seq":9`, `"seq":1`, 1)+line("w", 3, record.Info, ""))
		testutil.AppendFile(b.t, b.path, line("w", 4, record.Info, ""))
		a.want(2, 9, 3, 4)
	})
}
