package publisher

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// All invalid settings are reported at once, each with its variable.
func TestConfigReportsAllProblems(t *testing.T) {
	_, err := New(Config{
		App:          strings.Repeat("a", maxNameLen+1),
		Prefix:       "logs.*",
		Levels:       "loud",
		Buffer:       1,
		Overflow:     "explode",
		BlockTimeout: -1,
		Batch:        1,
		MaxRecord:    1,
		CloseTimeout: -1,
		NATS:         natsserver.Config{URL: "not a url"},
	})
	got := map[string]bool{}
	for _, p := range problem.FromError(err) {
		got[p.Setting] = true
	}
	for _, name := range strings.Fields(`APP PREFIX LEVELS BUFFER OVERFLOW BLOCK_TIMEOUT BATCH MAX_RECORD CLOSE_TIMEOUT NATS_URL`) {
		if !got["LOGBRAID_"+name] {
			t.Errorf("want a problem with LOGBRAID_%s, got %v", name, err)
		}
	}
}

func TestMaxRecordIsAtMostHalfTheBuffer(t *testing.T) {
	if c := (Config{Buffer: 100 << 10}).withDefaults(); c.MaxRecord != 50<<10 {
		t.Errorf("max record %d, want 50 KiB", c.MaxRecord)
	}
	if err := (Config{Buffer: 100 << 10, MaxRecord: 60 << 10}).Validate(); err == nil {
		t.Error("a record may be longer than half of the buffer")
	}
	if c := (Config{}).withDefaults(); c.Validate() != nil || c.Buffer != defaultBufferSize || c.MaxRecord != defaultMaxRecord ||
		c.Worker == "" || c.App == "" || c.Overflow != "block" || c.BlockTimeout != defaultTimeout {
		t.Errorf("got defaults %+v, want a valid config with an app, a worker, buffer %v, max record %v, "+
			"overflow block and timeout %v",
			c, defaultBufferSize, defaultMaxRecord, defaultTimeout)
	}
}

// The variables of the nats CLI belong to the server that the program uses for its own work.
func TestWorkerIgnoresNATSVariables(t *testing.T) {
	own := []string{"NATS_URL=nats://127.0.0.1:1", "NATS_USER=billing", "NATS_PASSWORD=hunter2", "NATS_CA=/no/such"}
	for _, url := range []string{"", "nats://127.0.0.1:2"} {
		cfg, err := ConfigFromEnv(append(own, "LOGBRAID_NATS_URL="+url))
		if want := (natsserver.Config{URL: url}); err != nil || cfg.NATS != want {
			t.Errorf("got %+v, %v; want %+v", cfg.NATS, err, want)
		}
	}
}

func TestConfigFromEnv(t *testing.T) {
	cfg, err := ConfigFromEnv([]string{
		"LOGBRAID_NATS_URL=nats://127.0.0.1:4222", "LOGBRAID_APP=etl", "LOGBRAID_WORKER=w3", "LOGBRAID_BUFFER=128KiB",
		"LOGBRAID_BUFFER_DIR=/var/lib/etl", "LOGBRAID_OVERFLOW=shed", "LOGBRAID_BLOCK_TIMEOUT=250ms",
		"LOGBRAID_LEVELS=warn,etl=debug", "LOGBRAID_NATS_INBOX=_INBOX_w3",
	})
	testutil.Must(t, err)
	if cfg.App != "etl" || cfg.Worker != "w3" || cfg.Buffer != 128<<10 || cfg.BufferDir != "/var/lib/etl" || cfg.Overflow != "shed" ||
		cfg.BlockTimeout != 250*time.Millisecond || cfg.Levels != "warn,etl=debug" || cfg.NATS.Inbox != "_INBOX_w3" || !cfg.NATS.Configured() {
		t.Errorf("got %+v, want app etl, worker w3, a 128 KiB buffer in /var/lib/etl, overflow shed, "+
			"timeout 250ms, levels warn,etl=debug, and NATS configured with inbox _INBOX_w3",
			cfg)
	}

	_, err = ConfigFromEnv([]string{"LOGBRAID_BUFFER=0", "LOGBRAID_BATCH=lots", "LOGBRAID_LEVELS=loud"})
	for _, want := range []string{"LOGBRAID_BUFFER=", "LOGBRAID_BATCH=", "LOGBRAID_LEVELS="} {
		if err == nil || strings.Count(err.Error(), want) != 1 {
			t.Errorf("want %s once in the error, got %v", want, err)
		}
	}
}

// A newer master may have set the variable, so a worker continues.
func TestUnknownVariableIsAWarning(t *testing.T) {
	cfg, err := ConfigFromEnv([]string{"LOGBRAID_BUFER_DIR=x"})
	testutil.Must(t, err)
	var diagnostic bytes.Buffer
	cfg.Diagnostics = slog.New(slog.NewTextHandler(&diagnostic, nil))
	cfg.Console = io.Discard
	if _, err := New(cfg); err != nil || !strings.Contains(diagnostic.String(), "level=WARN") || !strings.Contains(diagnostic.String(), "did you mean LOGBRAID_BUFFER_DIR?") {
		t.Errorf("got error %v and diagnostics %q, want no error and a warning that suggests LOGBRAID_BUFFER_DIR",
			err, diagnostic.String())
	}
}

// An unset variable has the default that docs/reference/settings.md documents.
func TestDefaultsAreAsDocumented(t *testing.T) {
	var documented Config
	var environ []string
	for _, s := range settings.Settings(&documented) {
		if def, _, _ := strings.Cut(s.Default, ";"); !strings.ContainsAny(def, " /") {
			environ = append(environ, s.Variable+"="+def)
		}
	}
	testutil.Must(t, settings.Load(settings.Source{Environ: environ}, &documented).JoinProblems())
	want, got := Config{Levels: "info"}.withDefaults(), documented.withDefaults()
	want.Diagnostics = got.Diagnostics
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got documented %+v\nwant the actual %+v", got, want)
	}
}

func TestConsole(t *testing.T) {
	var out bytes.Buffer
	p, err := New(Config{App: "etl", Worker: "w3", Console: &out})
	testutil.Must(t, err)
	p.Logger("etl.load").Warn("row \x1b[2J odd", slog.Int("rows", 3))
	p.Logger("etl.load").Debug("not shown")
	lines := strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
	if len(lines) != 1 || !strings.HasSuffix(lines[0], `WARN  etl.load[w3] row \x1b[2J odd rows=3`) {
		t.Errorf("got %q, want one line that ends in %q", lines, `WARN etl.load[w3] row \x1b[2J odd rows=3`)
	}
	ctx := context.Background()
	if err := p.Flush(ctx); err != nil {
		t.Error(err)
	}
	if err := p.Close(ctx); err != nil {
		t.Error(err)
	}
	p.Logger("x").Error("late")
	if s := p.Stats(); s.Logged != 1 || s.Acked != 1 || s.Refused != 1 {
		t.Errorf("got %+v, want 1 logged, 1 acked and 1 refused", s)
	}
	if err := p.Flush(ctx); !errors.Is(err, ErrClosed) {
		t.Errorf("flush after close: got %v, want ErrClosed", err)
	}
	if err := p.Close(ctx); err != nil {
		t.Errorf("second close: %v", err)
	}
}

// A name that makes the line's tail unusually long leaves less room for the record, and the line still fits.
func TestLongAppAndWorkerNamesFitMaxRecord(t *testing.T) {
	var out bytes.Buffer
	name := strings.Repeat("\x01", maxNameLen) // six bytes each in JSON
	p, err := New(Config{App: name, Worker: name, Console: &out, MaxRecord: 8 << 10})
	testutil.Must(t, err)
	line := encode.GetLine()
	line.Start(time.Now(), record.Info, "x", strings.Repeat("m", 20<<10))
	body := line.Finish(p.current().maxLineLen)
	if n := len(wire.AppendSeqEnd(wire.AppendTrailer(bytes.Clone(body), p.current().id), 1<<62)); n > 8<<10 {
		t.Errorf("got %d bytes, want at most 8 KiB", n)
	}
	line.Free()
}
