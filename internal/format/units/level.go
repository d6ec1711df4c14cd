package units

import (
	"log/slog"

	"github.com/logbraid/logbraid/pkg/record"
)

// ParseSlogLevel accepts every spelling of [record.ParseLevel]. An offset, as in INFO+2, is kept.
func ParseSlogLevel(text string) (slog.Level, error) {
	var exact slog.Level
	if exact.UnmarshalText([]byte(text)) == nil {
		return exact, nil
	}
	level, err := record.ParseLevel(text)
	if err != nil {
		return 0, err
	}
	return slog.Level(level-record.Info) * (slog.LevelWarn - slog.LevelInfo), nil
}
