package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/logbraid/logbraid/internal/admin/problem"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/consumer"
)

// overNATS has the consumer ask for what the query says, and adds to wrong what only the log files can answer.
func (l *logsFlags) overNATS(wrong *problem.List, q filter.Filter) {
	c := &l.Consumer
	c.NATS.Name = "logbraid logs"
	c.Filter = q.Filter
	if c.Delivery == "stream" {
		c.Since = q.Since
	} else if l.spec.Since != "" {
		wrong.Add("--since", l.spec.Since, "in direct delivery nothing is stored", "--delivery stream --since "+l.spec.Since)
	}
	for flag, given := range map[string]bool{"--tail": l.last > 0, "--until": l.spec.Until != "", "--job": l.job != "", "--context": l.around > 0} {
		if given {
			wrong.Add(flag, "", "only works on the log files, not over NATS", "--dir logs")
		}
	}
}

// showNATS writes the records that are published, and says what is missing.
func showNATS(ctx context.Context, cfg consumer.Config, wanted *filter.Matcher, out *recordOutput) error {
	say := func(format string, args ...any) { fmt.Fprintf(out.stderr, "collector: "+format+"\n", args...) }
	c, err := consumer.Start(ctx, cfg)
	if err != nil {
		return err
	}
	defer c.Close()
	var missed, dropped uint64
	for rec, err := range c.Records(ctx) {
		var gap *consumer.Gap
		switch {
		case err == nil && !wanted.Match(rec.Line):
		case err == nil:
			if err := errors.Join(out.record(rec.Line), out.flush()); err != nil {
				return err
			}
		case errors.As(err, &gap):
			missed += gap.Missed
			dropped += gap.Dropped
			say("%v", err)
		default:
			return err
		}
	}
	if missed+dropped > 0 {
		say("in all %d records did not reach this program, %d were dropped by their publishers", missed, dropped)
	}
	return nil
}
