//go:build unix

package remote

import (
	"crypto/rand"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestQueryTransfersOnlyItsFields(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const records = 2000
	dir := t.TempDir()
	ask(t, "run", "--dir", dir, "--", "true").expect(t, 0) // its end record has a duration_ms too
	var log strings.Builder
	for i := range records {
		fields := fmt.Sprintf(`"duration_ms":%d,"http":{"status":%d},"app"`, i%7, 200+i%2)
		if i == 5 {
			fields = `"damaged":01,` + fields
		}
		log.WriteString(strings.Replace(line(i+1, rand.Text()+rand.Text()), `"app"`, fields, 1))
	}
	testutil.AppendFile(t, dir+"/app.jsonl", log.String())
	proxy := startCutter(t, servePage(t, dir))
	for command, wantsMessages := range map[string]bool{
		"query count": false,
		"query sum(duration_ms)/count() last(seq) --by http.status,logbraid_job": false,
		"query count --by htp.status":                                            false,
		"query count_if(AB)":                                                     true,
		"query sum(x) --compute x=duration_ms*2":                                 true,
		"query count --filter seq=9 --related http.status":                       true,
	} {
		want := ask(t, withDirs(strings.Fields(command), dir)...)
		got := ask(t, withDirs(strings.Fields(command), proxy.url)...)
		got.stderr = strings.ReplaceAll(got.stderr, proxy.url+": ", "")
		wantCode := 3                               // for the damaged line
		if strings.Contains(command, "--related") { // that line has another status
			wantCode = 0
		}
		if got != want || got.code != wantCode {
			t.Errorf("%s: got %+v, want %+v", command, got, want)
		}
		const compressedMessage = 32 // bytes, at least
		sizes, _ := proxy.reset(-1, math.MaxInt)
		if hasMessages := slices.Max(sizes) > records*compressedMessage; hasMessages != wantsMessages {
			t.Errorf("%s: the answers have %v bytes; want the messages among them: %v", command, sizes, wantsMessages)
		}
	}
}

func TestMaxByOverADirectoryAndAURL(t *testing.T) {
	t.Parallel()
	logOf := func(run string, trials ...string) string {
		var log strings.Builder
		for i, fields := range trials {
			const format = `{"time":"2026-03-10T10:00:00.000000000Z","level":"info","logger":"","msg":"done",%s,` +
				`"app":"tune","worker":"w1","run":%q,"seq":%d}` + "\n"
			fmt.Fprintf(&log, format, fields, run, i+1)
		}
		return writeLog(t, log.String())
	}
	here := logOf("HERE000000", `"strategy":"grid","trial":1,"score":0.9`, `"strategy":"random","trial":2,"score":0.1`)
	there := logOf("THERE00000", `"strategy":"grid","trial":3,"score":0.5`, `"strategy":"random","trial":4,"score":0.7`)
	got := ask(t, withDirs(strings.Fields("query max_by(trial,score) min_by(trial,score) --by strategy --csv"), here, servePage(t, there))...)
	if got.code != 0 || !strings.HasSuffix(got.stdout, "\ngrid,1,3\nrandom,4,2\n") {
		t.Errorf("got %+v, want the best trials 1 and 4, and the worst 3 and 2", got)
	}
}
