//go:build unix

package commands

import (
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A scriptCase is a shell script, with its exit code and a pattern for its stdout and stderr together.
type scriptCase struct {
	script string
	code   int
	want   string
}

// runScriptCases runs the scripts in dir, where the test binary acts as logbraid.
func runScriptCases(t *testing.T, dir string, cases []scriptCase) {
	t.Helper()
	testutil.Must(t, os.Symlink(testutil.Value(os.Executable()), dir+"/logbraid"))
	for _, c := range cases {
		p := startListing(t, dir, c.script)
		if code := p.Wait(); code != c.code || !regexp.MustCompile(c.want).MatchString(strings.TrimSpace(p.Stdout()+p.Stderr())) {
			t.Errorf("%s: exit code %d\n%s\n%s\nwant %d and %s", c.script, code, p.Stdout(), p.Stderr(), c.code, c.want)
		}
	}
}

func TestLookupFlag(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	tradingJob(t, dir, 1, func() {})
	tradingJob(t, dir, 4, func() {})
	testutil.WriteFile(t, dir+"/other.log", `{"msg":"done","id":1,"ms":5}
{"msg":"user ann begins","id":1,"request":{"route":"/a"},"plan":null}
{"msg":"retry","id":1,"plan":"free"}
{"msg":"done","id":2,"ms":7}
`)
	const lookup = ` --lookup 'fast by trial'`
	runScriptCases(t, dir, []scriptCase{
		{`logbraid query 'sum(gain)' --by fast --logger trades --csv` + lookup, 0, `^fast,sum\(gain\)\n10,27\n11,27$`},
		{`logbraid query 'sum(gain)' --filter fast=11 --job last --csv` + lookup, 0, `^sum\(gain\)\n19.5$`},
		{`logbraid logs --json | logbraid query 'sum(gain)' --filter fast=11 --csv -` + lookup, 0, `^sum\(gain\)\n27$`},
		{`logbraid logs --logger trades --sort fast --limit 1 --columns trial,fast` + lookup, 0, `^trial,fast\n1,11$`},
		{`logbraid logs --filter 'fast=10 bars=2' --related trial --columns fast` + lookup, 0, `^fast\n10\n10\n10$`},
		{`logbraid query 'sum(ms)' --by user --extract 'user (?<user>\w+)' --lookup 'user by id' --csv other.log`, 0, `\nann,5\n,7\w+: no time`},
		{`logbraid logs --lookup 'request.route,plan BY id' --columns request.route,plan other.log`, 0, `\n/a,free\n/a,\n/a,free\n,\w*: no time`},

		{`logbraid query 'sum(gain)' --by fast`, 0, `\d\w+: no matching record has both "fast" and "gain"[^\n]*--lookup "fast by ID"$`},
		{`logbraid query 'share(gain>0)' 'avg(bars)' --by fast --logger trades`, 0, `\d\w+: no matching record has both[^\n]*$`},
		{`logbraid query 'sum(gain)' --by market --csv`, 0, `\n,$`},
		{`logbraid query 'sum(gain)' --by fsat`, 0, `selects them\n[^\n]*did you mean "fast"\?$`},
		{`logbraid query count --lookup 'fast by trail'`, 0, `did you mean "trial"`},
		{`logbraid query count --lookup 'fast by market'`, 0, `no record that has "fast" together with its key$`},

		{`logbraid query count --lookup 'gain by trial'`, 1, `^[^\n]*"gain" is both 1 and -0.5 for trial=1 in job \w+; .*"by trial,FIELD"$`},
		{`logbraid logs --max-groups 11` + lookup, 1, `^[^\n]*more than 11 keys; .*raise --max-groups$`},
		{`logbraid query --max-groups 12` + lookup, 0, `count`},
		{`logbraid logs -f` + lookup, 2, `cannot be combined with --follow`},
		{`logbraid logs --lookup fast --lookup 'msg by trial' --lookup 'a, by b'`, 2, `(?s)needs the fields.*reserved key.*empty field name`},
		{`logbraid logs --compute x=fast*2 --lookup 'x by trial'`, 2, `computed after the lookup`},
	})
}

func TestQueriesChain(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	tradingJob(t, dir, 1, func() {})
	tradingJob(t, dir, 4, func() {})
	var seconds strings.Builder
	for n := range 3000 {
		fmt.Fprintf(&seconds, "time=%s event=e%d\n", time.Unix(1773136800+int64(n), 0).UTC().Format(time.RFC3339), n%2)
	}
	testutil.WriteFile(t, dir+"/seconds.log", seconds.String())
	const totals = `logbraid query 'total = sum(gain)' n=count --logger trades --by worker,trial `
	runScriptCases(t, dir, []scriptCase{
		{totals + `--sort total --having 'total<8 n=2' --limit 1 --csv`, 0, `^worker,trial,total,n\nw4,8,7.5,2$`},
		{totals + `mean=total/n --sort 'sum(gain)' --having 'mean*2<3' --limit 1 --csv`, 0, `,n,mean\nw1,3,2.5,2,1.25$`},
		{`logbraid query count=count/2 --logger trades --having count=12 --csv`, 0, `^count\n12$`},
		{`logbraid query n=count 'n=sum(gain)' 'level=max(gain)' 'a=abs(b)' b=count`, 2, `(?s)named "n".*reserved key.*"b" is neither`},
		{totals + `total/n --limit 1 --csv`, 0, `,total/n\nw1,1,0.5,2,0.25$`},
		{totals + `--lookup 'gain by trial'`, 1, `^[^\n]*is both[^\n]*$`},
		{`logbraid query status=500`, 2, `use --filter .?status=500`},
		{`logbraid query 'level=error and (a=1 or b=2)'`, 2, `use --filter .level=error and`},
		{`logbraid logs unit=count`, 1, `use --filter .?unit=count`},
		{`logbraid query 'count=sum(gain)' count`, 2, `two columns are named "count"`},

		{totals + `--json | logbraid query count 'max(total)' 'round(stddev(total),3)' --by worker --csv -`, 0, `\nw1,6,5.5,1.871\nw4,6,8.5,1.871$`},
		{totals + `--json >rows.json; logbraid logs --sort total --limit 1 --columns trial,total rows.json`, 0, `^trial,total\n9,8.5$`},
		{`cat rows.json rows.json | logbraid query --csv -`, 0, `^count\n24$`},
		{`tr -d ' \n' <rows.json | logbraid query count 'max(total)' --csv -`, 0, `\n12,8.5$`},
		{`printf '[{"a":1,"a":2}]' | logbraid query 'sum(a)' --where a=2 --csv -`, 0, `\n2$`},
		{totals + `--json --having n=0 | logbraid query --csv -`, 0, `^count\n0$`},
		{`logbraid query --by level,trial --json | logbraid query 'sum(count)' --level error --csv -`, 0, `^sum\(count\)\n3$`},
		{`logbraid query --by event --every 1s --json seconds.log >times.json; logbraid query --by event --every 1h --csv times.json`, 0,
			`^time,event,count\n2026-03-10T10:00:00Z,e0,1500\n2026-03-10T10:00:00Z,e1,1500$`},
		{`logbraid logs -n 1 --columns time,event times.json`, 0, `^time,event\n2026-03-10T10:49:59.0*Z,e1$`},
		{`printf '[\nplain\n' | logbraid logs --columns msg -`, 0, `^msg\n\[\nplain$`},
		{`printf '[' | logbraid logs --columns msg -`, 0, `^msg\n\[$`},
		{`printf '[]\n[]\n' | cat - rows.json - rows.json | logbraid query --csv -`, 0, `^count\n24$`},
		{`(cat rows.json; echo note; cat rows.json; echo []) | logbraid query 'count(total)' count --csv -`, 0, `\n24,25$`},
		{`logbraid query --since 2020-01-01 --csv rows.json`, 0, `^count\n12\w+: no time was recognised`},
		{`logbraid query --by logger,msg --logger logbraid --json | logbraid query --csv -`, 0, `^count\n[1-9]\d*$`},

		// Outside an array, a line of JSON is a record of a program, and a bracket is text.
		{`printf '[]\n{"severity":"ERROR","message":"boom"}\n[]\n' | logbraid logs --columns level,msg -`, 0,
			`^level,msg\ninfo,\[]\nerror,boom\ninfo,\[]$`},
		{`printf '[\n  {"a":1}\n]\n{"severity":"ERROR","message":"boom"}\n' | logbraid logs --columns level,msg -`, 0,
			`^level,msg\ninfo,\nerror,boom$`},
		// A program's log may be one array, which lacks its end while the program runs.
		{`printf '[\n{"timestamp":"2026-03-10T10:00:00Z","severity":"ERROR","message":"boom"}\n' | logbraid logs --columns time,level,msg -`, 0,
			`\n2026-03-10T10:00:00.0*Z,error,boom$`},
	})
}

func TestErrorsNewSince(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testutil.WriteFile(t, dir+"/shop.log", `time=2026-03-10T13:00:00Z level=error msg="order 17 has no address"
time=2026-03-10T13:10:00Z level=error msg="export failed: exit status 1"
time=2026-03-10T13:20:00Z level=warn msg="only before the deploy"
time=2026-03-10T14:00:00Z level=error msg="unknown column"
time=2026-03-10T14:10:00Z level=error msg="export failed: exit status 137"
time=2026-03-10T14:20:00Z level=error msg="order 18 has no address"
`)
	const fresh = `^count[^\n]*\n[^\n]*exit status 137[^\n]*\n(?:[^\n]*exit status 137[^\n]*\n)?[^\n]*unknown column$`
	runScriptCases(t, dir, []scriptCase{
		{`logbraid errors --new-since 2026-03-10T14:00Z shop.log`, 0, fresh},
		{`cat shop.log | logbraid errors --new-since 2026-03-10T15:00 --tz Europe/Berlin -`, 0, fresh},
		{`logbraid errors --new-since 2026-03-10T14:00Z --since 2026-03-10T14:15Z shop.log`, 0, `^nothing new: .* before 2026-03-10T14:00:00Z$`},
		{`logbraid errors --new-since 2026-03-10T12:00Z shop.log`, 0, `(?s)has no address.*no record before .*, so every group counts as new$`},
		{`logbraid errors --new-since noonish shop.log`, 2, `--new-since="noonish"`},
		{`logbraid errors --new-since 1h --new shop.log`, 2, `cannot be combined with --new`},
		{`logbraid errors --new-since 1h --until 2h shop.log`, 2, `is after --until`},
	})
}

func TestQueryNotesWhatRetentionHasDeleted(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	logs := dir + "/logs"
	for _, records := range []int{4000, 1} {
		handler := "json://" + logs + "/app.jsonl?rotate=100KiB&keep=3"
		m := testutil.Value(embedded.Start(t.Context(), embedded.Config{Dir: logs, FSync: "never", Handlers: []string{handler}}))
		log := testutil.Value(m.Publisher("w1")).Logger("study")
		for trial := range records {
			log.Info("done", slog.Int("trial", trial), slog.Int("gain", -trial))
		}
		testutil.Must(t, m.Close(t.Context()))
	}
	const oneNote = `^count\n\d+\w+: retention has deleted older records from logs; it has all from \S+ on$`
	runScriptCases(t, dir, []scriptCase{
		{`logbraid query --csv`, 0, oneNote},
		{`logbraid query --csv --filter 'time>2020-01-01'`, 0, oneNote},
		{`logbraid query --csv --since 2020-01-01`, 3, oneNote},
		{`logbraid query --csv --since 2020-01-01 --lookup 'gain by trial'`, 3, oneNote},
		{`logbraid query --csv --job last`, 0, `^count\n1$`},
		{`logbraid query --csv --filter 'time>2200-01-01' 2>&1 | grep -c retention`, 1, `^0$`},
	})
}
