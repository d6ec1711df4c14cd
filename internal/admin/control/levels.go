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
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	// AnswerTime is the minimum time that a level change waits for acknowledgements. A worker that has not logged yet is
	// unknown to the collector, but may still acknowledge.
	AnswerTime = 2 * time.Second

	// requestTimeout bounds each request of a level change.
	requestTimeout = 5 * time.Second
)

// A LevelRequest is a level change, with options for waiting for the workers.
type LevelRequest struct {
	collector.LevelChange
	// Wait is how long to wait for a running worker whose acknowledgement is queued behind its other records. The minimum is
	// AnswerTime.
	Wait time.Duration
	// Local is a collector in this process, which is called instead of the socket. It may be nil.
	Local *collector.Collector
}

// ChangeLevels changes the levels of running workers and collects their acknowledgements, which are records in the log. A
// reset is not acknowledged.
func (c *Client) ChangeLevels(ctx context.Context, req LevelRequest) (Answers, error) {
	if req.Levels == "reset" {
		return Answers{}, c.send(ctx, req)
	}
	req.ID = cmp.Or(req.ID, wire.NewRun())
	reading, stop := context.WithCancel(ctx)
	defer stop()
	records, failed := make(chan record.Record), make(chan error, 1)
	listening := make(chan struct{})
	go func() {
		failed <- c.readAnswers(reading, req.ID, listening, func(line []byte) {
			if r, err := record.Parse(bytes.Clone(line)); err == nil {
				select {
				case records <- r:
				case <-reading.Done():
				}
			}
		})
	}()
	select {
	case <-listening:
	case err := <-failed:
		if c.NATS != nil {
			return Answers{}, err
		}
		return Answers{}, cmp.Or(c.send(ctx, req), fmt.Errorf("the change was sent, but the workers' answers cannot be read: %w", err))
	}
	a := Answers{change: req.ID, Silent: c.running(ctx, req), hidden: c.hidden()}
	if err := c.send(ctx, req); err != nil {
		return Answers{}, err
	}
	minWait, maxWait := time.After(AnswerTime), time.After(max(req.Wait, AnswerTime))
	for minWait != nil || len(a.Silent) > 0 {
		select {
		case r := <-records:
			a.Records = append(a.Records, r)
			a.Silent = slices.DeleteFunc(a.Silent, func(id record.Identity) bool { return id.Run == r.Run })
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

func (c *Client) send(ctx context.Context, req LevelRequest) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	switch {
	case req.Local != nil:
		_, err := req.Local.ChangeLevels(req.LevelChange)
		return err
	case c.NATS != nil:
		request, err := json.Marshal(req.LevelChange)
		if err == nil {
			err = c.gather(ctx, wire.ChangeLevelsSubject(c.prefix()), request, func([]byte) (bool, error) { return false, nil })
		}
		if err != nil {
			return fmt.Errorf("ask the collector: %w", err)
		}
		return nil
	case c.Dir == "":
		return errors.New("change levels: the HTTP address is read-only; use --dir or --nats-url")
	}
	return status.Target{Dir: c.Dir}.ChangeLevels(ctx, req.LevelChange)
}

// hidden explains why the log file may lack some acknowledgements, or returns "" if it gets them all.
func (c *Client) hidden() string {
	if c.NATS != nil {
		return ""
	}
	log, _ := layout.Find(c.Dir) // readAnswers reports the error
	switch log.Handler.Filter {
	case "", "level=debug", "level=info", "level=warn": // an acknowledgement is a warning
		return ""
	}
	return log.Handler.Omissions()
}

// running lists the runs that should acknowledge. It returns none if the user may change levels but not read stats.
func (c *Client) running(ctx context.Context, req LevelRequest) (runs []record.Identity) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	report, _ := c.Stats(ctx)
	chosen := record.Filter{Apps: req.Apps, Workers: req.Workers}
	for _, run := range report.Runs {
		if !run.Ended && !run.Vanished && chosen.MatchIdentity(run.App, run.Worker) {
			runs = append(runs, record.Identity{App: run.App, Worker: run.Worker, Run: run.Run})
		}
	}
	return runs
}

// readAnswers calls take for each acknowledgement of a change until ctx ends. It closes listening once it can no longer miss
// one.
func (c *Client) readAnswers(ctx context.Context, change string, listening chan<- struct{}, take func(line []byte)) error {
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
		return log.Follow(ctx, req, func(f reader.Found) error { take(f.Line); return nil }, func() error { atEnd(); return nil })
	}
	cfg := *c.NATS
	cfg.NATS.Name, cfg.Filter, cfg.Fields = "logbraid level", own, fields
	starting, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	answers, err := consumer.Start(starting, cfg)
	if err != nil {
		return err
	}
	defer answers.Close()
	close(listening)
	for r, err := range answers.Records(ctx) {
		if err == nil { // if a gap held an acknowledgement, its worker stays in Silent
			take(r.Line)
		}
	}
	return nil
}
