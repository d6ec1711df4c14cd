package publisher

import (
	"context"
	"time"
)

// SetAckTimeout makes lost answers cheap.
func SetAckTimeout(cfg *Config, d time.Duration) { cfg.ackTimeout = d }

// SetDrainPatience is how long a drain may stand still while Close waits for it.
func SetDrainPatience(cfg *Config, d time.Duration) { cfg.drain = d }

// SenderEnded is closed when all that was logged is acknowledged, and the end of the run.
func (p *Publisher) SenderEnded() <-chan struct{} { return p.done }

// Abort closes p without waiting for the collector.
func Abort(p *Publisher) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = p.close(ctx)
}

// Finished is closed when the buffer is.
func (p *Publisher) Finished() <-chan struct{} { return p.finished }

// SetLeftoverPause is the time between two looks for what others have left.
func SetLeftoverPause(cfg *Config, d time.Duration) { cfg.scanEvery = d }
