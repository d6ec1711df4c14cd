package publisher

import (
	"bytes"
	"io"
	"testing"

	"github.com/sirupsen/logrus"
)

// BenchmarkLogrusFormatters measures a logrus call by the logger's formatter, which must be run if it may mask.
func BenchmarkLogrusFormatters(b *testing.B) {
	p := newDiscardPublisher(b, b.TempDir())
	addHook := func(l *logrus.Logger) { l.AddHook(p.LogrusHook()) }
	text := new(logrus.TextFormatter)
	mask := formatFunc(func(e *logrus.Entry) ([]byte, error) {
		line, err := text.Format(e)
		return bytes.ReplaceAll(line, []byte("orders"), []byte("***")), err
	})
	for _, c := range []struct {
		name      string
		formatter logrus.Formatter
		connect   func(*logrus.Logger)
	}{
		{"stock-text", text, p.InstallLogrus},
		{"stock-json", new(logrus.JSONFormatter), p.InstallLogrus},
		{"stock-hook", text, addHook},
		{"custom", formatFunc(text.Format), p.InstallLogrus},
		{"custom-without-fields", formatFunc(func(e *logrus.Entry) ([]byte, error) { return []byte(e.Message), nil }), p.InstallLogrus},
		{"custom-mask", mask, p.InstallLogrus},
	} {
		b.Run(c.name, func(b *testing.B) {
			l := logrus.New()
			l.SetOutput(io.Discard)
			l.SetFormatter(c.formatter)
			c.connect(l)
			b.ReportAllocs()
			for b.Loop() {
				l.WithFields(logrus.Fields{"rows": 120, "table": "orders", "took": 0.25}).Info(benchMessage)
			}
		})
	}
}
