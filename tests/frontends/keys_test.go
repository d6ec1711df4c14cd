package frontends

import (
	"errors"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/logbraid/logbraid/pkg/publisher"
)

func TestZapWithOtherKeys(t *testing.T) {
	renamed := zap.NewProductionEncoderConfig()
	renamed.LevelKey, renamed.MessageKey, renamed.TimeKey = "sev", "text", "at"
	at := time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		encoder zapcore.EncoderConfig
		keys    publisher.Keys
	}{
		"development": {encoder: zap.NewDevelopmentEncoderConfig()},
		"renamed":     {renamed, publisher.Keys{Level: "sev", Msg: "text", Time: "at"}},
	} {
		got := collectRecords(t, func(p *publisher.Publisher) {
			core := zapcore.NewCore(zapcore.NewJSONEncoder(c.encoder), p.Writer(publisher.LineOptions{Keys: c.keys}), zap.DebugLevel)
			entry := zap.New(core, zap.AddCaller(), zap.AddStacktrace(zap.ErrorLevel)).Named("etl").Check(zap.ErrorLevel, "failed")
			entry.Time = at
			entry.Write(zap.Error(errors.New("no table")))
		})
		r := got[0]
		stack, _ := r["stack"].(string)
		caller, _ := r["caller"].(string)
		if r["level"] != "error" || r["msg"] != "failed" || r["logger"] != "etl" || r["error"] != "no table" || r["time"] != "2026-11-21T10:00:00.000000000Z" ||
			!strings.Contains(stack, "TestZapWithOtherKeys") || !strings.Contains(caller, "keys_test.go:") {
			t.Errorf("%s: %v", name, r)
		}
	}
}
