package levels

import (
	"log/slog"

	"github.com/logbraid/logbraid/pkg/record"
)

// FromSlog maps slog's integer levels to record levels.
func FromSlog(l slog.Level) record.Level {
	switch {
	case l < slog.LevelDebug:
		return record.Trace
	case l < slog.LevelInfo:
		return record.Debug
	case l < slog.LevelWarn:
		return record.Info
	case l < slog.LevelError:
		return record.Warn
	case l < slog.LevelError+4:
		return record.Error
	}
	return record.Fatal
}
