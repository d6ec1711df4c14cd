// Trials is an example worker with a real workload. In each round it prices an option by Monte Carlo simulation, with random
// parameters, and logs the result. docker-compose.yml runs any number of replicas, one per container.
//
//	trials                 run until SIGTERM, or for TRIALS_ROUNDS rounds
//	trials -healthcheck    exit 0 if the worker in this container finished a round in the last 30 seconds
//
// Logging is configured entirely by LOGBRAID_ variables. The worker also writes one line per round to a file in the
// directory TRIALS_RESULTS, after that round's log call has returned, so the results can be compared with the log.
package main

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// alive is a file that is touched after each round. Each container has its own /tmp.
var alive = filepath.Join(os.TempDir(), "trials.alive")

func main() {
	if len(os.Args) == 2 && os.Args[1] == "-healthcheck" {
		st, err := os.Stat(alive)
		if err != nil || time.Since(st.ModTime()) > 30*time.Second {
			os.Exit(1)
		}
		return
	}
	publisher.Main(run)
}

func run(ctx context.Context, pub *publisher.Publisher) error {
	rounds, pause, err := settings()
	if err != nil {
		return err
	}
	results, err := openResults(pub.Identity())
	if err != nil {
		return err
	}

	log := slog.New(pub.SlogHandler()).With("logger", "trials.price")
	n := 1
	for ; (rounds == 0 || n <= rounds) && ctx.Err() == nil; n++ {
		id := fmt.Sprintf("%s.0.%d", pub.Identity().Run, n)
		// Each round is a task: "logbraid tasks" lists it, and the log names it if the worker dies in it.
		err := publisher.Do(ctx, func(ctx context.Context) error {
			price, level := draw().price(ctx, log.With("id", id))
			_, err := fmt.Fprintf(results, "%d %s %.4f\n", n, level, price)
			return err
		}, "trial", n)
		if err != nil {
			return fmt.Errorf("write result: %w", err)
		}
		if err := os.WriteFile(alive, nil, 0o600); err != nil {
			return fmt.Errorf("say that the worker is alive: %w", err)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
	if n <= rounds {
		return ctx.Err() // the job is unfinished
	}
	return nil // without a number of rounds, a stop is the normal end
}

// settings reads this program's own environment variables.
func settings() (rounds int, pause time.Duration, err error) {
	if text := os.Getenv("TRIALS_ROUNDS"); text != "" {
		if rounds, err = strconv.Atoi(text); err != nil || rounds < 0 {
			return 0, 0, fmt.Errorf("TRIALS_ROUNDS=%q is not a number of rounds", text)
		}
	}
	if text := os.Getenv("TRIALS_PAUSE"); text != "" {
		if pause, err = time.ParseDuration(text); err != nil {
			return 0, 0, fmt.Errorf("TRIALS_PAUSE: %w", err)
		}
	}
	return rounds, pause, nil
}

func openResults(id record.Identity) (*os.File, error) {
	dir := os.Getenv("TRIALS_RESULTS")
	if dir == "" {
		return os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	}
	f, err := os.OpenFile(filepath.Join(dir, id.Worker+"."+id.Run+".txt"), os.O_CREATE|os.O_EXCL|os.O_APPEND|os.O_WRONLY, 0o640)
	if err != nil {
		return nil, fmt.Errorf("open results: %w", err)
	}
	return f, nil
}

// An option is a call option that expires in a year, under the Black-Scholes model.
type option struct {
	spot, strike, rate, volatility float64
}

func draw() option {
	return option{
		spot: 80 + 40*rand.Float64(), strike: 80 + 40*rand.Float64(),
		rate: 0.05 * rand.Float64(), volatility: 0.05 + 0.95*rand.Float64(),
	}
}

// simulate returns the price and its standard error.
func (o option) simulate(paths int) (price, deviation float64) {
	var sum, squares float64
	drift, discount := o.rate-o.volatility*o.volatility/2, math.Exp(-o.rate)
	for range paths {
		payoff := discount * max(0, o.spot*math.Exp(drift+o.volatility*rand.NormFloat64())-o.strike)
		sum += payoff
		squares += payoff * payoff
	}
	n := float64(paths)
	price = sum / n
	return price, math.Sqrt((squares/n - price*price) / n)
}

// exact returns the closed-form price, for comparison.
func (o option) exact() float64 {
	d := (math.Log(o.spot/o.strike) + o.rate + o.volatility*o.volatility/2) / o.volatility
	normal := func(x float64) float64 { return math.Erfc(-x/math.Sqrt2) / 2 }
	return o.spot*normal(d) - o.strike*math.Exp(-o.rate)*normal(d-o.volatility)
}

// price runs a round and logs it. It returns the price, and the name of the level that it used.
func (o option) price(ctx context.Context, log *slog.Logger) (float64, string) {
	began := time.Now()
	price, deviation := o.simulate(20_000)
	took := time.Since(began)
	level, msg, name := slog.LevelInfo, "round priced", "info"
	switch off := math.Abs(price - o.exact()); {
	case deviation > 0.75: // about one in twenty
		level, msg, name = slog.LevelError, "round does not converge", "error"
	case off > 2*deviation: // about as many
		level, msg, name = slog.LevelWarn, "price is off the formula's", "warn"
	}
	log.LogAttrs(ctx, level, msg,
		slog.Float64("price", price), slog.Float64("deviation", deviation), slog.Float64("exact", o.exact()),
		slog.Float64("volatility", o.volatility), slog.Duration("took", took))
	return price, name
}
