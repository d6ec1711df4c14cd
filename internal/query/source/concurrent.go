package source

import (
	"cmp"
	"context"
	"sync"

	"github.com/logbraid/logbraid/internal/base/guard"
)

// A Served source is read by another process, so that waiting for several servers at once costs the reader nothing.
//
// The sources of one server are asked in turn, since they share its processors and its limit on readers. So are local ones.
type Served interface {
	// Server identifies the process.
	Server() string

	// Start begins a Read, and buffers a bounded part of its results. It does not use out before finish is called. The caller
	// must call finish once, or cancel ctx.
	Start(ctx context.Context, req Request, out Sink) (finish func() error)
}

// AskAll calls ask for each target, on all servers at the same time, and returns the results in the order of the targets. The
// error is that of the first target that fails, whose successors are cancelled.
func AskAll[T any](ctx context.Context, targets []Target, ask func(context.Context, Target) (T, error)) ([]T, error) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	results := make([]T, len(targets))
	errs := make([]chan error, len(targets)) // nil for a local source
	byServer := map[string][]int{}
	for i, t := range targets {
		if s, ok := t.Source.(Served); ok {
			errs[i] = make(chan error, 1)
			byServer[s.Server()] = append(byServer[s.Server()], i)
		}
	}
	for _, queue := range byServer {
		running.Go(func() {
			for _, i := range queue {
				var err error
				panicErr := guard.Run(func() { results[i], err = ask(ctx, targets[i]) })
				errs[i] <- cmp.Or(panicErr, err)
			}
		})
	}
	for i, t := range targets {
		var err error
		if errs[i] == nil {
			results[i], err = ask(ctx, t)
		} else {
			err = <-errs[i]
		}
		if err != nil {
			return nil, err
		}
	}
	return results, nil
}

// StartAll returns for each target a function that reads it into its sink. Each server begins its first read at once. The caller
// must call all functions, or cancel ctx.
func StartAll(ctx context.Context, targets []Target, req Request, sinkOf func(i int) Sink) (reads []func() error) {
	busy := map[string]bool{}
	for i, t := range targets {
		out := sinkOf(i)
		req := req
		req.PickedJob = t.PickedJob
		read := func() error { return t.Source.Read(ctx, req, out) }
		if s, ok := t.Source.(Served); ok && !busy[s.Server()] {
			busy[s.Server()] = true
			read = s.Start(ctx, req, out)
		}
		reads = append(reads, func() error {
			if err := ShowInfo(out.Show, t.Note); err != nil {
				return err
			}
			return read()
		})
	}
	return reads
}
