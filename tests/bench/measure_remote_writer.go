package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// A pageReader makes one request to a status page, and discards the answer.
type pageReader func(ctx context.Context, page string) error

// remoteCostToWriter compares a command that reads over the URL with the browser's requests for the same purpose, while the
// master writes 100,000 records/s. The browser's live view may skip records. The reader shares the writer's processors,
// which one on another machine would not.
func remoteCostToWriter(ctx context.Context, b *Bench) (results []Result, err error) {
	logbraid, err := b.command(ctx, "logbraid")
	if err != nil {
		return nil, err
	}
	load := Load{Workers: 4, Records: min(b.Load.Records, 100_000), Pace: 40 * time.Microsecond}
	for _, use := range []struct {
		what         string
		remote, page Contestant
	}{
		{"repeated searches", readBy(logsCommand(logbraid, "--filter", "zebra")), readBy(pageRoute("records?limit=200&filter=zebra"))},
		{"`logs -f`", readBy(logsCommand(logbraid, "-f")), readBy(pageRoute("view"), pageRoute("live"))},
	} {
		var delays, cpus [2][]float64 // beside the remote reader, beside the page
		for range b.Rounds {
			for i, c := range []Contestant{use.remote, use.page} {
				seen, sample, err := b.measureLatencies(ctx, c, load)
				if err != nil {
					return nil, fmt.Errorf("%s: %w", use.what, err)
				}
				delays[i] = append(delays[i], 1e3*quantile(seen, 0.99).Seconds())
				cpus[i] = append(cpus[i], (sample.CPU - sample.WorkerCPU).Seconds())
			}
		}
		compare := func(what string, samples [2][]float64, unit string) Result {
			return compareCosts(use.what+" at 100,000 records/s: "+what, Pair{"the page", median(samples[0]), median(samples[1]), unit}, noise)
		}
		results = append(results, compare("delay from call to file, p99", delays, "ms"), compare("CPU time of the master", cpus, "s"))
	}
	return results, nil
}

// readBy returns logbraid with readers that repeat their requests while the workers run. A reader's failure fails the round.
func readBy(readers ...pageReader) Contestant {
	return Contestant{Name: "remote", Run: func(ctx context.Context, r *Round) (string, error) {
		var page string
		s := setup{Handlers: []string{"json://DIR/app.jsonl"}, HTTP: "127.0.0.1:0"}
		s.StartReaders = func(_, url string) (stop func(), err error) {
			page = url
			return func() {}, nil
		}
		s.AroundWorkers = func(_ *process, runWorkers func() error) error {
			var running sync.WaitGroup
			defer running.Wait()
			reading, stop := context.WithCancelCause(ctx)
			defer stop(nil)
			for _, read := range readers {
				running.Go(func() {
					for reading.Err() == nil {
						if err := read(reading, page); err != nil {
							stop(err)
						}
					}
				})
			}
			err := runWorkers()
			return errors.Join(err, context.Cause(reading))
		}
		return logbraid(s)(ctx, r)
	}}
}

func logsCommand(logbraid string, args ...string) pageReader {
	return func(ctx context.Context, page string) error {
		var stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, logbraid, append([]string{"logs", "--json", "--dir", page}, args...)...)
		cmd.Stderr = &stderr
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("logs %v: %w: %s", args, err, &stderr)
		}
		return nil
	}
}

// routeURL returns the URL of a page's route, with the page's token. The route may have a query.
func routeURL(page, route string) string {
	address, token, _ := strings.Cut(page, "?")
	path, query, _ := strings.Cut(route, "?")
	return address + path + "?" + token + "&" + query
}

func pageRoute(route string) pageReader {
	return func(ctx context.Context, page string) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, routeURL(page, route), nil)
		if err != nil {
			return err
		}
		answer, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		if answer.StatusCode != http.StatusOK {
			return fmt.Errorf("get %s: %s", route, answer.Status)
		}
		_, err = io.Copy(io.Discard, answer.Body)
		return err
	}
}
