// Package control is a client for running collectors. It fetches their stats and health, and changes their workers' levels.
// It has three transports: the socket in a log directory, HTTP, and NATS, which reaches every collector of a prefix at once.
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

// A Client uses NATS if that is set. Otherwise it uses the socket in Dir, and falls back to HTTPAddress if no collector
// responds there. It is safe for concurrent use.
type Client struct {
	Dir         string           // log directory on this machine; may be empty
	HTTPAddress string           // host:port of a status page; may be empty
	NATS        *consumer.Config // server, prefix and delivery

	conn lazyConn
}

// Close closes the connection to NATS, if there is one.
func (c *Client) Close() { c.conn.close() }

// Reports returns one report for each collector that responds. It returns at least one, or an error.
func (c *Client) Reports(ctx context.Context) ([]status.Report, error) {
	if c.NATS != nil {
		return c.statsOverNATS(ctx)
	}
	var r status.Report
	err := c.withTarget(func(t status.Target) (err error) {
		r, err = t.Stats(ctx)
		return err
	})
	if err != nil {
		return nil, err
	}
	return []status.Report{r}, nil
}

// Stats returns the merged stats of all collectors.
func (c *Client) Stats(ctx context.Context) (status.Report, error) {
	reports, err := c.Reports(ctx)
	switch {
	case err != nil:
		return status.Report{}, err
	case c.NATS == nil:
		return reports[0], nil
	}
	all := status.Merge(reports)
	if err := checkPartitionCoverage(reports); err != nil {
		finding := verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: err.Error()}
		all.Stats.Verdict = all.Stats.Verdict.With(finding)
		all.SinceStart = all.SinceStart.With(finding)
	}
	return all, nil
}

// checkPartitionCoverage returns an error unless the reports cover all partitions.
func checkPartitionCoverage(reports []status.Report) error {
	if missing := missingPartitions(reports); len(missing) > 0 {
		return errors.New("no collector answered for partitions " + wire.FormatRanges(missing))
	}
	return nil
}

// Health returns nil if every collector is healthy, and otherwise the reasons.
func (c *Client) Health(ctx context.Context) error {
	if c.NATS == nil {
		return c.withTarget(func(t status.Target) error { return t.Health(ctx) })
	}
	reports, err := c.Reports(ctx)
	for _, r := range reports {
		if unhealthy := r.Health(); unhealthy != nil {
			err = errors.Join(err, fmt.Errorf("collector of %s: %w", r.Dir, unhealthy))
		}
	}
	return errors.Join(err, checkPartitionCoverage(reports))
}

func (c *Client) withTarget(call func(status.Target) error) error {
	if c.Dir != "" {
		err := call(status.Target{Dir: c.Dir})
		switch {
		case errors.Is(err, status.ErrNoSocket) && c.HTTPAddress != "":
		case errors.Is(err, status.ErrNoSocket):
			return fmt.Errorf("%w. Or give both the collector and this command an address with --http", err)
		case !errors.Is(err, status.ErrNotRunning):
			return err
		case c.HTTPAddress == "":
			return fmt.Errorf("%w; if it runs elsewhere, name its log directory with --dir, or its address with --http or --nats-url", err)
		}
	}
	return call(status.Target{Address: c.HTTPAddress})
}
