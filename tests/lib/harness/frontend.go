//go:build unix

package harness

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// A frontEnd is the logging API through which a worker reaches the publisher.
type frontEnd struct {
	// log logs one record with the message "row" and the fields id and, if not empty, pad. It is safe for concurrent use.
	log func(level, logger, id, pad string)
	// finish is called after the last log and before Close, and returns when everything has reached the publisher.
	finish func() error
}

// FrontEnds lists the front ends that a WorkerSpec can name. It omits "wild clock", which is slog with a clock that jumps.
func FrontEnds() []string { return []string{"native", "logrus", "slog", "writer", "lines"} }

func newFrontEnd(name string, p *publisher.Publisher) (frontEnd, error) {
	noop := func() error { return nil }
	switch name {
	case "native", "":
		return frontEnd{logNative(p), noop}, nil
	case "logrus":
		return frontEnd{logViaLogrus(p), noop}, nil
	case "slog":
		return frontEnd{logViaSlog(p, time.Now), noop}, nil
	case "wild clock":
		return frontEnd{logViaSlog(p, wildClock()), noop}, nil
	case "writer":
		w := p.Writer(publisher.LineOptions{})
		return frontEnd{jsonLines(w), w.Close}, nil
	case "lines":
		r, w := io.Pipe()
		done := make(chan error, 1)
		go func() { done <- p.Lines(context.Background(), r, publisher.LineOptions{}) }()
		return frontEnd{jsonLines(w), func() error { return errors.Join(w.Close(), <-done) }}, nil
	}
	return frontEnd{}, errors.New("no front end " + name)
}

func logNative(p *publisher.Publisher) func(level, logger, id, pad string) {
	loggers := cacheByName(p.Logger)
	return func(level, logger, id, pad string) {
		l, _ := record.ParseLevel(level)
		if pad == "" {
			loggers(logger).Log(l, "row", slog.String("id", id))
			return
		}
		loggers(logger).Log(l, "row", slog.String("id", id), slog.String("pad", pad))
	}
}

func logViaLogrus(p *publisher.Publisher) func(level, logger, id, pad string) {
	logrus.SetLevel(logrus.TraceLevel)
	p.InstallLogrus(nil)
	loggers := cacheByName(func(name string) *logrus.Entry { return logrus.WithField("logger", name) })
	return func(level, logger, id, pad string) {
		l, _ := logrus.ParseLevel(level)
		fields := logrus.Fields{"id": id}
		if pad != "" {
			fields["pad"] = pad
		}
		loggers(logger).WithFields(fields).Log(l, "row")
	}
}

// wildClock returns a clock that stalls, jumps by years in both directions, and crosses the hour that repeats when daylight
// saving time ends.
func wildClock() func() time.Time {
	summer := time.Date(2026, 10, 25, 2, 59, 59, 0, time.FixedZone("CEST", 2*3600))
	winter := time.Date(2026, 10, 25, 2, 0, 0, 0, time.FixedZone("CET", 3600))
	times := []time.Time{
		time.Now(), time.Now(), time.Unix(0, 0), time.Now().AddDate(30, 0, 0), time.Now().AddDate(-30, 0, 0), summer, winter,
		winter.Add(-time.Nanosecond), time.Date(9999, 12, 31, 23, 59, 59, 999999999, time.UTC), time.Date(1, 1, 1, 0, 0, 0, 0, time.UTC),
	}
	var n atomic.Uint64
	return func() time.Time { return times[n.Add(1)%uint64(len(times))] }
}

func logViaSlog(p *publisher.Publisher, now func() time.Time) func(level, logger, id, pad string) {
	levels := map[string]slog.Level{"trace": slog.LevelDebug - 4, "debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError}
	handlers := cacheByName(func(name string) slog.Handler { return slog.New(p.SlogHandler()).With("logger", name).Handler() })
	return func(level, logger, id, pad string) {
		// Do what slog.Logger does, but with the given clock.
		h, ctx := handlers(logger), context.Background()
		if !h.Enabled(ctx, levels[level]) {
			return
		}
		r := slog.NewRecord(now(), levels[level], "row", 0)
		r.AddAttrs(slog.String("id", id))
		if pad != "" {
			r.AddAttrs(slog.String("pad", pad))
		}
		_ = h.Handle(ctx, r) // slog.Logger ignores the error too
	}
}

// jsonLines writes JSON lines as zerolog does, with one Write per record.
func jsonLines(w io.Writer) func(level, logger, id, pad string) {
	return func(level, logger, id, pad string) {
		v := map[string]string{"level": level, "logger": logger, "message": "row", "id": id}
		if pad != "" {
			v["pad"] = pad
		}
		line, _ := json.Marshal(v)
		w.Write(append(line, '\n'))
	}
}

// cacheByName returns a function that creates loggers and caches them by name.
func cacheByName[L any](make func(name string) L) func(name string) L {
	var known sync.Map
	return func(name string) L {
		if l, ok := known.Load(name); ok {
			return l.(L)
		}
		l, _ := known.LoadOrStore(name, make(name))
		return l.(L)
	}
}
