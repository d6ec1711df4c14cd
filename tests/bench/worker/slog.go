package main

import (
	"context"
	"io"
	"log/slog"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// logWithSlog is the log call of all slog contestants.
func logWithSlog(msg string, i int) {
	level := slog.LevelInfo
	if job.IsWarning(i) {
		level = slog.LevelWarn
	}
	slog.Log(context.Background(), level, msg, "rows", i, "table", "orders", "took", 0.25)
}

// slogTo makes slog write JSON to out, and returns the log call.
func slogTo(out io.Writer) func(msg string, i int) {
	slog.SetDefault(slog.New(slog.NewJSONHandler(out, nil)))
	return logWithSlog
}
