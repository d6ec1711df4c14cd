package embedded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/internal/wrap/relay"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
)

// A remoteServer is the part of a master whose collector is behind another server. It works as "logbraid run" does there: its
// publishers, its workers and their relays each connect to that server, and keep their records in one buffer directory.
// Other programs may use that directory too, and any publisher in it delivers what a dead one has left.
type remoteServer struct {
	nats    natsconn.Config
	secrets relay.Secrets
	deaths  *remoteDeaths
}

func startRemoteFromEnv(env *variables) (*Master, error) {
	own, err := publisher.ConfigFromEnv(nil)
	loaded := settings.Load(settings.Source{}, new(variables))
	if err := loaded.Check(loaded.Unknown.Err(), err); err != nil {
		return nil, err
	}
	if !own.NATS.Configured() {
		return nil, errors.New("start master: no access to the files of its supervisor, which runs as another user")
	}
	cfg := env.config()
	if unused := collectorSettings(loaded); len(unused) > 0 && !stderrIsLogged() {
		cfg.Diagnostics.Warn("these variables are not used: the records go to another server", "variables", strings.Join(unused, ","))
	}
	cfg.App, cfg.Prefix, cfg.Stream.Name = own.App, own.Prefix, own.Stream // a join token sets them
	own.Diagnostics = cfg.Diagnostics
	if sending, _ := relay.Sending(own); sending.BufferDir != "" {
		own.BufferDir, err = filepath.Abs(sending.BufferDir)
		if err != nil {
			return nil, problem.Problem{Setting: "LOGBRAID_BUFFER_DIR", Reason: err.Error()}
		}
	}

	ctx := context.Background()
	m := newMaster(ctx, cfg, state{bufferDirs: []string{own.BufferDir}})
	m.job, m.remote = own.Job, &remoteServer{nats: natsconn.WithAbsolutePaths(own.NATS)}
	m.remote.deaths = newRemoteDeaths(m, sender.Target{
		NATS: m.remote.nats, Prefix: m.cfg.Prefix, Stream: m.cfg.Stream.Name, BatchCompression: m.cfg.BatchCompression,
		// The master's own publisher warns of an outage.
		Diagnostics: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: max(env.Diagnostics, slog.LevelError)})),
	})
	return m, m.logAsProcess(ctx, own)
}

// collectorSettings lists the variables that are set, and that only a server or collector would use.
func collectorSettings(loaded *settings.Loaded) (names []string) {
	used := []string{"LOGBRAID_DIAGNOSTICS", "LOGBRAID_DELIVERY"} // the second by ReaderEnv
	for _, s := range settings.Settings(new(publisher.Config)) {
		used = append(used, s.Variable)
	}
	for _, v := range loaded.Values {
		if v.Origin == v.Variable && !slices.Contains(used, v.Variable) {
			names = append(names, v.Variable)
		}
	}
	return names
}

// url is the server's address without credentials.
func (r *remoteServer) url() string {
	if token, err := join.Read(r.nats.Join, r.nats.JoinFile); err == nil && natsconn.Joins(r.nats) {
		return "tls://" + token.Addresses[0]
	}
	text, _ := os.ReadFile(r.nats.URLFile)
	return natsconn.Redact(cmp.Or(strings.TrimSpace(string(text)), r.nats.URL))
}

func (r *remoteServer) stats() collector.Stats {
	unknown := verdict.Of(verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: ErrNoCollector.Error()})
	return collector.Stats{Verdict: unknown, SinceStart: unknown}
}

// withoutSecrets moves the credentials for another server into files, which last until Close.
func (m *Master) withoutSecrets(env []string) []string {
	if m.remote == nil {
		return env
	}
	env, err := m.remote.secrets.Hide(env)
	if err != nil {
		m.cfg.Diagnostics.Error("a worker gets no NATS credentials: give them as a file", "error", err)
	}
	return env
}

// awaitRemote waits until the server has acknowledged the deaths so far and what the buffers held, or ctx ends.
func (m *Master) awaitRemote(ctx context.Context, buffers []ring.Listed) {
	pause := backoff.Backoff{First: time.Millisecond, Max: scanEvery}
	for ctx.Err() == nil {
		pending := m.remote.deaths.deliver(ctx)
		if pending == 0 && !slices.ContainsFunc(buffers, func(b ring.Listed) bool { return b.Remaining() > 0 }) {
			return
		}
		time.Sleep(pause.Next())
	}
}

func (m *Master) closeRemote(ctx context.Context) error {
	defer m.remote.secrets.Remove()
	buffers := m.ownBuffers()
	ctx, stop := m.progressContext(ctx, func() uint64 { return delivered(buffers) + m.reaper.delivered.Load() })
	defer stop()
	m.awaitRemote(ctx, buffers)
	var errs []error
	if lost := m.remote.deaths.close(); lost > 0 {
		errs = append(errs, fmt.Errorf("close master: the endings of %d workers are neither delivered nor in a buffer file", lost))
	}
	last, cancel := relay.LastChance(ctx)
	defer cancel()
	errs = append(errs, m.closePublishers(last))
	err := undeliveredIn(buffers, ring.Listed.Remaining, context.Cause(ctx))
	if _, kept := errors.AsType[*UndeliveredError](err); kept {
		err = fmt.Errorf("%w; the next start sends them, or: logbraid drain %s", err, m.state.buffer())
	}
	return errors.Join(append(errs, err)...)
}
