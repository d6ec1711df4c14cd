package frontends

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/sirupsen/logrus"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const secret = "hunter2-s3cret"

// nestRandomly puts v into so many structs, maps and lists.
func nestRandomly(random *rand.Rand, v any, depth int) any {
	for range depth {
		v = []any{map[string]any{"k": v, "n": 1}, []any{0, v}, struct{ Field any }{v}, &struct{ A, B any }{"a\nb", v}}[random.IntN(4)]
	}
	return v
}

func TestRedactedValueIsInNoFile(t *testing.T) {
	dir, ctx := t.TempDir(), t.Context()
	m, err := embedded.Start(ctx, embedded.Config{Dir: dir})
	testutil.Must(t, err)
	defer m.Close(ctx)
	cfg, err := publisher.ConfigFromEnv(m.WorkerEnv("w1"))
	testutil.Must(t, err)
	cfg.MaxRecord, cfg.Fields = 8<<10, "trial=17 password="+secret
	cfg.ReplaceAttr = func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == "password" {
			a.Value = slog.StringValue("***")
		}
		return a
	}
	p, err := publisher.New(cfg)
	testutil.Must(t, err)
	defer p.Close(ctx)
	w := p.Writer(publisher.LineOptions{})
	zapWith := func(encoder func(zapcore.EncoderConfig) zapcore.Encoder) *zap.Logger {
		return zap.New(zapcore.NewCore(encoder(zap.NewProductionEncoderConfig()), w, zap.InfoLevel))
	}
	s, l, z := slog.New(p.SlogHandler()), hookedLogrus(p), zerolog.New(w)
	frontEnds := []func(msg, key string, v any){
		func(msg, key string, v any) { p.Logger("").Info(msg, slog.Any(key, v), slog.Any(key, v)) },
		func(msg, key string, v any) { s.With(key, v).WithGroup("g").Info(msg, slog.Group(key, "v", v)) },
		func(msg, key string, v any) { l.WithFields(logrus.Fields{key: v}).Info(msg) },
		func(msg, key string, v any) { zapWith(zapcore.NewJSONEncoder).Info(msg, zap.Any(key, v)) },
		func(msg, key string, v any) { zapWith(zapcore.NewConsoleEncoder).Info(msg, zap.Any(key, v)) },
		func(msg, key string, v any) { z.Info().Interface(key, v).Msg(msg) },
		func(msg, _ string, v any) { slog.New(slog.NewTextHandler(w, nil)).Info(msg, "password", v) },
		func(msg, _ string, v any) {
			slog.New(slog.NewTextHandler(w, nil)).WithGroup("g").Info(msg, "password", v)
		},
		func(msg, key string, v any) {
			zapWith(zapcore.NewConsoleEncoder).WithOptions(zap.AddStacktrace(zap.InfoLevel)).Info("two\n"+msg, zap.Any(key, v))
		},
		func(msg, key string, v any) {
			indented, _ := json.MarshalIndent(v, "", " ")
			z.Info().RawJSON(key, indented).Msg(msg)
		},
		func(msg, key string, v any) {
			line, _ := json.Marshal(map[string]any{"msg": msg, key: v})
			p.Lines(ctx, bytes.NewReader(line), publisher.LineOptions{})
		},
	}
	const seeds = 60
	for seed := range uint64(seeds) {
		random := rand.New(rand.NewPCG(seed, 29))
		key, v := "password", nestRandomly(random, secret, random.IntN(4))
		if depth := []int{0, 1, 2, 7, 99, 130, 400}[random.IntN(7)]; depth > 0 {
			key, v = []string{"user", "error", "app", "stack"}[random.IntN(4)], nestRandomly(random, map[string]any{key: v}, depth-1)
		}
		for i, log := range frontEnds {
			log(fmt.Sprint("seed ", seed, " front end ", i, strings.Repeat(".", random.IntN(4)/3*20_000)), key, v)
		}
	}
	if err := p.Flush(ctx); err != nil || int(p.Stats().Acked) != seeds*len(frontEnds) {
		t.Errorf("%d records of %d events, %v", p.Stats().Acked, seeds*len(frontEnds), err)
	}
	masked := 0
	filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error { // the buffer file, too
		text, _ := os.ReadFile(path)
		if at := bytes.Index(text, []byte(secret)); at >= 0 {
			t.Errorf("%s: %.300q", path, text[bytes.LastIndexByte(text[:at], '\n')+1:])
		}
		masked += bytes.Count(text, []byte("***"))
		return nil
	})
	if masked < seeds*len(frontEnds) {
		t.Errorf("only %d masked values in the files", masked)
	}
}

func TestFieldsDoNotDisplaceTimeAndMessage(t *testing.T) {
	const other = "1999-01-01T00:00:00Z"
	sets := [][]string{{"time"}, {"msg"}, {"message"}, {"ts"}, {"time", "msg"}, {"time", "message"}, {"msg", "time", "message"}}
	began := time.Now().Add(-time.Second)
	got := collectRecords(t, func(p *publisher.Publisher) {
		w := p.Writer(publisher.LineOptions{})
		for _, keys := range sets {
			z := zap.New(zapcore.NewCore(zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig()), w, zap.InfoLevel))
			zl := zerolog.New(w).With().Timestamp().Logger()
			called := zl.With().Caller().Logger()
			a, b := zl.Info(), called.Info()
			for _, key := range keys {
				z, a, b = z.With(zap.String(key, other)), a.Str(key, other), b.Str(key, other)
			}
			z.Info("own")
			z.Named("n").WithOptions(zap.AddCaller()).Info("own")
			a.Msg("own")
			b.Msg("own")
		}
	})
	if len(got) != 4*len(sets) {
		t.Fatalf("%d records", len(got))
	}
	for i, r := range got {
		at, _ := time.Parse(time.RFC3339, r["time"].(string))
		if r["msg"] != "own" || at.Before(began) || strings.Count(fmt.Sprint(r), other) != len(sets[i/4]) {
			t.Errorf("fields %v: %v", sets[i/4], r)
		}
	}
}

func TestMultilineConsoleEntryIsOneRecord(t *testing.T) {
	got := collectRecords(t, func(p *publisher.Publisher) {
		w := p.Writer(publisher.LineOptions{})
		zapTo := func(to zapcore.WriteSyncer) *zap.Logger {
			return zap.New(zapcore.NewCore(zapcore.NewConsoleEncoder(zap.NewDevelopmentEncoderConfig()), to, zap.InfoLevel), zap.AddStacktrace(zap.ErrorLevel))
		}
		zapTo(zapcore.Lock(w)).Error("first\nsecond", zap.Int("rows", 120))
		zl := zerolog.New(zerolog.ConsoleWriter{Out: w})
		zl.Info().Msg("first\nsecond")

		buffered := &zapcore.BufferedWriteSyncer{WS: w, Size: 100} // two events fit
		defer buffered.Stop()
		for range 3 {
			zapTo(buffered).Info("event")
		}
	})
	if len(got) != 5 {
		t.Fatalf("%d records of 5 events: %v", len(got), got)
	}
	if r := got[0]; r["level"] != "error" || !strings.HasSuffix(r["msg"].(string), "first\nsecond\t{\"rows\": 120}") ||
		!strings.Contains(fmt.Sprint(r["stack"]), t.Name()) {
		t.Error(r)
	}
}
