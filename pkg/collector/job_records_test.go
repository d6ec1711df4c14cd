package collector

import (
	"log/slog"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func lastRecord() (record.Level, string, []slog.Attr) {
	return record.Info, "the end", []slog.Attr{slog.Int("exit_status", 4)}
}

func TestStartFieldsAndLastRecordAreWritten(t *testing.T) {
	b, dir := startServer(t), t.TempDir()
	log := &rig{t: t, logDir: dir}
	cfg := Config{Dir: dir, StartFields: []slog.Attr{slog.String("command", "load")}}
	cfg.options().LastRecord = lastRecord
	c := b.start(t, cfg)
	if got := log.read("app.jsonl"); !strings.Contains(got, `"command":"load"`) {
		t.Errorf("when Start returns, the log has %q; want a record with the command load", got)
	}
	p := b.publisher(t, "etl", "w1")
	p.log(2, record.Info, "l", "a")
	p.send()
	closeNow(t, c)
	lines := strings.Split(strings.TrimSpace(log.read("app.jsonl")), "\n")
	if len(lines) != 4 || !strings.Contains(lines[3], `"msg":"the end","exit_status":4`) || c.Stats().Written != 2 {
		t.Errorf(`got %d records counted of %q, want 2 counted of 4 lines, the last "the end" with exit status 4`,
			c.Stats().Written, lines)
	}
}

func TestCloseSucceedsIfLastRecordHitsFullDisk(t *testing.T) {
	fs := newFaultFS()
	cfg := Config{Dir: t.TempDir(), FSync: "never", fs: fs}
	cfg.options().LastRecord = func() (record.Level, string, []slog.Attr) {
		fs.failWith(syscall.ENOSPC)
		return lastRecord()
	}
	closeNow(t, startServer(t).start(t, cfg))
}
