package collector

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
)

// Start reports all invalid settings in one error, and leaves nothing behind.
func TestStartReportsEveryProblem(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "logs")
	ignore := func(Lines) error { return nil }
	_, err := Start(t.Context(), Config{
		Dir:      dir,
		Prefix:   "logs.>",
		NATS:     natsconn.Config{URL: "http://h"},
		FSync:    "sometimes",
		Handlers: []string{"syslog://x", "file://a.log?level=loud&keep=x", "json://" + dir + "/b.jsonl", "json://" + dir + "/./b.jsonl", "json://" + dir + "/rejected.jsonl", "file://" + dir + "/.logbraid/x.log", "file://c.log?format=xml", "file://other/d.log", "otlp://h", "otlp://h"},
		Extra:    []UserHandler{{Name: "x"}, {Name: "y", Handle: ignore}, {Name: "y", Handle: ignore}},
		Delivery: "carrier", Stream: StreamConfig{Name: "a.b", MaxBytes: 10, Keep: "soon", Compression: "zip"},
	})
	for _, want := range []string{
		"LOGBRAID_PREFIX", "LOGBRAID_FSYNC", "LOGBRAID_NATS_URL", "syslog://x", "loud", "number of files", "same file as", "same address",
		"reserved for the collector", ".logbraid", `format \"xml\"`, "lacks a name", "two handlers",
		"is not in the log directory", "LOGBRAID_DELIVERY", "LOGBRAID_STREAM=", "LOGBRAID_STREAM_MAX_BYTES", "LOGBRAID_STREAM_KEEP", "LOGBRAID_STREAM_COMPRESSION",
	} {
		if err == nil || !strings.Contains(err.Error(), want) && !strings.Contains(err.Error(), strings.ReplaceAll(want, `\`, "")) {
			t.Errorf("want %q in the error, got:\n%v", want, err)
		}
	}
	var l problem.List
	if !errors.As(err, &l) || len(l) != 19 {
		t.Errorf("%d problems, want 19", len(l))
	}
	if names, _ := filepath.Glob(dir); names != nil {
		t.Error("the log directory was made")
	}
	err = Config{Dir: t.TempDir(), Stream: StreamConfig{MaxBytes: 4 << 20, Keep: "4MiB"}}.Validate()
	if err == nil || !strings.Contains(err.Error(), "more than half") {
		t.Errorf(`as much kept as there is room: got %v, want an error with "more than half"`, err)
	}
	dir = t.TempDir()
	err = Config{Dir: dir, Handlers: []string{"json://" + dir + "/{logger}.jsonl", "json://" + dir + "/bad.jsonl?level=warn", "otlp://h?level=info"}}.Validate()
	if err == nil || !strings.Contains(err.Error(), "needs a JSON file") {
		t.Errorf(`nothing to read for otlp: got %v, want an error with "needs a JSON file"`, err)
	}
}
