// Sdk logs through the OpenTelemetry SDK for Go, which it configures by the standard variables alone.
package main

import (
	"context"
	"flag"
	"log"
	"log/slog"
	"strings"

	"go.opentelemetry.io/contrib/bridges/otelslog"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploghttp"
	sdk "go.opentelemetry.io/otel/sdk/log"
	"go.opentelemetry.io/otel/trace"
)

func main() {
	orders, size := flag.Int("orders", 2000, "records to log"), flag.Int("size", 0, "bytes of text in each")
	flag.Parse()
	ctx := context.Background()
	exporter, err := otlploghttp.New(ctx)
	if err != nil {
		log.Fatal(err)
	}
	provider := sdk.NewLoggerProvider(sdk.WithProcessor(sdk.NewBatchProcessor(exporter)))
	logger := otelslog.NewLogger("orders", otelslog.WithLoggerProvider(provider))
	for i := range *orders {
		logger.Info("order placed", "n", i, "text", strings.Repeat("x", *size))
	}
	traced := trace.ContextWithSpanContext(ctx, trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{15: 1}, SpanID: trace.SpanID{7: 2}}))
	logger.ErrorContext(traced, "payment failed", "id", int64(1<<53+1), slog.Group("card", "valid", false),
		"exception.type", "Declined", "exception.message", "no funds at pg://u:s3cret@db", "exception.stacktrace", "at pay\nat main")
	if err := provider.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
}
