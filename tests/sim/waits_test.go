package sim

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// An obstacle keeps a client from starting until the server is restarted with its usual settings.
type obstacle struct {
	name     string
	server   func(*server.Options) // nil: the server is down
	client   natsserver.Config
	delivery string // the only one that it concerns, or ""
	want     string
}

const secretPrefix = "hunter"

var obstacles = []obstacle{
	{name: "no server", want: syscall.ECONNREFUSED.Error()},
	{
		name:   "wrong password",
		server: func(o *server.Options) { o.Username, o.Password = "etl", secretPrefix+"1" },
		client: natsserver.Config{User: "etl", Password: secretPrefix + "2"},
		want:   "the NATS server refuses the credentials",
	},
	{name: "no token", server: func(o *server.Options) { o.Authorization = secretPrefix + "1" }, want: "none are set"},
	{name: "no JetStream", server: func(o *server.Options) { o.JetStream = false }, delivery: "stream", want: "nats-server -js"},
}

// A starter starts a client, and closes it again.
type starter func(context.Context, *world, natsserver.Config, *slog.Logger) error

var starters = map[string]starter{
	"collector": func(ctx context.Context, w *world, to natsserver.Config, log *slog.Logger) error {
		c, err := collector.Start(ctx, collector.Config{
			Dir: w.socket.dir, Handlers: []string{"json://" + filepath.ToSlash(w.socket.dir) + "/app.jsonl"}, FSync: "never",
			Delivery: w.delivery, NATS: to, Diagnostics: log,
		})
		if err != nil {
			return err
		}
		return c.Close(ctx)
	},
	"consumer": func(ctx context.Context, w *world, to natsserver.Config, log *slog.Logger) error {
		c, err := consumer.Start(ctx, consumer.Config{Delivery: w.delivery, NATS: to, Diagnostics: log})
		if err != nil {
			return err
		}
		return c.Close()
	},
}

func TestStartThatWaitsSaysWhy(t *testing.T) {
	long.Costly(t)
	for _, delivery := range []string{"direct", "stream"} {
		for client, start := range starters {
			for _, o := range obstacles {
				if o.delivery != "" && o.delivery != delivery {
					continue
				}
				t.Run(delivery+"/"+client+"/"+o.name, func(t *testing.T) {
					stderr := captureStderr(t)
					simulate(t, delivery, "", func(w *world) { o.check(w, start, stderr) })
				})
			}
		}
	}
}

func (o obstacle) check(w *world, start starter, stderr func() string) {
	w.stopCollector()
	w.stopServer()
	if o.server != nil {
		w.reconfigureServer(o.server)
	}
	o.client.InProcess = bufferedLink{w.newLink()}
	const patience = 7500 * time.Millisecond

	bounded, cancel := context.WithTimeout(w.Context(), patience)
	defer cancel()
	o.expectError(w, start(bounded, w, o.client, slog.New(slog.DiscardHandler)), context.DeadlineExceeded)

	var diagnostics testutil.Buffer
	interrupted, interrupt := context.WithCancel(w.Context())
	time.AfterFunc(patience, interrupt)
	o.expectError(w, start(interrupted, w, o.client, slog.New(slog.NewTextHandler(&diagnostics, nil))), context.Canceled)
	o.expectCause(w, "the diagnostics", diagnostics.String())

	if got := stderr(); got != "" {
		w.Errorf("stderr has %q, want nothing with Diagnostics", got)
	}

	started := make(chan error, 1)
	go func() { started <- start(w.Context(), w, o.client, nil) }()
	time.Sleep(patience)
	first := stderr()
	o.expectCause(w, "stderr", first)

	time.Sleep(patience)
	if got := stderr(); got != first {
		w.Errorf("stderr has %q, want no repetition of %q", got, first)
	}
	w.reconfigureServer(nil)
	w.until("the start", func() bool { return len(started) > 0 })
	testutil.Must(w, <-started)
}

func (o obstacle) expectError(w *world, err, want error) {
	w.Helper()
	if !errors.Is(err, want) {
		w.Fatalf("got %v, want %v", err, want)
	}
	o.expectCause(w, "the error", err.Error())
}

func (o obstacle) expectCause(w *world, where, text string) {
	w.Helper()
	if !strings.Contains(text, o.want) || strings.Contains(text, secretPrefix) {
		w.Errorf("got %q in %s, want %q and no secret", text, where, o.want)
	}
	if o.client.User != "" && strings.Contains(text, "none are set") {
		w.Errorf("got %q in %s, although credentials are set", text, where)
	}
}

// A bufferedLink accepts writes as a socket does. On a bare pipe, a client's handshake and the server's refusal block each other.
type bufferedLink struct{ *link }

func (l bufferedLink) InProcessConn() (net.Conn, error) {
	c, err := l.link.InProcessConn()
	if err != nil {
		return nil, err
	}
	return &bufferedConn{Conn: c}, nil
}

type bufferedConn struct {
	net.Conn
	mu        sync.Mutex
	lastWrite chan struct{} // closed when it is done
}

func (c *bufferedConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	data := bytes.Clone(p)
	previous, done := c.lastWrite, make(chan struct{})
	c.lastWrite = done
	go func() {
		defer close(done)
		if previous != nil {
			<-previous
		}
		_, _ = c.Conn.Write(data) // Read reports a closed connection
	}()
	return len(p), nil
}

// captureStderr redirects os.Stderr until the test ends, and returns a function that reads it.
func captureStderr(t *testing.T) func() string {
	before := os.Stderr
	file := testutil.Value(os.Create(filepath.Join(t.TempDir(), "stderr")))
	os.Stderr = file
	t.Cleanup(func() {
		os.Stderr = before
		_ = file.Close()
	})
	return func() string { return string(testutil.Value(os.ReadFile(file.Name()))) }
}
