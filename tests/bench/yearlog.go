package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/natsserver"
)

// A real collector writes a year's log in virtual time. It runs once a week, for that week's runs, because its periodic check
// would otherwise run 31 million times. So the directory is a year old, but the process that is measured on it is not.

var (
	yearRuns = flag.Int("year-runs", 1_000_000, "runs in the log of the measures year*")
	yearsDir = flag.String("years", "", "directory that keeps the logs of the measures year* for the next run; empty: none")
)

const (
	weeksPerYear = 52
	week         = 7 * 24 * time.Hour
	// vanishTime is enough for a collector to report a silent run as vanished.
	vanishTime = 22 * time.Second
)

// yearHandler rotates as the shipped Compose file does, but retains every run.
func yearHandler(dir string) string {
	return "json://" + dir + "/app.jsonl?rotate=100MiB&compress=zstd"
}

// copyYearLog returns a new copy of the log of so many runs. It writes that log unless it exists.
func (b *Bench) copyYearLog(ctx context.Context, runs int) (string, error) {
	if *yearRuns < 10_000 || *yearRuns%1000 != 0 {
		return "", errors.New("-year-runs must be a multiple of 1000, and at least 10000")
	}
	original, err := filepath.Abs(filepath.Join(cmp.Or(*yearsDir, b.Dir), fmt.Sprint("year-", runs)))
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(original); err != nil {
		r := b.round(ctx, b.Dir)
		writer, err := r.StartRole("year-log", "BENCH_DIR="+original, fmt.Sprint("BENCH_RUNS=", runs))
		if err != nil {
			return "", err
		}
		if err := r.Wait(writer); err != nil {
			return "", errors.Join(err, os.RemoveAll(original))
		}
		fmt.Fprintf(b.Progress, "wrote a year of %d runs in %.0f s of CPU\n", runs, r.cpu.Seconds())
	}
	dir, err := os.MkdirTemp(b.Dir, "year")
	if err != nil {
		return "", err
	}
	return dir, new(cost).run(ctx, "", []string{"cp", "-a", original + "/.", dir})
}

// writeYearLog is a role. It runs as a test, because only a test can have virtual time.
func writeYearLog() error {
	runs, err := strconv.Atoi(os.Getenv("BENCH_RUNS"))
	if err != nil {
		return err
	}
	end := time.Now().Add(-time.Minute)
	write := func(t *testing.T) {
		for n := range weeksPerYear {
			time.Sleep(time.Until(end.Add(-time.Duration(weeksPerYear-1-n) * week)))
			first, next := runs*n/weeksPerYear, runs*(n+1)/weeksPerYear
			if err := collectWeek(t.Context(), os.Getenv("BENCH_DIR"), shortRuns{first, next - first, week}); err != nil {
				t.Errorf("week %d: %v", n+1, err)
				break
			}
		}
		time.Sleep(time.Minute) // for goroutines that wait for a timer
	}
	os.Stdout = os.Stderr // where the bench looks for the cause of a failure
	test := testing.InternalTest{Name: "year", F: func(t *testing.T) { synctest.Test(t, write) }}
	testing.Main(regexp.MatchString, []testing.InternalTest{test}, nil, nil) // exits
	return nil
}

func collectWeek(ctx context.Context, dir string, runs shortRuns) error {
	s, err := startServer(&server.Options{DontListen: true, NoSystemAccount: true})
	if err != nil {
		return err
	}
	defer s.Shutdown()
	c, err := collector.Start(ctx, collector.Config{
		Dir: dir, Handlers: []string{yearHandler(dir)}, FSync: "never", NATS: natsserver.Config{InProcess: s},
	})
	if err != nil {
		return err
	}
	err = runs.send("", nats.InProcessServer(s))
	time.Sleep(vanishTime)
	return errors.Join(err, c.Close(ctx), backdateFiles(dir))
}

// startServer runs a NATS server in this process.
func startServer(options *server.Options) (*server.Server, error) {
	options.NoSigs = true
	options.NoLog = true
	s, err := server.NewServer(options)
	if err != nil {
		return nil, err
	}
	s.Start()
	if !s.ReadyForConnections(time.Minute) {
		s.Shutdown()
		return nil, errors.New("nats-server is not ready")
	}
	return s, nil
}

// backdateFiles gives the virtual time to the files that the kernel has dated by the real clock.
func backdateFiles(dir string) error {
	now := time.Now()
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil || !info.ModTime().After(now) {
			return err
		}
		return os.Chtimes(path, now, now)
	})
}
