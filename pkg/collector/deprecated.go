package collector

import (
	"context"
	"errors"
	"time"

	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// Deprecated: Set [UserHandler.Handle] to a function.
type Handler interface {
	Handle(records Lines) error
}

// Deprecated: Do not check for it. Only [Collector.Reopen] returns it, after Close.
var ErrClosed = errors.New("the collector is closed")

// A RefusedStreamError is returned by Start when the stream has settings that could lose records.
//
// Deprecated: Print the error of [Start], whose text names the setting to change.
type RefusedStreamError = source.RefusedError

// Reopen does nothing. It returns ErrClosed after Close, and otherwise the context's error.
//
// Deprecated: Remove the call. A file that was renamed or removed is reopened before each commit.
func (c *Collector) Reopen(ctx context.Context) error {
	select {
	case <-c.writer.stopping:
		return ErrClosed
	default:
		return ctx.Err()
	}
}

// Synced returns when the stream stored the last message that is safe from a power cut in the log files. It is zero with direct
// delivery.
//
// Deprecated: Use [Collector.CatchUp] or [Stats].Stream.
func (c *Collector) Synced() time.Time { return c.writer.dir.SyncedPosition().Time }

// Deprecated: Check handler URLs with [Config.Validate].
type Kind string

// Deprecated: Check handler URLs with [Config.Validate].
const (
	KindFile    Kind = "file"
	KindJSON    Kind = "json"
	KindConsole Kind = "console"
)

// Deprecated: Check handler URLs with [Config.Validate].
type HandlerSpec struct {
	URL    string
	Kind   Kind
	Path   string // of a file
	Stream string // of a console
	Filter record.Filter
	Format string
	Color  string

	Rotate   int64
	Every    time.Duration
	Keep     int
	MaxAge   time.Duration
	MaxTotal int64
	Compress string
	FSync    string // always empty: Config.FSync applies to all files
}

// ParseHandler parses a handler URL. It touches no file.
//
// Deprecated: Use [Config.Validate].
func ParseHandler(handler string) (HandlerSpec, error) {
	s, err := handlerurl.Parse(handler)
	f := s.FileOptions
	h := HandlerSpec{
		URL: s.URL, Kind: Kind(s.Kind), Path: s.Destination, Filter: s.Filter, Format: s.Format, Color: s.Color,
		Rotate: f.RotateSize, Every: f.RotateEvery, Keep: f.KeepFiles, MaxAge: f.MaxAge, MaxTotal: f.MaxTotalSize,
		Compress: map[layout.Compression]string{layout.Gzip: "gzip", layout.Zstd: "zstd"}[f.Compression],
	}
	if h.Kind == KindConsole {
		h.Path, h.Stream = "", s.Destination
	}
	return h, err
}
