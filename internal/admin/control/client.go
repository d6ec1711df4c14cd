// Package control is the client of running collectors: it asks for their numbers and health, and changes their workers'
// levels. It has three transports: the socket in a log directory, HTTP, and NATS, which reaches every collector of a
// prefix at once.
package control

import (
	"context"
	"errors"
	"fmt"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/consumer"
)

// A Client asks over NATS if that is set. Otherwise it asks the socket in Dir and, if no collector runs there, the
// address HTTP. It is for concurrent use.
type Client struct {
	Dir  string           // log directory on this machine; may be empty
	HTTP string           // host:port of a status page; may be empty
	NATS *consumer.Config // server, prefix and delivery

	bus bus
}

// Close ends the connection to NATS, if there is one.
func (c *Client) Close() { c.bus.close() }

// Each returns one report for each collector that answers: at least one, or an error.
func (c *Client) Each(ctx context.Context) ([]status.Report, error) {
	if c.NATS != nil {
		return c.statsOverNATS(ctx)
	}
	var r status.Report
	err := c.ask(func(t status.Target) (err error) {
		r, err = t.Stats(ctx)
		return err
	})
	if err != nil {
		return nil, err
	}
	return []status.Report{r}, nil
}

// Stats returns the numbers of all collectors as one report.
func (c *Client) Stats(ctx context.Context) (status.Report, error) {
	reports, err := c.Each(ctx)
	switch {
	case err != nil:
		return status.Report{}, err
	case c.NATS == nil:
		return reports[0], nil
	}
	all := status.Merge(reports)
	if err := partial(reports); err != nil {
		unseen := verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: err.Error()}
		all.Stats.Verdict, all.SinceStart = all.Stats.Verdict.With(unseen), all.SinceStart.With(unseen)
	}
	return all, nil
}

// partial is nil if the reports are those of all partitions.
func partial(reports []status.Report) error {
	if missing := unanswered(reports); len(missing) > 0 {
		return errors.New("no collector answered for partitions " + wire.Ranges(missing))
	}
	return nil
}

// Health is nil when every collector can do its work, and otherwise the reason.
func (c *Client) Health(ctx context.Context) error {
	if c.NATS == nil {
		return c.ask(func(t status.Target) error { return t.Health(ctx) })
	}
	reports, err := c.Each(ctx)
	for _, r := range reports {
		if unwell := r.Health(); unwell != nil {
			err = errors.Join(err, fmt.Errorf("collector of %s: %w", r.Dir, unwell))
		}
	}
	return errors.Join(err, partial(reports))
}

func (c *Client) ask(question func(status.Target) error) error {
	if c.Dir != "" {
		err := question(status.Target{Dir: c.Dir})
		switch {
		case errors.Is(err, status.ErrNoSocket) && c.HTTP != "":
		case !errors.Is(err, status.ErrNotRunning):
			return err
		case c.HTTP == "":
			return fmt.Errorf("%w; if it runs elsewhere, name its log directory with --dir, or its address with --http or --nats-url", err)
		}
	}
	return question(status.Target{Address: c.HTTP})
}
