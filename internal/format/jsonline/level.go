package jsonline

import (
	"log/slog"
	"strconv"
	"strings"
)

// The levels, numbered as record.Level. 0 is no level.
const (
	LevelTrace = iota + 1
	LevelDebug
	LevelInfo
	LevelWarn
	LevelError
	LevelFatal
	LevelPanic
)

// LevelNames holds the level names, indexed as record.Level, least severe first.
var LevelNames = [...]string{"", "trace", "debug", "info", "warn", "error", "fatal", "panic"}

// LevelOf returns the level number for a level name of any common logger, or 0 if word is none. It ignores case, and accepts
// abbreviations and single letters.
func LevelOf(word []byte) int8 {
	var low [13]byte
	if len(word) > len(low) {
		return 0
	}
	for i, c := range word {
		low[i] = c | ' '
	}
	switch string(low[:len(word)]) {
	case "trace", "trac", "trce", "trc", "verbose", "silly", "finer", "finest", "t", "v":
		return LevelTrace
	case "debug", "debu", "dbug", "dbg", "fine", "d":
		return LevelDebug
	case "info", "inf", "information", "informational", "notice", "noti", "note", "log", "config", "i", "n":
		return LevelInfo
	case "warning", "warn", "warni", "wrn", "w":
		return LevelWarn
	case "error", "erro", "eror", "err", "severe", "fail", "e":
		return LevelError
	case "fatal", "fata", "ftl", "critical", "criti", "crit", "alert", "f", "c":
		return LevelFatal
	case "panic", "pani", "pnc", "dpanic", "emerg", "emergency", "p":
		return LevelPanic
	}
	return 0
}

// ParseLevel is [LevelOf] for all the spellings of record.ParseLevel.
func ParseLevel(s string) int8 {
	s = strings.TrimSuffix(strings.TrimSpace(s), ":")
	if l := LevelOf(UnsafeBytes(s)); l != 0 {
		return l
	}
	if n, err := strconv.ParseUint(s, 10, 31); err == nil {
		return levelFromPythonNumber(int(n))
	}
	return parseSlogLevel(s)
}

// levelFromPythonNumber reads Python's numbers. A custom level counts as the named one below it, as
// logging.Logger.isEnabledFor orders them.
func levelFromPythonNumber(n int) int8 {
	if n <= 0 || n > 100 {
		return 0
	}
	return min(LevelTrace+int8(n/10), LevelFatal)
}

// parseSlogLevel reads slog's form of a level between the named ones, "INFO+2", "DEBUG-4".
func parseSlogLevel(s string) int8 {
	var l slog.Level
	switch err := l.UnmarshalText([]byte(s)); {
	case err != nil:
		return 0
	case l < slog.LevelDebug:
		return LevelTrace
	case l < slog.LevelInfo:
		return LevelDebug
	case l < slog.LevelWarn:
		return LevelInfo
	case l < slog.LevelError:
		return LevelWarn
	}
	return LevelError
}
