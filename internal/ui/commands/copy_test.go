//go:build unix

package commands

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// writeCopy writes a log without a journal, which is large enough for a parallel search. It has a record for each second of a day, and
// the given messages of logbraid's own in place of some. A drop takes the seq before its report.
func writeCopy(t *testing.T, own map[int]string) (path string) {
	var text strings.Builder
	for second := 1; second < 86400; second++ {
		logger, msg := "orders", fmt.Sprint("order ", second, " shipped")
		if own[second+1] == wire.MsgDropped {
			continue
		} else if own[second] != "" {
			logger, msg = wire.OwnLogger, own[second]
		}
		fmt.Fprintf(&text, `{"time":"2026-03-02T%02d:%02d:%02d.000000000Z","level":"info","logger":%q,"msg":%q,"count":1,`+
			`"app":"shop","worker":"w1","run":"QX3TJ6LM2A","seq":%d}`+"\n", second/3600, second/60%60, second%60, logger, msg, second)
	}
	return testutil.WriteFile(t, filepath.Join(t.TempDir(), "app.jsonl"), text.String())
}

func TestCopyAnswersForThePartThatIsRead(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const noon = 12 * 3600
	logs := map[string]string{
		"EARLY":    writeCopy(t, map[int]string{3: wire.MsgDropped}),
		"NOON":     writeCopy(t, map[int]string{noon: wire.MsgDropped}),
		"ACCEPTED": writeCopy(t, map[int]string{noon: wire.MsgDropped, 80000: wire.MsgFindingsAccepted}),
	}
	for command, want := range map[string]int{
		"logs EARLY --limit 5":                    3,
		"logs NOON --limit 5":                     0,
		"logs NOON --grep 70000 --limit 1":        3,
		"logs NOON --grep 70000":                  3,
		"logs NOON --grep 70000 --context 1":      3,
		"logs NOON --grep 70000 --related seq":    3,
		"logs ACCEPTED EARLY --grep 70000":        3,
		"logs ACCEPTED --grep 70000":              0,
		"query NOON --worker w2":                  0,
		"query NOON --since 2026-03-02T13:00:00Z": 0,
		"query NOON --until 2026-03-02T11:00:00Z": 0,
		"query NOON --until 2026-03-02T12:00:00Z": 3, // the report is after the period
		"fields NOON":                             3,
		"errors --dir NOON":                       3,
		"jobs NOON":                               3,
	} {
		args := strings.Fields(command)
		for i, arg := range args {
			args[i] = cmp.Or(logs[arg], arg)
		}
		code, _, stderr := runProgram(t, t.TempDir(), nil, args...)
		if code != want || strings.Count(stderr, "1 record dropped") != want/3 {
			t.Errorf("%s: got exit code %d, want %d: %s", command, code, want, stderr)
		}
	}
}

func TestCopyIsReadOnce(t *testing.T) {
	if _, err := os.Stat("/proc/self/io"); err != nil {
		t.Skip("needs the I/O counters of Linux")
	}
	t.Parallel()
	path := writeCopy(t, nil)
	for question, wantPercent := range map[string]int64{
		"logs --grep 70000":                  120,
		"logs --limit 5":                     20,
		"query --until 2026-03-02T23:00:00Z": 120,
	} {
		if percent := percentRead(t, question, path); percent > wantPercent {
			t.Errorf("%s: read %d %% of the file, want at most %d", question, percent, wantPercent)
		}
	}
}

// percentRead returns how much a successful command reads, as a percentage of the log's size.
func percentRead(t *testing.T, question, path string) int64 {
	sh := newManualShell(t, nil)
	sh.Env = []string{"LOG=" + path}
	p := sh.Start("logbraid " + question + ` "$LOG" >/dev/null 2>&1 && head -1 /proc/$$/io`) // it counts a child that has ended
	p.WaitOK()
	var read int64
	testutil.Value(fmt.Sscanf(p.Stdout(), "rchar: %d", &read))
	return 100 * read / testutil.Value(os.Stat(path)).Size()
}

func TestCopyDoesNotBlameAJobForAnEarlierLoss(t *testing.T) {
	t.Parallel()
	var text strings.Builder
	for _, line := range []string{
		`10:00:01|orders|shipped|shop|w1|QX3TJ6LM2A|1`,
		`10:00:02|logbraid|` + wire.MsgDropped + `|shop|w1|QX3TJ6LM2A|3`,
	} {
		f := strings.Split(line, "|")
		fmt.Fprintf(&text, `{"time":"2026-03-02T%s.000000000Z","level":"info","logger":%q,"msg":%q,"count":1,`+
			`"app":%q,"worker":%q,"run":%q,"seq":%s}`+"\n", f[0], f[1], f[2], f[3], f[4], f[5], f[6])
	}
	dir := t.TempDir()
	jobWithHandler(t, dir, "app.jsonl", func(p *publisher.Publisher) { p.Logger("orders").Info("shipped") })
	text.WriteString(testutil.ReadFile(t, filepath.Join(dir, "logs", "app.jsonl")))
	path := testutil.WriteFile(t, filepath.Join(dir, "app.jsonl"), text.String())
	for question, want := range map[string]int{"logs": 3, "logs --job last": 0, "query count --job last": 0} {
		if code, _, stderr := runProgram(t, dir, nil, append(strings.Fields(question), path)...); code != want {
			t.Errorf("%s: got exit code %d, want %d: %s", question, code, want, stderr)
		}
	}
}
