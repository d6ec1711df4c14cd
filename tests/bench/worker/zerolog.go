package main

import (
	"io"
	"time"

	"github.com/rs/zerolog"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// zerologTo is the encoder of those peers that bring none of their own.
func (worker) zerologTo(w io.Writer) zerolog.Logger {
	zerolog.TimeFieldFormat = time.RFC3339Nano
	return zerolog.New(w).With().Timestamp().Str("logger", "etl.load").Logger()
}

func (w worker) log(l *zerolog.Logger, msg string, i int) {
	level := zerolog.InfoLevel
	if job.IsWarning(i) {
		level = zerolog.WarnLevel
	}
	l.WithLevel(level).Int("rows", i).Str("table", "orders").Float64("took", 0.25).
		Str("app", "bench").Int("worker", w.Worker).Str("run", "4fK9xQ2LmP").Int("seq", i+1).Msg(msg)
}
