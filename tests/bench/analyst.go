package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/bench/job"
)

// A tally is what an analyst computes. Each prints it as its last line, as "logbraid query --csv" does.
type tally struct {
	count atomic.Int64
	sum   float64
}

func (t *tally) add(value float64) {
	t.sum += value
	t.count.Add(1)
}

func (t *tally) print() { fmt.Printf("%d,%v\n", t.count.Load(), t.sum) }

// untilQuiet prints "ready". Its context ends once stdin has ended and no record has come for two seconds.
func (t *tally) untilQuiet() context.Context {
	fmt.Println("ready")
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer cancel()
		_, _ = io.Copy(io.Discard, os.Stdin)
		for last := int64(-1); last != t.count.Load(); time.Sleep(2 * time.Second) {
			last = t.count.Load()
		}
	}()
	return ctx
}

func dirAnalyst() error { return sumField(consumer.Config{Dir: "logs"}, "gain") }

func liveAnalyst() error {
	cfg, err := consumer.ConfigFromEnv(nil)
	if err != nil {
		return err
	}
	return sumField(cfg, "rows")
}

func sumField(cfg consumer.Config, field string) error {
	ctx := context.Background()
	c, err := consumer.Start(ctx, cfg)
	if err != nil {
		return err
	}
	defer c.Close()
	var t tally
	if cfg.Dir == "" {
		ctx = t.untilQuiet()
	}
	for rec, err := range c.Records(ctx) {
		if value, ok := rec.Float(field); ok {
			t.add(value)
		} else if err != nil && !errors.As(err, new(*consumer.Gap)) {
			return err
		}
	}
	t.print()
	return nil
}

// natsAnalyst is liveAnalyst with nats.go and encoding/json alone. Its queue has no limit, so that it misses nothing.
func natsAnalyst() error {
	token, err := os.ReadFile(os.Getenv("LOGBRAID_NATS_TOKEN_FILE"))
	if err != nil {
		return err
	}
	auth := nats.Token(strings.TrimSpace(string(token)))
	nc, err := nats.Connect(os.Getenv("LOGBRAID_NATS_URL"), auth, nats.Timeout(job.NATSTimeout))
	if err != nil {
		return err
	}
	defer nc.Close()
	var t tally
	last := map[string]uint64{}
	sub, err := nc.Subscribe("logs.>", func(m *nats.Msg) {
		for line := range bytes.Lines(m.Data) {
			var rec struct {
				Run  string   `json:"run"`
				Seq  uint64   `json:"seq"`
				Rows *float64 `json:"rows"`
			}
			if json.Unmarshal(line, &rec) == nil && rec.Rows != nil && rec.Seq > last[rec.Run] {
				last[rec.Run] = rec.Seq
				t.add(*rec.Rows)
			}
		}
	})
	if err := errors.Join(err, sub.SetPendingLimits(-1, -1), nc.FlushTimeout(job.NATSTimeout)); err != nil {
		return err
	}
	<-t.untilQuiet().Done()
	t.print()
	return nil
}
