package main

import (
	"io"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// logWithLogrus is the log call of both logrus contestants.
func logWithLogrus(msg string, i int) {
	level := logrus.InfoLevel
	if job.IsWarning(i) {
		level = logrus.WarnLevel
	}
	logrus.WithFields(logrus.Fields{"rows": i, "table": "orders", "took": 0.25}).Log(level, msg)
}

// appendLogrus writes only the fields of the call, and so less than logbraid, which adds app, worker, run and seq.
func (w worker) appendLogrus() error {
	return w.appendToFile(func(file io.Writer) func(string, int) {
		logrus.SetFormatter(&logrus.JSONFormatter{TimestampFormat: time.RFC3339Nano})
		logrus.SetOutput(file)
		return logWithLogrus
	})
}
