package records

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/consumer"
)

// FromNATS prints matching records as they are published, and reports missing ones on stderr.
func (o *Printer) FromNATS(ctx context.Context, cfg consumer.Config, wanted *filter.Matcher) error {
	printNote := func(format string, args ...any) { fmt.Fprintf(o.stderr, program.Name()+": "+format+"\n", args...) }
	cfg.Diagnostics = slog.New(slog.NewTextHandler(o.stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	c, err := consumer.Start(ctx, cfg)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := o.Notes(filter.Warnings(wanted)...); err != nil { // notes on the filter itself, before any record
		return err
	}
	var missed, dropped uint64
	for rec, err := range c.Records(ctx) {
		var gap *consumer.Gap
		switch {
		case err == nil && !wanted.Match(rec.Line):
		case err == nil:
			if err := errors.Join(o.record(rec.Line), o.Flush()); err != nil {
				return err
			}
		case errors.As(err, &gap):
			missed += gap.Missed
			dropped += gap.Dropped
			printNote("%v", err)
		default:
			return err
		}
	}
	if missed+dropped > 0 {
		printNote("in total, %d records did not reach this program and %d were dropped by their publishers", missed, dropped)
	}
	return nil
}
