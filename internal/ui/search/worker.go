package search

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"os/signal"
	"syscall"

	"github.com/logbraid/logbraid/pkg/publisher"
)

// A result is a line that a worker writes to the master: one when it has tried the prices as they are, and one at
// the trial's end.
type result struct {
	Trial  int     `json:"trial"`
	Params Params  `json:"params"`
	Done   bool    `json:"done"`
	Profit float64 `json:"profit"`
	Error  string  `json:"error,omitempty"`
	// The log's part: in this run the worker's log calls have accepted so many records.
	Run      string `json:"run"`
	Accepted uint64 `json:"accepted"`
}

func (r *result) String() string {
	if r == nil {
		return "none"
	}
	if r.Error != "" {
		return fmt.Sprintf("trial %d: %s, %s", r.Trial, r.Params, r.Error)
	}
	return fmt.Sprintf("trial %d: %s, profit %.1f %%", r.Trial, r.Params, 100*r.Profit)
}

// Work is the life of a worker process: it runs a trial and writes results to out. What it logs goes to the
// master's log: the master has put into its environment what is needed.
func Work(seed uint64, trial int, out io.Writer) (err error) {
	// Signals reach the whole group, and the master ends its workers in order. On Windows signal.Ignore would not keep us alive.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGINT, syscall.SIGTERM)

	pub, err := publisher.FromEnv()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, pub.Close(context.Background())) }()
	log := slog.New(pub.SlogHandler())

	tell := func(r result) error {
		r.Run, r.Accepted = pub.Identity().Run, pub.Stats().Logged
		return json.NewEncoder(out).Encode(r)
	}
	return publisher.Do(context.Background(), func(context.Context) error { return try(seed, trial, log, tell) }, "trial", trial)
}

// try runs a trial. One that fails is a result, too; the error is that of telling.
func try(seed uint64, trial int, log *slog.Logger, tell func(result) error) error {
	markets := makeMarkets(seed)
	r := result{Trial: trial, Params: draw(seed, trial)}
	search := log.With("logger", "search")
	search.Info("trial begins", "fast", r.Params.Fast, "slow", r.Params.Slow, "stop", r.Params.Stop)

	gains, err := follow(r.Params, markets, log)
	share := 0.0
	if err == nil {
		share, err = bestShare(gains)
	}
	if err != nil {
		search.Error("trial failed", "error", err)
		r.Done, r.Error = true, err.Error()
		return tell(r)
	}
	r.Profit = profit(gains, share/float64(len(markets)))
	search.Info("prices as they were", "trades", len(gains), "share", share, "profit", r.Profit)
	if err := tell(r); err != nil {
		return err
	}
	r.Done, r.Profit = true, r.Params.replay(markets, share, seed)
	search.Info("trial ends", "profit", r.Profit)
	return tell(r)
}

// follow follows the strategy with an account that buys the same amount each time, and logs each order and each trade.
func follow(p Params, markets []market, log *slog.Logger) (gains []float64, err error) {
	account := cash
	for _, m := range markets {
		lot := math.Floor(cash / 2 / m.prices[0])
		orders, trades := log.With("logger", "orders", "market", m.name), log.With("logger", "trades", "market", m.name)
		for t := range p.trades(m.prices) {
			if account < lot*t.from {
				orders.Warn("order refused", "side", "buy", "bar", t.bought, "price", t.from, "cash", account)
				return nil, errNoCash
			}
			orders.Info("order filled", "side", "buy", "bar", t.bought, "lot", lot, "price", t.from)
			orders.Info("order filled", "side", "sell", "bar", t.sold, "lot", lot, "price", t.to, "stop", t.stopped)
			account += lot * t.from * t.gain()
			trades.Info("trade closed", "bars", t.sold-t.bought, "gain", t.gain(), "cash", account)
			gains = append(gains, t.gain())
		}
	}
	return gains, nil
}
