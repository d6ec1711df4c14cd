package source

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// This file detects records that reach no collector: a partition without an owner, or a server whose subject mapping differs
// from what the collectors assume. It only raises alarms; ownership never depends on it.

const (
	announceEvery = time.Second
	// untakenAfter is longer than a restart or a handover usually takes.
	untakenAfter = 10 * time.Second
)

// coverage counts, for each partition, the rounds since a collector last announced it. It counts rounds instead of time,
// because missing announcements mean nothing while we are frozen or disconnected.
type coverage struct {
	mu     sync.Mutex
	silent []int
}

func (c *coverage) round(own wire.Partitions) {
	c.mu.Lock()
	if c.silent == nil {
		c.silent = make([]int, own.Of)
	}
	for n := range c.silent {
		c.silent[n]++
	}
	c.mu.Unlock()
	c.noteTaken(own)
}

func (c *coverage) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.silent = nil
}

func (c *coverage) noteTaken(taken wire.Partitions) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if taken.Of == len(c.silent) {
		for _, n := range taken.List {
			c.silent[n] = 0
		}
	}
}

func (c *coverage) untaken() (partitions []int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n, rounds := range c.silent {
		if rounds > int(untakenAfter/announceEvery) {
			partitions = append(partitions, n)
		}
	}
	return partitions
}

// watch announces our partitions on PREFIX-partitions, as "0-3/12", and listens to the others.
func (p *partitioned) watch(ctx context.Context) {
	nc, subject := p.stream.nc, p.Prefix+"-partitions"
	// These calls fail only on a closed connection.
	others, _ := nc.Subscribe(subject, func(m *nats.Msg) {
		if taken, err := wire.ParsePartitions(string(m.Data)); err == nil {
			p.coverage.noteTaken(taken)
		}
	})
	var sample *nats.Subscription
	defer func() { _, _ = others.Unsubscribe(), sample.Unsubscribe() }()
	var reported []int
	for ok := true; ok; ok = backoff.Wait(ctx, announceEvery) {
		if roundTrip(ctx, nc) != nil {
			continue
		}
		if !sample.IsValid() { // one message per round is enough to prove that the mapping is missing
			sample, _ = nc.Subscribe(p.Prefix+".*.*", func(m *nats.Msg) { p.mismatched(m.Subject) })
			_ = sample.AutoUnsubscribe(1)
		}
		own := wire.Partitions{Of: p.Partitions.Of, List: p.stats().Taken}
		_ = nc.Publish(subject, []byte(own.String()))
		p.coverage.round(own)
		untaken := p.coverage.untaken()
		if len(without(untaken, reported)) > 0 {
			p.Report("no collector takes these partitions", "partitions", wire.Partitions{Of: own.Of, List: untaken}.String())
		} else if len(untaken) == 0 && len(reported) > 0 {
			p.Note("every partition has a collector again")
		}
		reported = untaken
	}
}

// mismatched reports a subject that the expected mapping cannot have produced.
func (p *partitioned) mismatched(subject string) {
	err := fmt.Errorf(`a message arrived as %s: correct LOGBRAID_PARTITIONS, or give every NATS server the mapping "%s.*.*": `+
		`"%[2]s.{{partition(%d,1,2)}}.{{wildcard(1)}}.{{wildcard(2)}}"`, subject, p.Prefix, p.Partitions.Of)
	p.mu.Lock()
	known := time.Since(p.seen) < untakenAfter
	p.mismatch, p.seen = err, time.Now()
	p.mu.Unlock()
	if !known {
		p.Report("the NATS mapping does not match the partitions", "error", err)
	}
}
