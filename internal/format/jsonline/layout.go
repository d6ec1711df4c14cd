package jsonline

// The fixed parts of a line's head, and the offsets that follow from them; see [ScanHead].
const (
	HeadOpen   = `{"time":"`
	HeadLevel  = `","level":"`
	HeadLogger = `","logger":`
	HeadMsg    = `,"msg":`
	TimeLen    = len("2006-01-02T15:04:05.999999999Z")
	levelAt    = len(HeadOpen) + TimeLen + len(HeadLevel)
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
		return 1
	case "debug", "debu", "dbug", "dbg", "fine", "d":
		return 2
	case "info", "inf", "information", "informational", "notice", "noti", "note", "log", "config", "i", "n":
		return 3
	case "warning", "warn", "warni", "wrn", "w":
		return 4
	case "error", "erro", "eror", "err", "severe", "fail", "e":
		return 5
	case "fatal", "fata", "ftl", "critical", "criti", "crit", "alert", "f", "c":
		return 6
	case "panic", "pani", "pnc", "dpanic", "emerg", "emergency", "p":
		return 7
	}
	return 0
}

// Reserved reports whether k is a top-level key that logbraid itself uses.
func Reserved(k string) bool {
	switch k {
	case "time", "level", "logger", "msg", "error", "stack", "caller", "foreign", "truncated", "original_length",
		"app", "worker", "run", "seq":
		return true
	}
	return false
}

// Clip truncates s to n bytes for an error message, and adds "..." if it was longer.
func Clip(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return s[:n] + "..."
}
