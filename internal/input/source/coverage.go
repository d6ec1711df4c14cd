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
	// unownedAfter is longer than a restart or a handover usually takes.
	unownedAfter = 10 * time.Second
)

// partitionCoverage counts, for each partition, the rounds since a collector last announced it. It counts rounds instead of time,
// because missing announcements mean nothing while we are frozen or disconnected.
type partitionCoverage struct {
	mu                  sync.Mutex
	missedAnnouncements []int
}

func (c *partitionCoverage) tick(own wire.Partitions) {
	c.mu.Lock()
	if c.missedAnnouncements == nil {
		c.missedAnnouncements = make([]int, own.Total)
	}
	for n := range c.missedAnnouncements {
		c.missedAnnouncements[n]++
	}
	c.mu.Unlock()
	c.markOwned(own)
}

func (c *partitionCoverage) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.missedAnnouncements = nil
}

func (c *partitionCoverage) markOwned(taken wire.Partitions) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if taken.Total == len(c.missedAnnouncements) {
		for _, n := range taken.List {
			c.missedAnnouncements[n] = 0
		}
	}
}

func (c *partitionCoverage) unowned() (partitions []int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n, rounds := range c.missedAnnouncements {
		if rounds > int(unownedAfter/announceEvery) {
			partitions = append(partitions, n)
		}
	}
	return partitions
}

// announceLoop announces our partitions on PREFIX-partitions, as "0-3/12", and listens to the others.
func (p *partitionSource) announceLoop(ctx context.Context) {
	nc, subject := p.stream.nc, p.Prefix+"-partitions"
	// These calls fail only on a closed connection.
	others, _ := nc.Subscribe(subject, func(m *nats.Msg) {
		if taken, err := wire.ParsePartitions(string(m.Data)); err == nil {
			p.coverage.markOwned(taken)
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
			sample, _ = nc.Subscribe(p.Prefix+".*.*", func(m *nats.Msg) { p.reportMappingMismatch(m.Subject) })
			_ = sample.AutoUnsubscribe(1)
		}
		own := wire.Partitions{Total: p.Partitions.Total, List: p.stats().Taken}
		_ = nc.Publish(subject, []byte(own.String()))
		p.coverage.tick(own)
		unowned := p.coverage.unowned()
		if len(without(unowned, reported)) > 0 {
			p.LogError("no collector takes these partitions", "partitions", wire.Partitions{Total: own.Total, List: unowned}.String())
		} else if len(unowned) == 0 && len(reported) > 0 {
			p.LogInfo("every partition has a collector again")
		}
		reported = unowned
	}
}

// reportMappingMismatch reports a subject that the expected mapping cannot have produced.
func (p *partitionSource) reportMappingMismatch(subject string) {
	err := fmt.Errorf(`a message arrived as %s: correct LOGBRAID_PARTITIONS, or give every NATS server the mapping "%s.*.*": `+
		`"%[2]s.{{partition(%d,1,2)}}.{{wildcard(1)}}.{{wildcard(2)}}"`, subject, p.Prefix, p.Partitions.Total)
	p.mu.Lock()
	known := time.Since(p.mappingErrAt) < unownedAfter
	p.mappingErr, p.mappingErrAt = err, time.Now()
	p.mu.Unlock()
	if !known {
		p.LogError("the NATS mapping does not match the partitions", "error", err)
	}
}
