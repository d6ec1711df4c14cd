package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/bench/job"
	"github.com/logbraid/logbraid/tests/lib/delay"
	"github.com/logbraid/logbraid/tests/lib/natscluster"
)

// A distantStream is a stream with a backlog of one record in each message, behind a delaying proxy.
type distantStream struct {
	distantSetup
	nats    natsserver.Config
	dir     string
	records int
}

// A distantClient moves all records over the link. Its time includes connecting and closing.
type distantClient struct {
	name  string
	run   func(context.Context, distantStream) error
	limit float64 // the least share of the peer's rate; 0: none
}

// A distantSetup is a kind of backlog, and the clients that are compared with the peer on it.
type distantSetup struct {
	label     string // follows the round trip in a row's name
	roundTrip time.Duration
	replicas  int
	padding   int             // bytes that are added to each record
	clients   []distantClient // in this order: the collector purges the backlog, and the worker adds to it
}

var distantPeer = distantClient{name: "`Consume` of nats.go", run: consumeBacklog}

func distantSetups() []distantSetup {
	const far = 50 * time.Millisecond
	readers := func(durableLimit, groupLimit float64) []distantClient {
		return []distantClient{
			{name: "durable consumer", run: readBacklog(consumer.Config{Durable: "durable"}), limit: durableLimit},
			{name: "group of one", run: readBacklog(consumer.Config{Group: "group"}), limit: groupLimit},
		}
	}
	live := distantClient{name: "live reader", run: readBacklog(consumer.Config{})}
	collect := distantClient{name: "collector with a backlog", run: collectBacklog}
	worker := distantClient{name: "worker", run: logBurst}
	return []distantSetup{
		{roundTrip: time.Millisecond, replicas: 1, clients: append(readers(0, 0), live, collect, worker)},
		{roundTrip: 10 * time.Millisecond, replicas: 1, clients: append(readers(0, 0), live, collect, worker)},
		{roundTrip: far, replicas: 1, clients: append(readers(2, 1), live, collect, worker)},
		{label: ", three replicas", roundTrip: far, replicas: 3, clients: append(readers(2, 1), live, collect)},
		{label: ", 20 kB", roundTrip: far, replicas: 1, padding: 20_000, clients: readers(0.5, 0.5)},
	}
}

func (s distantSetup) String() string {
	return fmt.Sprintf("%d ms%s", s.roundTrip.Milliseconds(), s.label)
}

// distance measures each client with a hundredth of the load: by default 40,000 records. A proxy on loopback adds the
// delay, without limiting bandwidth.
//
// Our pull requests start at 64 KiB, to suit slow links, and are bounded in bytes. The peer requests 500 messages of any size
// at once, so a short backlog or large messages favour it.
func distance(ctx context.Context, b *Bench) (results []Result, _ error) {
	for _, setup := range distantSetups() {
		samples := make([][]Sample, 1+len(setup.clients))
		for range b.Rounds {
			round, err := distanceRound(ctx, b, setup)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", setup, err)
			}
			for i, sample := range round {
				samples[i] = append(samples[i], sample)
			}
		}
		peer := newRow(Contestant{}, samples[0])
		for i, client := range setup.clients {
			ours := newRow(Contestant{}, samples[i+1])
			what := fmt.Sprintf("%s: %s", setup, client.name)
			results = append(results, compareRates(what, &ours, &peer, distantPeer.name, client.limit))
		}
	}
	return results, nil
}

// distanceRound runs the peer and then each client once, against new servers.
// They run in this process, with no delay between replicas.
func distanceRound(ctx context.Context, b *Bench, setup distantSetup) (samples []Sample, _ error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	d := distantStream{distantSetup: setup, dir: filepath.Join(b.Dir, "distance"), records: max(1, b.Load.Total()/100)}
	defer os.RemoveAll(d.dir)
	servers, err := natscluster.Start(ctx, d.dir, setup.replicas)
	if err != nil {
		return nil, err
	}
	defer servers.Shutdown()
	s := servers.Servers[0]
	if err := storeBacklog(ctx, s, d); err != nil {
		return nil, fmt.Errorf("store the backlog: %w", err)
	}
	proxy, err := delay.Listen(s.Addr().String(), setup.roundTrip)
	if err != nil {
		return nil, err
	}
	defer proxy.Close()
	d.nats.URL = "nats://" + proxy.Addr().String()
	for _, client := range append([]distantClient{distantPeer}, setup.clients...) {
		began := time.Now()
		if err := client.run(ctx, d); err != nil {
			return nil, fmt.Errorf("%s: %w", client.name, err)
		}
		took := time.Since(began)
		fmt.Fprintf(b.Progress, "%-22s %-26s %.2f s\n", setup, client.name, took.Seconds())
		samples = append(samples, Sample{Records: d.records, Wall: took})
	}
	return samples, nil
}

func connectJetStream(url string) (jetstream.JetStream, error) {
	nc, err := nats.Connect(url, nats.Timeout(job.NATSTimeout))
	if err != nil {
		return nil, err
	}
	return jetstream.New(nc, jetstream.WithDefaultTimeout(job.NATSTimeout))
}

// storeBacklog creates the stream, with the messages of a worker that logs too slowly to form batches.
func storeBacklog(ctx context.Context, s *server.Server, d distantStream) error {
	js, err := connectJetStream(s.ClientURL())
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	config := jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs.>"}, Discard: jetstream.DiscardNew, Replicas: d.replicas}
	if _, err := natscluster.CreateStream(ctx, s, js, config); err != nil {
		return err
	}
	const run = "4FK7XQ2LMP"
	now := time.Now().UTC().Format("2006-01-02T15:04:05.000000000Z")
	padding := strings.Repeat("x", d.padding)
	for i := range d.records {
		seq := uint64(i + 1)
		m := nats.NewMsg(wire.Subject("logs", "etl", "w1"))
		m.Data = fmt.Appendf(nil, `{"time":%q,"level":"info","logger":"load","msg":%q,"app":"etl","worker":"w1","run":%q,"seq":%d}`+"\n",
			now, append(job.Message(nil, 1, i), padding...), run, seq)
		batch := wire.Batch{Run: run, First: seq, Last: seq, Count: 1, Oldest: seq, CRC: wire.Checksum(m.Data)}
		m.Header.Set(wire.HeaderName, string(batch.AppendHeader(nil)))
		if seq%1000 == 0 || i == d.records-1 { // wait for the server, whose queue is bounded
			_, err = js.PublishMsg(ctx, m)
		} else {
			err = js.Conn().PublishMsg(m)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// consumeBacklog acknowledges each message, with the defaults of nats.go. It parses nothing.
func consumeBacklog(ctx context.Context, d distantStream) error {
	js, err := connectJetStream(d.nats.URL)
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	c, err := js.CreateConsumer(ctx, "LOGS", jetstream.ConsumerConfig{Durable: "peer"})
	if err != nil {
		return err
	}
	done := make(chan struct{})
	count := 0
	consuming, err := c.Consume(func(m jetstream.Msg) {
		_ = m.Ack() // without it, the server stops delivering
		count++
		if count == d.records {
			close(done)
		}
	})
	if err != nil {
		return err
	}
	defer consuming.Stop()
	select {
	case <-done:
		return js.Conn().FlushWithContext(ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// readBacklog returns a client that must get each record once, in order.
func readBacklog(cfg consumer.Config) func(context.Context, distantStream) error {
	cfg.Delivery = collector.DeliveryStream
	cfg.Since = time.Unix(0, 0)
	return func(ctx context.Context, d distantStream) error {
		cfg.NATS = d.nats
		c, err := consumer.Start(ctx, cfg)
		if err != nil {
			return err
		}
		defer c.Close()
		count := 0
		for rec, err := range c.Records(ctx) {
			count++
			switch {
			case err != nil:
				return err
			case rec.Seq != uint64(count):
				return fmt.Errorf("got seq %d, want %d", rec.Seq, count)
			case count == d.records:
				return nil
			}
		}
		return fmt.Errorf("got %d of %d records: %w", count, d.records, ctx.Err())
	}
}

func collectBacklog(ctx context.Context, d distantStream) error {
	logs := filepath.Join(d.dir, "logs")
	c, err := collector.Start(ctx, collector.Config{
		Dir:         logs,
		Handlers:    []string{"json://" + logs + "/app.jsonl"},
		Delivery:    collector.DeliveryStream,
		NATS:        d.nats,
		Diagnostics: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return err
	}
	if err := errors.Join(c.CatchUp(ctx), c.Close(ctx)); err != nil {
		return err
	}
	if written := c.Stats().Written; written != uint64(d.records) {
		return fmt.Errorf("wrote %d records, want %d", written, d.records)
	}
	return nil
}

// logBurst logs as many records as the backlog has, and waits until the stream has them. A worker forms its own batches.
func logBurst(ctx context.Context, d distantStream) error {
	p, err := publisher.New(publisher.Config{NATS: d.nats, App: "etl", Worker: "w2"})
	if err != nil {
		return err
	}
	log := p.Logger("load")
	job.Job{Worker: 2, Records: d.records}.Each(func(msg string, _ int) { log.Info(msg) })
	if err := errors.Join(p.Flush(ctx), p.Close(ctx)); err != nil {
		return err
	}
	if dropped := p.Stats().Dropped; dropped > 0 {
		return fmt.Errorf("dropped %d records", dropped)
	}
	return nil
}
