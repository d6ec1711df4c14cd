package opentelemetry

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const programHead = `package main

import (
	"context"
	"log/slog"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/sirupsen/logrus"
)
`

const programTail = `
func main() { publisher.MainWith(configure, run) }

func run(ctx context.Context, pub *publisher.Publisher) error {
	slog.SetDefault(slog.New(pub.SlogHandler()))
	pub.InstallLogrus(nil)
	slog.InfoContext(ctx, "untraced")
	ids := trace.SpanContextConfig{TraceID: trace.TraceID{15: 1}, SpanID: trace.SpanID{7: 2}}
	ctx = trace.ContextWithSpanContext(ctx, trace.NewSpanContext(ids))
	slog.InfoContext(ctx, "by slog")
	logrus.WithContext(ctx).Info("by logrus")
	return nil
}
`

func TestGuideLinksGoRecordsToTraces(t *testing.T) {
	dir := t.TempDir()
	recipe := listing.Read(t, "../../docs/guides/opentelemetry.md").With("SpanContextFromContext").Text
	source := testutil.WriteFile(t, filepath.Join(dir, "traced.go"), programHead+recipe+programTail)
	build(t, dir, source)
	job := exec.Command(filepath.Join(dir, "logbraid"), "run", "--strict", "--", "./traced")
	job.Dir = dir
	job.Env = []string{"HOME=" + t.TempDir()}
	if out, err := job.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	log := testutil.ReadFile(t, filepath.Join(dir, "logs", "app.jsonl"))
	const ids = `"trace_id":"0{31}1","span_id":"0{15}2"`
	for _, want := range []string{`"untraced","app"`, `"by slog",` + ids, `"by logrus",` + ids} {
		if !regexp.MustCompile(want).MatchString(log) {
			t.Errorf("want %s in\n%s", want, log)
		}
	}
}
