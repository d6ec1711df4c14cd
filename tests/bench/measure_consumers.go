package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// consumers measures programs that sum one field of half the load: by default 2,000,000 records.
func consumers(ctx context.Context, b *Bench) ([]Result, error) {
	stored, err := dirConsumers(ctx, b)
	if err != nil {
		return nil, err
	}
	live, err := liveConsumers(ctx, b)
	return append(stored, live...), err
}

// dirCosts are the costs of each way to read one directory.
type dirCosts struct {
	records int
	ways    map[string]*cost
}

func dirConsumers(ctx context.Context, b *Bench) ([]Result, error) {
	const bytesPerRecord = 244 // of writeTrades
	size := int64(b.Load.Total() / 2 * bytesPerRecord)
	small, err := readDirectory(ctx, b, size/10, "go", "durable")
	if err != nil {
		return nil, err
	}
	large, err := readDirectory(ctx, b, size, "query", "go", "json", "plain", "durable", "follow")
	if err != nil {
		return nil, err
	}
	cpu := func(what, ours, theirs, peer string, limit float64) Result {
		millions := float64(large.records) / 1e6
		pair := Pair{peer, median(large.ways[ours].cpu) / millions, median(large.ways[theirs].cpu) / millions, "s"}
		return compareCosts(what+": CPU time per million", pair, limit)
	}
	wall := func(what, way string) Result {
		return compareCosts(what+": wall time", large.ways[way].wallPair("a plain read", large.ways["plain"]), 1.5).terminalOnly()
	}
	memory := func(what, way string) Result {
		pair := Pair{"a tenth of the records", large.ways[way].memory, small.ways[way].memory, "MB"}
		return compareCosts(what+": memory", pair, 1.5)
	}
	return []Result{
		cpu("Python, directory", "plain", "json", "`json.loads` on the file", noLimit),
		cpu("Python, `durable=`", "durable", "plain", "a plain read", 1.5),
		cpu("Python, `follow=`", "follow", "plain", "a plain read", 1.5),
		wall("Python, `durable=`", "durable"),
		wall("Python, `follow=`", "follow"),
		memory("Python, `durable=`", "durable"),
		cpu("Go, directory", "go", "query", "`logbraid query`", 3),
		memory("Go, directory", "go"),
	}, nil
}

// readDirectory writes a log and reads it in several ways: "query", "go", or those of read.py. Each must give the
// query's answer.
func readDirectory(ctx context.Context, b *Bench, size int64, ways ...string) (dirCosts, error) {
	dir := filepath.Join(b.Dir, "consumers")
	defer os.RemoveAll(dir)
	logbraid, err1 := b.command(ctx, "logbraid")
	self, err2 := os.Executable()
	here, err3 := os.Getwd()
	if err := errors.Join(err1, err2, err3, os.MkdirAll(dir+"/logs", 0o750)); err != nil {
		return dirCosts{}, err
	}
	query := []string{logbraid, "query", "count", "sum(gain)", "--csv", "--dir", "logs"}
	var warmUp cost
	if err := errors.Join(writeTrades(dir+"/logs/app.jsonl", size), warmUp.run(ctx, dir, query)); err != nil {
		return dirCosts{}, err
	}
	records, sum, err := parseTally(string(warmUp.output))
	if err != nil {
		return dirCosts{}, err
	}
	var commands [][]string
	for _, way := range ways {
		switch way {
		case "query":
			commands = append(commands, query)
		case "go":
			commands = append(commands, []string{"env", job.RoleVariable + "=dir-analyst", self})
		default:
			commands = append(commands, []string{"env", "PATH=" + b.Dir, "PYTHONPATH=" + here + "/../../python",
				"/usr/bin/python3", here + "/read.py", way, strconv.Itoa(records)})
		}
	}
	costs, err := b.runInterleaved(ctx, dir, commands...)
	all := dirCosts{records, map[string]*cost{}}
	for i, c := range costs {
		if n, s, err := parseTally(string(c.output)); err != nil || n != records || math.Abs(s-sum) > 1e-6 {
			return all, fmt.Errorf("%s: got %q, want %d,%v", ways[i], c.output, records, sum)
		}
		all.ways[ways[i]] = &c
	}
	return all, err
}

func parseTally(output string) (count int, sum float64, err error) {
	output = strings.TrimSpace(output)
	_, err = fmt.Sscanf(output[strings.LastIndexByte(output, '\n')+1:], "%d,%g", &count, &sum)
	return count, sum, err
}

// A burstReader is a live analyst, with its figures of each round.
type burstReader struct {
	role     string
	delivery string
	cpu      []float64 // seconds per million records that it got
	share    []float64 // percent of the records
}

func liveConsumers(ctx context.Context, b *Bench) (results []Result, _ error) {
	readers := []*burstReader{
		{role: "nats-analyst", delivery: "direct"},
		{role: "live-analyst", delivery: "direct"},
		{role: "live-analyst", delivery: "stream"},
	}
	for range b.Rounds {
		for _, reader := range readers {
			if _, err := b.runOnce(ctx, Contestant{Name: reader.role, LoadDivisor: 2, Run: reader.run}); err != nil {
				return nil, fmt.Errorf("%s in %s delivery: %w", reader.role, reader.delivery, err)
			}
		}
	}
	for _, reader := range readers[1:] {
		what := "Go, " + reader.delivery + " delivery: "
		cpu := Pair{"nats.go with `encoding/json`", median(reader.cpu), median(readers[0].cpu), "s"}
		share := Result{What: what + "share of a burst, %", Got: slices.Min(reader.share), Detail: "the worst round"}
		share.Got = math.Floor(share.Got*10) / 10 // so that 100 means every record
		if reader.delivery == "stream" {
			share.Limit = 100
		}
		results = append(results, compareCosts(what+"CPU time per million", cpu, 1), share)
	}
	return results, nil
}

// run lets the workers log at full speed while the reader is connected.
func (reader *burstReader) run(ctx context.Context, r *Round) (string, error) {
	s := setup{Handlers: []string{"json://DIR/app.jsonl"}, Delivery: reader.delivery}
	s.AroundWorkers = func(master *process, runWorkers func() error) error {
		var env []string
		_, err := master.stdout.ReadString('\n') // the page's address
		if err := errors.Join(err, json.NewDecoder(master.stdout).Decode(&env)); err != nil {
			return err
		}
		p, err := r.StartRole(reader.role, env...)
		if err != nil {
			return err
		}
		if err := errors.Join(p.Await("ready"), runWorkers(), p.stdin.Close()); err != nil {
			return err
		}
		line, _ := p.stdout.ReadString('\n') // parseTally fails without it
		count, _, err := parseTally(line)
		if err := errors.Join(err, r.Wait(p)); err != nil {
			return err
		}
		cpu := p.cmd.ProcessState.UserTime() + p.cmd.ProcessState.SystemTime()
		reader.cpu = append(reader.cpu, Sample{Records: count, CPU: cpu}.perMillion())
		reader.share = append(reader.share, 100*float64(count)/float64(r.Load.Total()))
		return nil
	}
	return logbraid(s)(ctx, r)
}
