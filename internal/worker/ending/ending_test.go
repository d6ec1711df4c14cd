package ending

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/store/task"
)

// The messages and keys are stored in logs.
func TestProcessExitRecordsRoundTrip(t *testing.T) {
	trial := StateOf(task.Table{Open: []task.Task{{ID: 1, Fields: json.RawMessage(`{"trial":3}`)}}}, "")
	crash := StateOf(task.Table{}, "Fatal Python error: Aborted")
	for _, c := range []struct {
		of            ProcessKind
		end           *ProcessEnd
		want, failure string
	}{
		{Worker, nil, `error worker died`, "died"},
		{Worker, NotStarted(errors.New("no")), `error worker failed to start,"error":"no"`, "failed"},
		{Worker, &ProcessEnd{Status: 3, State: trial}, `error worker failed,"exit_status":3,"trial":3,"contexts":[{"trial":3}]`, "failed"},
		{Worker, &ProcessEnd{Signal: "SIGKILL", OOMKills: 1}, `fatal worker killed,"signal":"SIGKILL","oom_kills":1`, "killed"},
		{Worker, &ProcessEnd{Signal: "SIGTERM", StopRequested: true}, `warn worker ended by signal,"signal":"SIGTERM"`, ""},
		{Worker, &ProcessEnd{Status: 1, StopCause: "slow"}, `warn worker stopped,"exit_status":1,"error":"slow"`, ""},
		{Worker, &ProcessEnd{Status: 1, StopCause: "done", Shutdown: true}, `info worker stopped,"exit_status":1,"error":"done"`, ""},
		{Worker, &ProcessEnd{Signal: "SIGTERM", StopRequested: true, StopCause: "done", Shutdown: true},
			`info worker stopped,"signal":"SIGTERM","error":"done"`, ""},
		{Worker, &ProcessEnd{Signal: "SIGKILL", StopCause: "done", Shutdown: true},
			`fatal worker killed,"signal":"SIGKILL","error":"done"`, "killed"},
		{Worker, &ProcessEnd{}, `warn worker ended without closing its publisher,"exit_status":0`, ""},
		{Child, &ProcessEnd{Status: 3}, `error child process failed,"exit_status":3`, "failed"},
		{Child, &ProcessEnd{Signal: "SIGKILL"}, `fatal child process killed,"signal":"SIGKILL"`, "killed"},
		{Child, &ProcessEnd{Signal: "SIGTERM", StopRequested: true}, `warn child process ended by signal,"signal":"SIGTERM"`, "ended by signal"},
		{Child, Unobserved(nil), `error child process died,"logbraid_unreported":true`, "died"},
		{Child, Unobserved(crash), `fatal child process killed,"signal":"SIGABRT","logbraid_unreported":true,"stack":"Fatal Python error: Aborted"`, "killed"},
		{Command, NotStarted(errors.New("no")), `error command failed to start,"error":"no"`, "failed"},
		{Command, &ProcessEnd{Status: 3}, `error command failed`, "failed"},
		{Command, &ProcessEnd{Signal: "SIGSEGV"}, `fatal command failed,"signal":"SIGSEGV"`, "killed"},
		{Command, &ProcessEnd{Signal: "SIGTERM", StopRequested: true}, `warn command failed,"signal":"SIGTERM"`, ""},
	} {
		body := string(c.end.Record(c.of, slog.Int("pid", 7)).Line(time.Now()).Finish(1 << 10))
		level, rest, _ := strings.Cut(c.want, " ")
		msg, _, _ := strings.Cut(rest, ",")
		want := fmt.Sprintf(`"level":%q,"logger":"logbraid","msg":%q,"pid":7%s`, level, msg, rest[len(msg):])
		e := outcome.OfLine([]byte(body + `,"app":"a","worker":"w1","run":"R","seq":1}`))
		if !strings.HasSuffix(body, want) || e.Failure != c.failure || e.PID != 7 {
			t.Errorf("got %s, read as %+v\nwant %s, read as %q", body, e, want, c.failure)
		}
	}
}
