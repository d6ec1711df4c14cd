//go:build unix

package commands

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// nightlySearch runs twelve trials, and keeps a ledger that does not pass through logbraid. Night 2 crashes in trial 7.
const nightlySearch = `import logbraid, logging, os, random, sys, time
logbraid.setup_logging()
night = int(sys.argv[1])
random.seed(night)
def note(msg, level=logging.INFO, **fields):
    with open("ledger.csv", "a") as ledger:
        print(night, trial, msg, fields.get("score", ""), sep=",", file=ledger)
    if level: logging.getLogger("search").log(level, msg, extra=fields)
for trial in range(1, 13):
    with logbraid.context(trial=trial):
        note("started")
        if trial == 5:
            open("paused%d" % night, "w").close()
            while not os.path.exists("go%d" % night): time.sleep(0.01)
        if (night, trial) == (2, 7):
            note("worker killed", level=0)
            os.kill(os.getpid(), 9)
        for _ in range(random.randint(1, 3)): note("epoch")
        if trial == 3 * night: note("diverged", logging.WARNING)
        else: note("finished", score=random.randrange(1000))
`

// nightlyQuestions pairs each command with equivalent SQL. The commands use the job's ID where the SQL uses the night. Row
// order is ignored.
var nightlyQuestions = []struct{ question, command, sql, note string }{
	{"the best score of each night", `query 'max(score)' --by logbraid_job`,
		`SELECT night, max(score) FROM finished GROUP BY 1`, ""},
	{"the best trial of all", `logs --sort score --limit 1 --columns logbraid_job,trial,score`,
		`SELECT night, trial, max(score) FROM finished`, ""},
	{"the unfinished trials", `query 'count(score)' --filter 'trial=*' --by logbraid_job,trial --having 'count(score)=0'`,
		`SELECT night, trial, sum(msg='finished') n FROM log GROUP BY 1, 2 HAVING n=0`, ""},
	{"what the crashed trial did", `logs --level fatal --related trial --related logbraid_job --columns logbraid_job,trial,msg`,
		`SELECT night, trial, msg FROM log WHERE (night, trial) IN (SELECT night, trial FROM log WHERE msg='worker killed')`, ""},
	{"the same trial in every night", `query count --level fatal --related trial --by logbraid_job`,
		`SELECT night, count(*) FROM log WHERE trial IN (SELECT trial FROM log WHERE msg='worker killed') GROUP BY 1`, "add --related logbraid_job"},
	{"the epochs of the trials that diverged", `query 'count_if(msg=epoch)' --filter msg=diverged --related logbraid_job --related trial --by trial`,
		`SELECT trial, sum(msg='epoch') FROM log GROUP BY night, trial HAVING sum(msg='diverged')`, ""},
	{"the scores of the night that crashed", `query 'count(score)' 'sum(score)' --level fatal --related logbraid_job`,
		`SELECT count(*), sum(score) FROM finished WHERE night IN (SELECT night FROM log WHERE msg='worker killed')`, ""},
	{"last night, which overlapped the crash", `query count --job last --logger search --by logbraid_job,msg`,
		`SELECT night, msg, count(*) FROM log WHERE night=3 GROUP BY 1, 2`, ""},
	{"each trial's worst score in the other nights", `query 'min(score)' --filter "score=* logbraid_job!=$NIGHT2" --by trial`,
		`SELECT trial, min(score) FROM finished WHERE night!=2 GROUP BY 1`, ""},
	{"the trials of each night, by a guessed name", `query count --filter msg=started --by job`,
		`SELECT NULL, count(*) FROM log WHERE msg='started'`, `"logbraid_job"`},
}

func TestQueriesAcrossJobsMatchSQL(t *testing.T) {
	sh := pythonShell(t, nil)
	if sh.Start("command -v sqlite3").Wait() != 0 {
		t.Skip("needs sqlite3")
	}
	sh.Write("search.py", nightlySearch)
	begin := func(night string) (finish func()) {
		p := sh.Start("logbraid run -- python3 search.py " + night)
		harness.Until(t, "trial 5 of night "+night, func() bool {
			_, err := os.Stat(sh.Dir + "/paused" + night)
			return err == nil
		})
		return func() {
			sh.Write("go"+night, "")
			p.Wait()
		}
	}
	begin("1")()
	second, third := begin("2"), begin("3")
	second()
	third()

	run := func(command string, env ...string) (rows []string, notes string) {
		p := sh.Start(command+" 2>notes", env...)
		p.WaitOK()
		stderr := testutil.ReadFile(t, sh.Dir+"/notes")
		return strings.Split(strings.TrimSpace(p.Stdout()), "\n"), stderr
	}
	ids, _ := run("logbraid jobs --csv | cut -d, -f2")
	if len(ids) != 4 {
		t.Fatalf("jobs: %q", ids)
	}
	nights := strings.NewReplacer(ids[1], "1", ids[2], "2", ids[3], "3")
	const tables = `CREATE TABLE log(night INT, trial INT, msg, score INT); CREATE VIEW finished AS SELECT * FROM log WHERE msg='finished'`
	for _, q := range nightlyQuestions {
		want, _ := run(fmt.Sprintf(`sqlite3 -separator , :memory: %q '.import ledger.csv log' %q`, tables, q.sql))
		got, notes := run("logbraid "+q.command+" --csv", "NIGHT2="+ids[2])
		got = got[1:]
		for i := range got {
			got[i] = nights.Replace(got[i])
		}
		slices.Sort(got)
		slices.Sort(want)
		rightNote := strings.Contains(notes, q.note) && (q.note != "" || notes == "")
		if !slices.Equal(got, want) || !rightNote {
			t.Errorf("%s: %q, want %q\n%s", q.question, got, want, notes)
		}
	}
}
