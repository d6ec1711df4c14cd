package publisher

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestEveryEarlyLoggerFollowsTheDefault(t *testing.T) {
	withoutDefault(t)
	t.Setenv("LOGBRAID_FIELDS", "region=us")
	early := testutil.Value(FromEnv())
	native, ofSlog, ofLogrus, writer := early.Logger(""), slog.New(early.SlogHandler()), logrus.New(), early.Writer(LineOptions{})
	early.InstallLogrus(ofLogrus)
	if native.Enabled(record.Debug) {
		t.Fatal("debug is enabled before SetDefault")
	}

	for _, region := range []string{"eu", "asia"} {
		next, c := newCapture(t, Config{Levels: "debug", Fields: "region=" + region, ReplaceAttr: usualSlogRules})
		SetDefault(next)
		native.Debug("m", slog.String("password", "s3cret"))
		ofSlog.Debug("m", "password", "s3cret")
		ofLogrus.WithField("password", "s3cret").Debug("m")
		fmt.Fprintln(writer, `{"level":"debug","msg":"m","password":"s3cret"}`)
		got := c.records(t, next)
		if len(got) != 4 {
			t.Fatalf("got %v, want a record from each of 4 loggers", got)
		}
		for _, r := range got {
			testutil.CheckFields(t, r, map[string]any{"region": region, "password": "***"})
		}
	}
}

func TestEarlyLoggerGetsFieldsOutsideItsGroup(t *testing.T) {
	withoutDefault(t)
	early := slog.New(Default().SlogHandler()).WithGroup("request")
	next, c := newCapture(t, Config{Fields: "region=eu"})
	SetDefault(next)
	early.Info("served", "id", 7)
	testutil.CheckFields(t, c.one(t, next), map[string]any{"region": "eu"})
}

func TestEarlyLoggerStaysRedactedAfterDefaultHasClosed(t *testing.T) {
	for name, cfg := range map[string]Config{
		"ReplaceAttr":     {ReplaceAttr: usualSlogRules},
		"ReplaceOriginal": {ReplaceOriginal: usualSlogRules},
	} {
		t.Run(name, func(t *testing.T) {
			withoutDefault(t)
			early := testutil.Value(FromEnv()).Logger("")
			var console testutil.Buffer
			cfg.Console = &console
			configured := testutil.Value(New(cfg))
			SetDefault(configured)
			testutil.Must(t, configured.Close(t.Context()))
			early.Warn("early", slog.String("password", "s3cret"))
			Warn("root", slog.String("password", "s3cret"))
			wantOnConsole(t, &console, "early password=***", "root password=***")
		})
	}
}

func TestPublisherFromNewIgnoresTheDefault(t *testing.T) {
	withoutDefault(t)
	var console testutil.Buffer
	own := testutil.Value(New(Config{Console: &console}))
	SetDefault(own)
	SetDefault(testutil.Value(New(Config{Console: io.Discard})))
	own.Logger("").Info("still here")
	wantOnConsole(t, &console, "still here")
	if own.current().closed.Load() {
		t.Error("SetDefault has closed a publisher of the program")
	}
}

func TestNoRecordIsLostWhileTheDefaultChanges(t *testing.T) {
	withoutDefault(t)
	var console testutil.Buffer
	log := testutil.Value(FromEnvWith(logTo(&console))).Logger("")
	var loggers sync.WaitGroup
	for range 4 {
		loggers.Go(func() {
			for range 500 {
				log.Info("counted")
			}
		})
	}
	for range 20 {
		testutil.Must(t, testutil.Value(FromEnvWith(logTo(&console))).Close(t.Context()))
	}
	loggers.Wait()
	if got := strings.Count(console.String(), "counted"); got != 2000 {
		t.Errorf("got %d records, want 2000", got)
	}
}

func TestLogCallThroughTheDefaultDoesNotAllocate(t *testing.T) {
	withoutDefault(t)
	log := Default().Logger("db").With(slog.Int("shard", 1))
	SetDefault(newDiscardPublisher(t, NoBufferDir))
	if allocs := testing.AllocsPerRun(1000, func() { log.Info("m", slog.Int("rows", 120)); Info("m") }); allocs > 0 && !testutil.Race {
		t.Errorf("got %v allocations, want 0", allocs)
	}
}

func TestSecondInstallLogrusKeepsTheProgramsLevel(t *testing.T) {
	withoutDefault(t)
	l := logrus.New()
	Default().InstallLogrus(l)
	next, c := newCapture(t, Config{Levels: "db=debug"})
	SetDefault(next)
	next.InstallLogrus(l)
	next.SetLevel("cache", record.Trace)
	l.Debug("unwanted")
	l.WithField(loggerKey, "db").Debug("query")
	if got := c.one(t, next); got["msg"] != "query" {
		t.Errorf("got %q, want the record of db", got["msg"])
	}
}
