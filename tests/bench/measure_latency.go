package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// pace is the time between two records of a worker that is not in a hurry: 25 records a second. A faster one would gather them.
const pace = 40 * time.Millisecond

// latency measures from before the log call to the moment at which a reader that waits for the file to change can read the line.
func latency(ctx context.Context, b *Bench) ([]Result, error) {
	return compareLatency(ctx, b, perRecord, 1.2)
}

// compareLatency runs the first contestant in turns with a peer. limit is the target for their ratio.
func compareLatency(ctx context.Context, b *Bench, peer Contestant, limit float64) ([]Result, error) {
	load := Load{Workers: 1, Records: 100, Pace: pace}
	all := []Contestant{logbraidContestants()[0], peer}
	p50 := make([][]float64, len(all))
	for n := range b.Rounds + 1 {
		for i, c := range all {
			seen, _, err := b.measureLatencies(ctx, c, load)
			if err != nil {
				return nil, fmt.Errorf("latency of %s: %w", c.Name, err)
			}
			fmt.Fprintf(b.Progress, "round %d latency of %s: p50 %v, p99 %v\n", n, c.Name, quantile(seen, 0.5), quantile(seen, 0.99))
			if n > 0 {
				p50[i] = append(p50[i], quantile(seen, 0.5).Seconds())
			}
		}
	}
	var ratios []float64
	for n := range b.Rounds {
		ratios = append(ratios, p50[0][n]/p50[1][n])
	}
	return []Result{{What: "latency of a lone record, p50", Got: median(ratios), Limit: limit, AtMost: true,
		Pair: Pair{peer.Name, 1e3 * median(p50[0]), 1e3 * median(p50[1]), "ms"}}}, nil
}

// An arrival is a record that could be read from the file.
type arrival struct {
	calledAt  time.Time
	latency   time.Duration
	isWarning bool
}

func quantile(v []time.Duration, q float64) time.Duration {
	return slices.Sorted(slices.Values(v))[int(q*float64(len(v)-1))]
}

// measureLatencies runs a contestant once and reports when each of its records could be read, besides the usual figure.
func (b *Bench) measureLatencies(ctx context.Context, c Contestant, load Load) (latencies []time.Duration, _ Sample, _ error) {
	arrivals, f, err := b.measureArrivals(ctx, c, load)
	for _, a := range arrivals {
		latencies = append(latencies, a.latency)
	}
	return latencies, f, err
}

// measureArrivals runs a contestant once, and returns its records in the order of the file.
func (b *Bench) measureArrivals(ctx context.Context, c Contestant, load Load) ([]arrival, Sample, error) {
	one := *b
	one.Load = load
	w := &watcher{want: load.Total(), found: make(chan string, 1), done: make(chan error, 1)}
	one.watch = w
	go w.run()
	f, err := one.runOnce(ctx, c)
	close(w.found)
	err = errors.Join(err, <-w.done)
	return w.arrivals, f, err
}

// stallTimeout is how long a file may stay as it is before its watcher gives up.
const stallTimeout = 20 * time.Second

// A watcher follows one file.
type watcher struct {
	want     int
	found    chan string // the file, once
	arrivals []arrival
	done     chan error
}

func (w *watcher) run() {
	file, ok := <-w.found
	if !ok {
		w.done <- errors.New("the file to watch was never named")
		return
	}
	w.done <- w.follow(file)
}

// follow blocks in inotify until the file grows, so that it takes no CPU from those whom it measures.
func (w *watcher) follow(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC)
	if err != nil {
		return fmt.Errorf("watch %s: %w", file, err)
	}
	defer unix.Close(fd)
	if _, err := unix.InotifyAddWatch(fd, file, unix.IN_MODIFY); err != nil {
		return fmt.Errorf("watch %s: %w", file, err)
	}
	var rest []byte
	buf, events := make([]byte, 64<<10), make([]byte, 4<<10)
	for len(w.arrivals) < w.want {
		n, err := f.Read(buf)
		if n == 0 && errors.Is(err, io.EOF) {
			ready, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(stallTimeout.Milliseconds()))
			if errors.Is(err, unix.EINTR) {
				continue
			}
			if ready == 0 {
				return fmt.Errorf("%s has %d of %d records and does not grow", file, len(w.arrivals), w.want)
			}
			if _, err := unix.Read(fd, events); err != nil {
				return fmt.Errorf("wait for %s: %w", file, err)
			}
			continue
		}
		if err != nil {
			return err
		}
		now := time.Now()
		rest = append(rest, buf[:n]...)
		for {
			line, after, whole := bytes.Cut(rest, []byte{'\n'})
			if !whole {
				break
			}
			rest = after
			if at, ok := job.CalledAt(line); ok {
				_, i, _, _ := job.Find(line)
				w.arrivals = append(w.arrivals, arrival{at, now.Sub(at), job.IsWarning(i)})
			}
		}
	}
	return nil
}
