//go:build unix

package commands

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A shellCase is a script, its exit code, and a pattern for its stdout followed by its stderr.
type shellCase struct {
	script string
	code   int
	want   string
}

func checkScripts(t *testing.T, dir string, cases []shellCase) {
	t.Helper()
	exe, err := os.Executable()
	if err == nil {
		err = os.Symlink(exe, dir+"/logbraid")
	}
	testutil.Must(t, err)
	for _, c := range cases {
		p := startListing(t, dir, c.script)
		if code := p.Wait(); code != c.code || !regexp.MustCompile(c.want).MatchString(strings.TrimSpace(p.Stdout()+p.Stderr())) {
			t.Errorf("%s: exit code %d\n%s\n%s\nwant %s", c.script, code, p.Stdout(), p.Stderr(), c.want)
		}
	}
}

func TestTimeZoneAndColor(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	tradingJob(t, dir, 1, func() {})
	var hourly []byte // three days in Berlin, of which the second has 25 hours
	for i := range 73 {
		at := time.Date(2024, 10, 25, 22+i, 30, 0, 0, time.UTC)
		hourly = fmt.Appendf(hourly, `{"time":%q,"level":"error","msg":"tick","n":%d}`+"\n", at.Format(time.RFC3339), i)
	}
	testutil.Must(t, os.WriteFile(dir+"/h.log", hourly, 0o600))
	server := startProgram(t, dir, nil, "serve", "logs", "--http", "0", "--tz", "Etc/GMT+5")
	harness.Until(t, "the URL with the zone", func() bool { return strings.HasSuffix(server.Stdout(), "#tz=Etc%2FGMT%2B5") })
	const query = "logbraid query h.log --csv --tz Europe/Berlin "
	const note = `\S+ times without a zone in \S+ are read as local; if they are in Europe/Berlin, set TZ=Europe/Berlin$`
	read := func(line, local string) string {
		return fmt.Sprintf(`printf '%%s\n' '%s' '%[1]s' | tee one.log | TZ=%s logbraid query count --csv --tz Europe/Berlin -`, line, local)
	}
	checkScripts(t, dir, []shellCase{
		{read("2026-07-01 10:00:00,000 INFO m", "UTC"), 0, `^count\n2` + note},
		{`TZ=UTC logbraid errors one.log --tz Europe/Berlin`, 0, `^no line was recognised.*` + note},
		{read("2026-07-26 10:04:06.149 CST [14723] ERROR:  m", "UTC"), 0, `^count\n2` + note},
		{read("Mar 10 10:00:02 web1 shop[812]: m", "UTC"), 0, `^count\n2` + note},
		{read(`{"time":"2026-01-01 10:00:00","msg":"m"}`, "Africa/Lagos"), 0, `^count\n2` + note},
		{read("2026-07-01 10:00:00,000 INFO m", "Europe/Paris"), 0, `^count\n2$`},
		{read("2026-07-01 10:00:00 CEST INFO m", "UTC"), 0, `^count\n2$`},
		{read("2026-07-01T10:00:00+09:00 INFO m", "Asia/Tokyo"), 0, `^count\n2$`},
		{read(`{"ts":"2026-07-01T10:00:00+09:00","msg":"m"}`, "Asia/Tokyo"), 0, `^count\n2$`},
		{read(`{"ts":1773136802,"msg":"m"}`, "UTC"), 0, `^count\n2$`},
		{query + `--every 1d`, 0, `^time,count\n.*26T00:00:00\+02:00,24\n.*27T00:00:00\+02:00,25\n.*28T00:00:00\+01:00,24$`},
		{query + `--every 1d --fill --filter n=0,72`, 0, `,1\n.*27T00:00:00\+02:00,0\n.*28T00:00:00\+01:00,1$`},
		{query + `--every 1d --having 'time>=2024-10-28'`, 0, `^time,count\n.*28T.*,24$`},
		{query + `--every 1h --since 2024-10-27T02:00 --until 2024-10-27T03:00`, 0, `^time,count\n.*T02:00:00\+02:00,1\n.*T02:00:00\+01:00,1$`},
		{query + `'count_if(time<2024-10-28)' 'min(time)' --where 'time>=2024-10-27'`, 0, `\n25,2024-10-27T00:30:00.000000000\+02:00$`},
		{query + `--filter time=2024-10-27T00:30:00.000000000+02:00`, 0, `^count\n1$`},
		{`TZ=Asia/Tokyo logbraid logs h.log --limit 1 --since 2024-10-27`, 0, `^2024-10-26T15:30:00.000000Z `},
		{`TZ=Asia/Tokyo logbraid logs h.log --limit 1 --since 2024-10-27 --tz local`, 0, `^2024-10-27T00:30:00.000000\+09:00 `},
		{`TZ=Asia/Tokyo logbraid logs h.log --limit 1 --since 2024-10-27 --tz UTC`, 0, `^2024-10-27T00:30:00.000000Z `},
		{`logbraid logs h.log --limit 1 --tz Asia/Tokyo --json --color always`, 0, `^{"time":"2024-10-25T22:30:00.000000000Z"`},
		{`logbraid logs h.log --limit 1 --tz Asia/Tokyo --columns n,time`, 0, `^n,time\n0,2024-10-26T07:30:00.000000000\+09:00$`},
		{`logbraid errors h.log --tz Europe/Berlin`, 0, `10-26 00:30\+02:00 +2024-10-28 23:30\+01:00`},
		{`logbraid errors h.log --tz Europe/Berlin --json`, 0, `"last": "2024-10-28T23:30:00\+01:00"`},
		{`logbraid fields h.log --tz Asia/Tokyo`, 0, `T07:30:00.000000000\+09:00`},
		{`logbraid jobs --tz Asia/Tokyo; logbraid jobs --tz Asia/Kolkata --csv`, 0, `(?s)\+09:00 .*\+05:30,`},
		{`export TZ=Asia/Tokyo; logbraid jobs; logbraid errors h.log`, 0, `(?s):\d\dZ .*22:30Z`},
		{`logbraid tasks --tz Berlin`, 2, `--tz="Berlin": must be .* Europe/Berlin`},
		{`NO_COLOR=1 logbraid logs h.log -n 1 --color always`, 0, `\x1b\[31mERROR`},
		{`logbraid logs h.log -n 1`, 0, `^[^\x1b]+$`},
		{`logbraid errors --color red`, 2, `must be always, never or auto`},
	})
}
