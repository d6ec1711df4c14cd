package relay

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
)

func TestNotesReachOnlyTheDefaultLoggerOfTheSupervisor(t *testing.T) {
	var pipe bytes.Buffer
	relay := newJSONLogger(&pipe)
	relay.WarnContext(diagnostics.Note{Msg: "fuller", Do: "act"}.In(t.Context()), "first", "error", "EOF")
	relay.WarnContext(diagnostics.Note{Omit: true}.In(t.Context()), "again")

	var standard, own strings.Builder
	for line := range bytes.Lines(pipe.Bytes()) {
		forwardJSON(line, diagnostics.Sentences(&standard, slog.LevelWarn))
		forwardJSON(line, slog.New(slog.NewTextHandler(&own, nil)))
	}
	if want := "logbraid: warning: fuller (EOF); act\n"; standard.String() != want {
		t.Errorf("default logger: got %q, want %q", &standard, want)
	}
	if got := own.String(); !strings.Contains(got, "WARN msg=first error=EOF\n") || !strings.Contains(got, "WARN msg=again\n") {
		t.Errorf("own logger: got %q, want both events as they were logged", got)
	}
}
