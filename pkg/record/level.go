package record

import (
	"fmt"
	"strconv"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A Level is the severity of a record. From lowest to highest, the levels are Trace, Debug, Info, Warn, Error, Fatal
// and Panic. The zero value means "not set". A record that is logged without a level gets the level Info.
type Level int8

// The levels, least severe first. Their names in a record are lower case.
const (
	Trace Level = iota + 1
	Debug
	Info
	Warn
	Error
	Fatal
	Panic
)

// String returns the level's name as it appears in a record, and "" for a level that is not set.
func (l Level) String() string {
	if l < 0 || int(l) >= len(jsonline.LevelNames) {
		return "level(" + strconv.Itoa(int(l)) + ")"
	}
	return jsonline.LevelNames[l]
}

// MarshalText returns the level's name.
func (l Level) MarshalText() ([]byte, error) {
	if l < 0 || int(l) >= len(jsonline.LevelNames) {
		return nil, fmt.Errorf("marshal level: %d is not a level", int8(l))
	}
	return []byte(jsonline.LevelNames[l]), nil
}

// UnmarshalText accepts what [ParseLevel] accepts; empty text leaves the level not set.
func (l *Level) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		*l = 0
		return nil
	}
	v, err := ParseLevel(string(text))
	if err != nil {
		return err
	}
	*l = v
	return nil
}

// ParseLevel reads a level in any spelling that is common among loggers, in any case: the names
// of this package, those of logrus, zap, zerolog, slog (with an offset, "INFO+2"), Python, pino,
// syslog and java.util.logging, single letters, and Python's numbers (10 debug to 50 critical).
// Spaces around it and a trailing colon are ignored.
func ParseLevel(s string) (Level, error) {
	if l := jsonline.ParseLevel(s); l != 0 {
		return Level(l), nil
	}
	return 0, fmt.Errorf("%q is not a level (trace, debug, info, warn, error, fatal, panic)", jsonline.Clip(s, 64))
}
