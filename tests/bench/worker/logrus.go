package main

import (
	"io"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// logWithLogrus is the log call of all logrus contestants.
func logWithLogrus(msg string, i int) {
	level := logrus.InfoLevel
	if job.IsWarning(i) {
		level = logrus.WarnLevel
	}
	logrus.WithFields(logrus.Fields{"rows": i, "table": "orders", "took": 0.25}).Log(level, msg)
}

// logrusTo makes logrus write JSON to out, and returns the log call.
func logrusTo(out io.Writer) func(msg string, i int) {
	logrus.SetFormatter(&logrus.JSONFormatter{TimestampFormat: time.RFC3339Nano})
	logrus.SetOutput(out)
	return logWithLogrus
}
