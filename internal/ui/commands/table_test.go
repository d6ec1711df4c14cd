//go:build unix

package commands

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/creack/pty"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const searchLog = `time=2026-03-10T10:00:00Z msg=begins trial=1 optimizer=adam learning_rate=0.001
time=2026-03-10T10:00:01Z msg=begins trial=2 optimizer=sgd learning_rate=0.01
time=2026-03-10T10:00:02Z msg=begins trial=3 optimizer=adam learning_rate=0.1
time=2026-03-10T10:00:03Z msg=epoch trial=1 epoch=1 training_loss=0.9
time=2026-03-10T10:00:04Z msg=epoch trial=1 epoch=2 training_loss=0.8
time=2026-03-10T10:00:05Z msg=epoch trial=2 epoch=1 training_loss=0.7
time=2026-03-10T10:00:05Z msg=epoch trial=2 epoch=2 training_loss=0.6
time=2026-03-10T10:00:06Z msg=epoch trial=3 epoch=1 training_loss=99
time=2026-03-10T10:00:07Z msg=done trial=1 score=0.7
time=2026-03-10T10:00:08Z msg=done trial=2 score=0.9
time=2026-03-10T10:00:09Z level=error msg="the loss has diverged" error="it grew a hundredfold in the first epoch" trial=3
`

func TestTableCommand(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	tradingJob(t, dir, 1, func() {})
	tradingJob(t, dir, 4, func() {})
	testutil.WriteFile(t, dir+"/search.log", searchLog)
	testutil.WriteFile(t, dir+"/market", "")
	const own = `logbraid_start,logbraid_duration,logbraid_records,logbraid_errors,logbraid_last_error`
	runScriptCases(t, dir, []scriptCase{
		{`logbraid table trial --csv search.log`, 0, `^logbraid_job,trial,score,optimizer,learning_rate,epoch,training_loss,` + own +
			`\n,1,0.7,adam,0.001,2,0.8,2026-03-10T10:00:00.0+Z,7,4,0,\n.*\n,3,,adam,.*,1,the loss has diverged: it grew [a-z ]+$`},
		{`logbraid table trial --where trial=2 - <search.log`, 0,
			`^trial +score +optimizer .* start +duration +records +errors\n +2 +0.9 +sgd .* 2026-03-10T10:00:01Z +7 +4 +0$`},
		{`logbraid table trial --where optimizer=adam --columns score --csv search.log`, 0, `^trial,score\n1,0.7\n3,$`},
		{`logbraid table search.log trial --sort score --reverse --columns trial --csv`, 0, `^trial\n1\n2\n3$`},
		{`logbraid table trial --sort errors --limit 1 --columns errors --csv search.log`, 0, `^trial,logbraid_errors\n3,1$`},
		{`logbraid table trial --sort trial --limit 2 --per job --columns fast --csv`, 0, `^trial,fast\n9,11\n8,10\n6,10\n5,11$`},
		{`logbraid table trial --job previous --compute twice=2*fast --where twice=20 --columns twice --csv`, 0, `^trial,twice\n2,20\n4,20\n6,20$`},
		{`logbraid table worker trial --limit 1 --columns records --csv`, 0, `^worker,trial,logbraid_records\nw1,1,3$`},
		{`logbraid table market --columns records --csv`, 0, `\n'=copper,12\n'=copper,12$`}, // a file has that name

		{`logbraid table trial --json | logbraid query count 'sum(logbraid_records)' 'distinct(logbraid_job)' --csv -`, 0, `\n12,36,2$`},
		{`logbraid table run,trial --json | logbraid query count 'distinct(run)' --where fast=10 --csv -`, 0, `\n6,2$`},
		{`logbraid table trial --json | logbraid table fast --columns records --csv -`, 0, `^fast,logbraid_records(\n1[01],3){4}$`},

		{`logbraid table trail`, 0, `did you mean "trial"\?$`},
		{`logbraid table trial --json --where trial=99`, 0, `^\[\]$`},
		{`logbraid table trial --level error`, 0, `no matching record has a value for trial$`},
		{`logbraid table trial --columns gian --limit 1`, 0, `did you mean "gain"\?$`},
		{`logbraid table trial --sort gian`, 2, `^[^\n]*--sort="gian": is not among the columns: [^\n]*gain`},
		{`logbraid table trial --max-groups 11`, 1, `^[^\n]*more than 11 rows; .*raise --max-groups$`},
		{`logbraid table`, 2, `must name the field`},
		{`logbraid table trial --where optimizer=adam --level error search.log`, 0, `add --lookup "optimizer by trial"$`},
		{`logbraid table search.log`, 2, `must name the field`},
		{`logbraid table trial --where optimizer=adam --where 'score>0.5' search.log`, 0, `add --lookup "optimizer by trial"$`},
		{`logbraid table trial --where optimizer=adam --where 'score>0.5' --lookup "optimizer by trial" --columns score --csv search.log`,
			0, `^trial,score\n1,0.7$`},
		{`logbraid table trial, --per fast --columns a,,b --json --csv`, 2, `(?s)needs --limit.*must name.*empty field name.*--json`},

		{`logbraid query 'max(gain)' --by worker,trial --logger trades --sort 'max(gain)' --limit 1 --per worker --csv`, 0, `\)\nw4,9,9\nw1,6,6$`},
		{`logbraid query 'n=count' --by trial --where gain=-0.5 --having 'trial>1' --limit 2 --per n --csv`, 0, `^trial,n\n2,1\n3,1\n4,2\n5,2$`},
		{`logbraid query --by trial --per trial`, 2, `needs --limit`},
		{`logbraid query --by trial --limit 1 --per fast`, 2, `--per="fast": is not among the columns: trial, count`},
	})
}

func TestTableFitsTerminal(t *testing.T) {
	t.Parallel()
	path := testutil.WriteFile(t, t.TempDir()+"/search.log", searchLog)
	for _, tt := range []struct {
		width             uint16
		flags             string
		headings, omitted string
	}{
		{200, "", "trial score optimizer learning_rate epoch training_loss start duration records errors last_error", ""},
		{80, "", "trial score optimizer learning_rate epoch errors last_error", "training_loss, start, duration, records"},
		{56, "--sort training_loss", "trial training_loss errors last_error", "score, optimizer, learning_rate, epoch, start, duration, records"},
		{50, "--where trial=1", "trial score optimizer learning_rate epoch", "training_loss, start, duration, records, errors"},
		{25, "--columns score,optimizer,learning_rate", "trial score optimizer", "learning_rate"},
	} {
		screen, terminal, err := pty.Open()
		testutil.Must(t, err)
		defer screen.Close()
		testutil.Must(t, pty.Setsize(terminal, &pty.Winsize{Rows: 24, Cols: tt.width}))
		var stderr strings.Builder
		cmd := exec.Command(testutil.Value(os.Executable()), append([]string{"table", "trial", path}, strings.Fields(tt.flags)...)...)
		cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), asProgram+"=1"), terminal, &stderr
		testutil.Must(t, cmd.Start())
		terminal.Close()
		shown, _ := io.ReadAll(screen) // on Linux a closed terminal gives an error
		testutil.Must(t, cmd.Wait())

		lines := strings.Split(string(shown), "\r\n")
		if got := strings.Join(strings.Fields(lines[0]), " "); got != tt.headings {
			t.Errorf("width %d, %q: got the columns %q, want %q", tt.width, tt.flags, got, tt.headings)
		}
		for _, line := range lines {
			if len(line) > int(tt.width) {
				t.Errorf("width %d, %q: got a line of %d: %s", tt.width, tt.flags, len(line), line)
			}
		}
		_, omitted, _ := strings.Cut(stderr.String(), "no room for ")
		if omitted, _, _ := strings.Cut(omitted, ";"); omitted != tt.omitted {
			t.Errorf("width %d, %q: got the note %q, want it to name %q", tt.width, tt.flags, &stderr, tt.omitted)
		}
	}
}
