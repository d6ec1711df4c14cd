package alert

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/source/directory"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestWarningDoesNotUseUpTheAlertOfItsStack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFakeCollector(t)
		l.fields = `,"stack":"Traceback (most recent call last):\n  File \"a.py\", line 5, in send\n    post()\nOSError: reset"`
		job := func(command string, level record.Level, want ...string) {
			t.Helper()
			l.job = wire.NewRunID()
			testutil.Must(t, directory.SaveJoinedJob(t.Context(), l.dir, l.job, slog.String("command", command)))
			a := l.start()
			l.log(level, "upload failed")
			a.Close()
			l.wantAlerts(want...)
		}
		job("orders", record.Warn, "WARN")
		job("orders", record.Warn)
		job("orders", record.Error, "ERROR")
		job("orders", record.Error)
		job("orders", record.Fatal)
		job("orders", record.Warn)

		// The same holds for each command.
		job("refunds", record.Warn, "WARN")
		job("refunds", record.Error, "ERROR")

		// Warnings do not interrupt the silence of the error.
		for range 2 {
			time.Sleep(40 * time.Minute)
			job("orders", record.Warn)
		}
		job("orders", record.Error, "ERROR")
	})
}
