package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/bench/job"
)

// rarePrice is the price of one order in about 100,000.
const rarePrice = "91.79792094415755"

// demoLog has a process of its own write dir/app.jsonl: records like those of "logbraid demo", which would need minutes for as many.
func demoLog(ctx context.Context, dir string, megabytes int) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, self)
	cmd.Env = append(os.Environ(), job.RoleVariable+"=demo-log", "BENCH_DIR="+dir, "BENCH_MB="+strconv.Itoa(megabytes))
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("write the log: %w: %s", err, out)
	}
	return nil
}

func writeDemoLog() (err error) {
	ctx, dir := context.Background(), os.Getenv("BENCH_DIR")
	megabytes, err := strconv.ParseUint(os.Getenv("BENCH_MB"), 10, 32)
	if err != nil {
		return err
	}
	m, err := embedded.Start(ctx, embedded.Config{Dir: dir, App: "search", Handlers: []string{"json://" + dir + "/app.jsonl"}})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.Close(ctx)) }()
	p, err := m.Publisher("w1")
	if err != nil {
		return err
	}
	r := rand.New(rand.NewPCG(1, 2))
	for trial := 0; m.Stats().Collector.Bytes < megabytes*1e6; trial++ {
		logTrial(p, r, trial)
	}
	return nil
}

func logTrial(p *publisher.Publisher, r *rand.Rand, number int) {
	orders, trades := p.Logger("orders"), p.Logger("trades")
	trial, market := slog.Int("trial", number), slog.String("market", []string{"coffee", "copper", "wheat", "gold"}[r.IntN(4)])
	rare, _ := strconv.ParseFloat(rarePrice, 64) // it is a number
	for i := range 190 {
		lot, price := slog.Int("lot", 1+r.IntN(99)), 50+100*r.Float64()
		if number%200 == 17 && i == 100 {
			price = rare
		}
		orders.Info("order filled", trial, market, slog.String("side", "buy"), slog.Int("bar", 10*i), lot, slog.Float64("price", price))
		orders.Info("order filled", trial, market, slog.String("side", "sell"), slog.Int("bar", 10*i+7), lot,
			slog.Float64("price", 50+100*r.Float64()), slog.Bool("stop", r.IntN(2) == 0))
		trades.Info("trade closed", trial, market, slog.Int("bars", 1+r.IntN(40)), slog.Float64("gain", r.NormFloat64()/50), slog.Float64("cash", 2e4*r.Float64()))
	}
	if number%16 == 0 {
		orders.Warn("order not placed", trial, market, slog.String("cause", fmt.Sprintf("dial tcp 10.0.0.%d:443: connection refused", r.IntN(250))))
	}
}
