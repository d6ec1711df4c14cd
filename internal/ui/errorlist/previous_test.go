package errorlist

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestErrorsAreGroupedAndComparedPerApp(t *testing.T) {
	dir, log := t.TempDir(), ""
	for i, job := range [][]string{{"backup", "usual"}, {"sync", "refused"}, {"backup", "usual", "refused"}, {"quiet"}} {
		const line = `{"time":"2020-03-1%dT03:00:00.000000000Z","level":%q,"logger":%q,"msg":%q,"of_app":%q,"app":%q,"worker":%q,"run":%q,"seq":%d}` + "\n"
		id, app := strings.Repeat(string(rune('A'+i)), wire.RunIDLen), job[0]
		log += fmt.Sprintf(line, i, "info", "logbraid", wire.MsgCollectorStarted, app, "logbraid", "collector", id, 1)
		for n, msg := range job[1:] {
			log += fmt.Sprintf(line, i, "warn", "db", msg, app, app, "w1", wire.JobRunID(id, id), n+1)
		}
	}
	testutil.WriteFile(t, filepath.Join(dir, "app.jsonl"), log)
	for _, c := range []struct {
		newIn, job string
		width      int
		want       string
	}{
		{"", "", 0, `(.* backup/w1 .*\n){2}.* sync/w1 .*`},
		{"", "", 60, `(.* backup/w1 .*\n){2}.* sync/w1 .*`},
		{"", "2", 0, `.* w1 .*refused`},
		{"backup", "", 0, `.* w1 .*refused`},
		{"backup sync", "", 0, `.*refused`},
		{"backup", "3", 0, `.*refused`},
		{"backup", "1", 0, `.*usual`},
	} {
		var out strings.Builder
		o := Options{Dirs: []string{dir}, OnlyNew: c.newIn != "", Width: c.width, Out: &out, Show: func(reader.Result) error { return nil }}
		o.Request.Job, o.Request.Filter.Apps = c.job, strings.Fields(c.newIn)
		o.Request.JobApps = o.Request.Filter.Apps
		if err := Run(t.Context(), o); err != nil || !regexp.MustCompile(`^.*\n`+c.want+`\n$`).MatchString(out.String()) {
			t.Errorf("%+v: %v\n%s", c, err, &out)
		}
	}
}
