package control

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/feedback"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	// MinAckWait is the minimum time that a level change waits for acknowledgements. A worker that has not logged yet is
	// unknown to the collector, but may still acknowledge.
	MinAckWait = 2 * time.Second

	// requestTimeout bounds each request of a level change.
	requestTimeout = 5 * time.Second
)

// A LevelRequest is a level change, with options for waiting for the workers.
type LevelRequest struct {
	collector.LevelChange
	// AckTimeout is how long to wait for a running worker whose acknowledgement is queued behind its other records. The minimum is
	// MinAckWait.
	AckTimeout time.Duration
	// LocalCollector is a collector in this process, which is called instead of the socket. It may be nil.
	LocalCollector *collector.Collector
}

// ChangeLevels changes the levels of running workers and collects their acknowledgements, which are records in the log. A
// reset is not acknowledged.
func (c *Client) ChangeLevels(ctx context.Context, req LevelRequest) (LevelAcks, error) {
	if req.Levels == "reset" {
		return LevelAcks{}, c.sendLevelChange(ctx, req)
	}
	req.ID = cmp.Or(req.ID, wire.NewRunID())
	readCtx, stop := context.WithCancel(ctx)
	defer stop()
	records, failed := make(chan record.Record), make(chan error, 1)
	listening := make(chan struct{})
	go func() {
		failed <- c.readAcks(readCtx, req.ID, listening, func(line []byte) {
			if r, err := record.Parse(bytes.Clone(line)); err == nil {
				select {
				case records <- r:
				case <-readCtx.Done():
				}
			}
		})
	}()
	select {
	case <-listening:
	case err := <-failed:
		if c.NATS != nil {
			return LevelAcks{}, err
		}
		unreadable := fmt.Errorf("the change was sent, but the workers' answers cannot be read: %w", err)
		return LevelAcks{}, cmp.Or(c.sendLevelChange(ctx, req), unreadable)
	}
	a := LevelAcks{changeID: req.ID, Unresponsive: c.matchingRuns(ctx, req), filterNote: c.filterNote()}
	if err := c.sendLevelChange(ctx, req); err != nil {
		return LevelAcks{}, err
	}
	minWait, maxWait := time.After(MinAckWait), time.After(max(req.AckTimeout, MinAckWait))
	for minWait != nil || len(a.Unresponsive) > 0 {
		select {
		case r := <-records:
			a.Records = append(a.Records, r)
			a.Unresponsive = slices.DeleteFunc(a.Unresponsive, func(id record.Identity) bool { return id.Run == r.Run })
		case <-minWait:
			minWait = nil
		case <-maxWait:
			return a, nil
		case err := <-failed:
			return a, cmp.Or(ctx.Err(), err)
		}
	}
	return a, nil
}

func (c *Client) sendLevelChange(ctx context.Context, req LevelRequest) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	switch {
	case req.LocalCollector != nil:
		_, err := req.LocalCollector.ChangeLevels(req.LevelChange)
		return err
	case c.NATS != nil:
		request, err := json.Marshal(req.LevelChange)
		if err == nil {
			err = c.requestMany(ctx, wire.ChangeLevelsSubject(c.prefix()), request, func([]byte) (bool, error) { return false, nil })
		}
		if err != nil {
			return fmt.Errorf("ask the collector: %w", err)
		}
		return nil
	case c.Dir == "":
		return errors.New("change levels: the HTTP address is read-only; use --dir or --nats-url")
	}
	err := status.Target{Dir: c.Dir}.ChangeLevels(ctx, req.LevelChange)
	if errors.Is(err, status.ErrNotRunning) {
		return fmt.Errorf("%w; if it runs elsewhere, name its log directory with --dir, or its server with --nats-url", err)
	}
	return err
}

// filterNote explains why the log file may lack some acknowledgements, or returns "" if it gets them all.
func (c *Client) filterNote() string {
	if c.NATS != nil {
		return ""
	}
	log, _ := layout.FindMainLog(c.Dir) // readAcks reports the error
	switch log.Handler.Filter {
	case "", "level=debug", "level=info", "level=warn": // an acknowledgement is a warning
		return ""
	}
	return log.Handler.DescribeOmissions()
}

// matchingRuns lists the runs that should acknowledge. It returns none if the user may change levels but not read stats.
func (c *Client) matchingRuns(ctx context.Context, req LevelRequest) (runs []record.Identity) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	report, _ := c.Stats(ctx)
	selector := record.Filter{Apps: req.Apps, Workers: req.Workers}
	for _, run := range report.Runs {
		if !run.Ended && !run.Vanished && selector.MatchIdentity(run.App, run.Worker) {
			runs = append(runs, record.Identity{App: run.App, Worker: run.Worker, Run: run.Run})
		}
	}
	return runs
}

// readAcks calls handle for each acknowledgement of a change until ctx ends. It closes listening once it can no longer miss
// one.
func (c *Client) readAcks(ctx context.Context, change string, listening chan<- struct{}, handle func(line []byte)) error {
	own, fields := record.Filter{Loggers: []string{wire.OwnLogger}}, map[string]string{"change": change, "msg": "level changed"}
	if c.NATS == nil {
		log, err := reader.Open(c.Dir)
		if err != nil {
			return err
		}
		req := reader.Request{Last: -1, Filter: filter.Filter{Filter: own}}
		for key, value := range fields {
			req.Filter.Expr = filter.And(req.Filter.Expr, filter.Equal(key, value))
		}
		atEnd := sync.OnceFunc(func() { close(listening) })
		return log.Follow(ctx, req, func(f reader.Result) error { handle(f.Line); return nil }, func() error { atEnd(); return nil })
	}
	cfg := *c.NATS
	cfg.NATS.Name, cfg.Filter, cfg.Fields = "logbraid level", own, fields
	startCtx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	acks, err := consumer.Start(feedback.Disable(startCtx), cfg)
	if err != nil {
		return err
	}
	defer acks.Close()
	close(listening)
	for r, err := range acks.Records(ctx) {
		if err == nil { // if a gap held an acknowledgement, its worker stays in Unresponsive
			handle(r.Line)
		}
	}
	return nil
}
