package publisher

import (
	"log/slog"

	"github.com/logbraid/logbraid/pkg/record"
)

// processRoot is the root logger of the process's handle.
var processRoot = processHandle.Logger("")

// rootLogger returns the logger of the package-level functions.
func rootLogger() *Logger {
	ensureDefaultRun()
	return processRoot
}

// Each function calls Logger.log itself, so that the caller is always the same number of frames away.

// Trace logs at level trace through the root logger of [Default].
func Trace(msg string, attrs ...slog.Attr) {
	if l := rootLogger(); l.Enabled(record.Trace) {
		l.log(record.Trace, msg, attrs)
	}
}

// Debug logs at level debug through the root logger of [Default].
func Debug(msg string, attrs ...slog.Attr) {
	if l := rootLogger(); l.Enabled(record.Debug) {
		l.log(record.Debug, msg, attrs)
	}
}

// Info logs at level info through the root logger of [Default].
func Info(msg string, attrs ...slog.Attr) {
	if l := rootLogger(); l.Enabled(record.Info) {
		l.log(record.Info, msg, attrs)
	}
}

// Warn logs at level warn through the root logger of [Default].
func Warn(msg string, attrs ...slog.Attr) {
	if l := rootLogger(); l.Enabled(record.Warn) {
		l.log(record.Warn, msg, attrs)
	}
}

// Error logs at level error through the root logger of [Default].
func Error(msg string, attrs ...slog.Attr) {
	if l := rootLogger(); l.Enabled(record.Error) {
		l.log(record.Error, msg, attrs)
	}
}

// Critical is [Logger.Critical] of the root logger of [Default].
func Critical(msg string, attrs ...slog.Attr) {
	if l := rootLogger(); l.Enabled(record.Fatal) {
		l.withExitFlush().log(record.Fatal, msg, attrs)
	}
}

// Exception is [Logger.Exception] of the root logger of [Default].
func Exception(err error, msg string, attrs ...slog.Attr) {
	if l := rootLogger(); l.Enabled(record.Error) {
		l.log(record.Error, msg, withStack(err, attrs))
	}
}
