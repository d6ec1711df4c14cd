package collector_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"
	logrustest "github.com/sirupsen/logrus/hooks/test"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func startMaster(t *testing.T, extra ...collector.UserHandler) *embedded.Master {
	cfg := embedded.Config{Dir: t.TempDir(), ConsoleErr: io.Discard, Extra: extra}
	return testutil.Value(embedded.Start(t.Context(), cfg))
}

// decodeProgramFields decodes JSON lines, without the time and what logbraid adds.
func decodeProgramFields(t *testing.T, r io.Reader) (all []map[string]any) {
	d := json.NewDecoder(r)
	d.UseNumber()
	for d.More() {
		var fields map[string]any
		testutil.Must(t, d.Decode(&fields))
		for _, key := range []string{"time", "caller", "app", "worker", "run", "seq"} {
			delete(fields, key)
		}
		all = append(all, fields)
	}
	return all
}

func TestToSlogEqualsTheHandlerInTheWorker(t *testing.T) {
	var direct, collected bytes.Buffer
	options := &slog.HandlerOptions{Level: slog.LevelWarn}
	adapter := collector.ToSlog("json", slog.NewJSONHandler(&collected, options))
	adapter.Filter.Workers = []string{"w1"}
	m := startMaster(t, adapter)
	pub := testutil.Value(m.Publisher("w1"))
	logger := slog.New(slog.NewMultiHandler(pub.SlogHandler(), slog.NewJSONHandler(&direct, options)))
	for i := range 200 {
		logger.Info("not enabled")
		logger.Warn("two\nlines", "id", int64(math.MaxInt64)-int64(i), "list", []any{0.5, nil}, "empty", struct{}{})
		logger.Error("failed", "error", io.EOF, slog.Group("req", "ok", true, slog.Group("peer", "port", i)))
	}
	testutil.Must(t, m.Close(t.Context()))
	got, want := decodeProgramFields(t, &collected), decodeProgramFields(t, &direct)
	if len(got) != 400 || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func lineAtLevel(level string) collector.Lines {
	return collector.Lines(`{"time":"2026-11-21T10:00:00.000000000Z","level":"` + level +
		`","logger":"","msg":"m","req":{"id":7},"error":"no"}` + "\n")
}

func TestAdaptersKeepLevelsErrorsAndGroups(t *testing.T) {
	for level, slogName := range map[string]string{
		"trace": "DEBUG-4", "debug": "DEBUG", "info": "INFO", "warn": "WARN",
		"error": "ERROR", "fatal": "ERROR+4", "panic": "ERROR+8",
	} {
		var out strings.Builder
		h := slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug - 4})
		testutil.Must(t, collector.ToSlog("s", h).Handle(lineAtLevel(level)))
		want := "time=2026-11-21T10:00:00.000Z level=" + slogName + " msg=m error=no req.id=7 seq=0\n"
		if out.String() != want {
			t.Errorf("got %q, want %q", &out, want)
		}
		hook := new(logrustest.Hook)
		testutil.Must(t, collector.ToLogrus("l", hook).Handle(lineAtLevel(level)))
		e := hook.LastEntry()
		if e.Level != testutil.Value(logrus.ParseLevel(level)) || !reflect.DeepEqual(e.Data["error"], errors.New("no")) {
			t.Errorf("got %+v, want level %s and an error value", e, level)
		}
	}
}

type infoHook func(*logrus.Entry) error

func (infoHook) Levels() []logrus.Level       { return []logrus.Level{logrus.InfoLevel} }
func (h infoHook) Fire(e *logrus.Entry) error { return h(e) }

func TestFailureOfAHookCostsOneRecord(t *testing.T) {
	var got []string
	adapter := collector.ToLogrus("hook", infoHook(func(e *logrus.Entry) error {
		switch e.Message {
		case "panic":
			panic("no")
		case "fail":
			return io.EOF
		}
		got = append(got, e.Message)
		return nil
	}))
	adapter.Filter.Workers = []string{"w1"}
	m := startMaster(t, adapter)
	logger := slog.New(testutil.Value(m.Publisher("w1")).SlogHandler())
	for _, msg := range []string{"a", "panic", "b", "fail", "c"} {
		logger.Info(msg)
		logger.Warn("not a level of the hook")
	}
	testutil.Must(t, m.Close(t.Context()))
	handlers := m.Stats().Collector.Handlers
	if failed := handlers[len(handlers)-1].Errors; failed != 2 || !slices.Equal(got, []string{"a", "b", "c"}) {
		t.Errorf("got %q and %d errors, want a, b, c and 2", got, failed)
	}
}

func TestAdaptersThatWouldLoopAreRefused(t *testing.T) {
	m := startMaster(t)
	defer m.Close(t.Context())
	pub := testutil.Value(m.Publisher("w1"))
	for _, tt := range []struct {
		adapter collector.UserHandler
		want    string
	}{
		{collector.ToSlog("built-in", slog.Default().Handler()), "would loop"},
		{collector.ToSlog("ours", pub.SlogHandler()), "would loop"},
		{collector.ToSlog("derived", pub.SlogHandler().WithGroup("g")), "would loop"},
		{collector.ToLogrus("our hook", pub.LogrusHook()), "would loop"},
		{collector.ToSlog("no handler", nil), "nil handler"},
		{collector.ToLogrus("no hook", nil), "nil handler"},
	} {
		_, err := embedded.Start(t.Context(), embedded.Config{Dir: t.TempDir(), Extra: []collector.UserHandler{tt.adapter}})
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want %q", tt.adapter.Name, err, tt.want)
		}
	}
}
