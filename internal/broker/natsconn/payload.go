package natsconn

import (
	"log/slog"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
)

// A PayloadWatch notices that a lowered max_payload was raised again. The server announces its limit only to a new connection,
// so a client would go on truncating records. While the limit is below the highest one seen, the watch opens a second
// connection now and then, and reconnects the first if the limit has risen.
// A client that started under the low limit has seen no higher one, so it keeps that limit until it reconnects.
//
// The zero value is ready. Give the same one to a connection and to its replacements, in [Hooks].
type PayloadWatch struct {
	mu      sync.Mutex
	highest int64
}

// observe records a limit, and reports whether there was a higher one.
func (w *PayloadWatch) observe(limit int64) (lowered bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.highest = max(w.highest, limit)
	return limit < w.highest
}

// watchPayload runs after each connect. It waits first, because an account's limit is announced after the handshake.
func (e *eventHandler) watchPayload(nc *nats.Conn) {
	began := time.Now()
	reconnects := nc.Stats().Reconnects
	for e.sleep(RetryDelay(began)) {
		isSameSocket := nc.IsConnected() && nc.Stats().Reconnects == reconnects
		if !isSameSocket || !e.hooks.Payload.observe(nc.MaxPayload()) {
			return
		}
		if fetchMaxPayload(e.cfg.Config) > nc.MaxPayload() {
			_ = nc.ForceReconnect() // fails only on a closed connection
			return
		}
	}
}

// fetchMaxPayload returns the limit that a new connection gets, or 0 if that fails.
func fetchMaxPayload(cfg Config) int64 {
	nc, err := Connect(cfg, slog.New(slog.DiscardHandler), Hooks{})
	if err != nil {
		return 0
	}
	defer Close(nc)
	if !AwaitLimits(nc) {
		return 0
	}
	return nc.MaxPayload()
}

// AwaitLimits waits briefly until a new connection has learned its account's max_payload, and reports whether it has.
func AwaitLimits(nc *nats.Conn) bool {
	return nc.IsConnected() && nc.FlushTimeout(connectTimeout) == nil
}
