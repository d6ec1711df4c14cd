//go:build unix

package commands

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLookupKeepsOnlyTheKeysThatAreAskedFor(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	var log strings.Builder
	for id := range 100 {
		const head = `{"time":"2026-03-10T10:00:00Z","id":%d,`
		fmt.Fprintf(&log, head+`"msg":"started","user":"u%d","size":%d}`+"\n", id, id%2, id)
		if id%50 == 1 {
			fmt.Fprintf(&log, head+`"msg":"timeout","status":500,"coupon":"c%d"}`+"\n", id, id)
		}
		fmt.Fprintf(&log, head+`"msg":"done"}`+"\n", id)
	}
	log.WriteString(`{"time":"2026-03-10T10:00:00Z","msg":"joined","user":"u1","plan":"paid"}` + "\n")
	testutil.WriteFile(t, dir+"/web.jsonl", log.String())
	const count = `logbraid query --max-groups 10 --csv web.jsonl `
	const logs = `logbraid logs --max-groups 10 --lookup 'user,size by id' --columns id,user web.jsonl `
	runScriptCases(t, dir, []scriptCase{
		{count + `--lookup 'user by id' --by user --filter status=500`, 0, `^user,count\nu1,2$`},
		{count + `--lookup 'user by id' --by user --filter 'status=500 user=u1'`, 0, `^user,count\nu1,2$`},
		{count + `--lookup 'user by id' --by user --filter timeout`, 0, `^user,count\nu1,2$`},
		{count + `--lookup 'user by id' --by user --filter timeout --since 2020-01-01`, 0, `^user,count\nu1,2$`},
		{count + `--lookup 'user by id' --by user --filter status=500 --related id`, 0, `^user,count\nu1,6$`},
		{count + `--lookup 'user by id' --lookup 'plan by user' --by plan --filter status=500`, 0, `^plan,count\npaid,2$`},
		{count + `--lookup 'coupon by id' --filter c51`, 0, `^count\n3$`},                                        // the text is looked up
		{count + `--lookup 'coupon by id' --by coupon --filter msg=done`, 0, `^coupon,count\nc1,1\nc51,1\n,98$`}, // few keys have a value
		{logs + `--tail 2`, 0, `^id,user\n99,u1\n,u1$`},
		{logs + `--filter 'msg=started id=7' -C 1`, 0, `^id,user\n6,u0\n7,u1\n7,u1$`},
		{logs + `--compute twice=size*2 --filter 'status=500 twice>100'`, 0, `^id,user\n51,u1$`},
		{count + `--lookup 'user by id' --filter 'status=500 or user=u0'`, 1, `more than 10 keys`},
		{count + `--max-groups 100 --lookup 'user by id' --filter 'status=500 or user=u0'`, 0, `^count\n102$`},
	})
}

func TestLookupNamesCommandThatJoinsJobs(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	record := func(job, fields string) string {
		return `{"time":"2026-03-10T10:00:00.000000000Z","level":"info","logger":"shop","msg":"m",` + fields +
			`,"app":"shop","worker":"w","run":"` + job + `-CCCCCCCCCC","seq":1}` + "\n"
	}
	testutil.Must(t, os.Mkdir(dir+"/logs", 0o700))
	testutil.WriteFile(t, dir+"/logs/app.jsonl", record("AAAAAAAAAA", `"id":1,"plan":"paid"`)+
		strings.Replace(record("BBBBBBBBBB", `"id":2,"cents":5`), `"seq":1`, `"seq":2`, 1)+record("BBBBBBBBBB", `"id":1,"cents":10`))
	const query = `logbraid query 'sum(cents)' --by plan --lookup 'plan by id' --csv `
	const note = `\w+: --lookup keeps jobs apart[^\n]*"plan"[^\n]*only in another job[^\n]*$`
	runScriptCases(t, dir, []scriptCase{
		{query, 0, `\n,15` + note},
		{query + `--where cents=10`, 0, `\n,10` + note},
		{query + `--where cents=5`, 0, `\n,5$`},
		{`eval "$(` + query + `2>&1 | sed -n 's/.*run: [a-z]*/logbraid/p') --csv"`, 0, `^id,last\(plan\),last\(cents\)\n1,paid,10\n2,,5$`},
	})
}
