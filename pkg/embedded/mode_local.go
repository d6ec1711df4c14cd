package embedded

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/broker/destination"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/otlpin"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/store/undelivered"
	"github.com/logbraid/logbraid/pkg/collector"
)

// local is the common part of the modes that have a log directory: leader, standby and nested.
type local struct {
	m    *Master
	auth *auth
}

func newLocal(m *Master) *local {
	a := newAuth(m.state.tokens(), m.cfg.Prefix)
	a.keys, a.onConnect = m.state.keys(), m.reaper.onConnect
	return &local{m: m, auth: a}
}

func (d *local) logDir() (string, error) { return d.m.state.log, nil }

func (d *local) workerEnv(name string) []string {
	path, err := d.auth.issue(name)
	if err != nil {
		path = filepath.Join(d.m.state.tokens(), wire.Token(name))
		d.m.cfg.Diagnostics.Error("issue token", "worker", name, "error", err)
	}
	env := d.clientEnv(path, wire.Token(name))
	if d.m.cfg.OTLPListen != "" {
		env = append(env, otlpin.VariablesFromEnv(d.m.state.log, d.m.cfg.OTLPToken)...)
	}
	if !destination.JoinsFromEnv(d.m.state.log) { // its own token stays, for a launcher such as srun to carry to other machines
		env = append(env, "LOGBRAID_JOIN=", "LOGBRAID_JOIN_FILE=")
	}
	return env
}

func (d *local) readerEnv() []string {
	return append(d.clientEnv(filepath.Join(d.m.state.tokens(), reader), reader), "LOGBRAID_JOIN=", "LOGBRAID_JOIN_FILE=")
}

// clientEnv returns the environment of a client with a token. who is its name in subject form.
func (d *local) clientEnv(tokenFile, who string) []string {
	env := []string{
		"LOGBRAID_NATS_URL=" + d.m.URL(),
		"LOGBRAID_NATS_URL_FILE=" + d.m.state.address(),
		"LOGBRAID_NATS_TOKEN_FILE=" + tokenFile,
		"LOGBRAID_NATS_INBOX=" + inbox(who),
	}
	// What the master's own environment, or the worker's, has for another server must not compete with the token.
	for _, other := range []string{"CREDS", "NKEY", "TOKEN", "USER", "PASSWORD", "PASSWORD_FILE", "CERT", "KEY", "CA", "TLS_FIRST", "DOMAIN"} {
		env = append(env, "LOGBRAID_NATS_"+other+"=")
	}
	return d.m.withSubjects(env)
}

// withoutSecrets has nothing to move: tokens are in files.
func (d *local) withoutSecrets(env []string) []string { return env }

func (d *local) exited(n exitState) {
	filed := n.Exit != nil && d.m.reaper.store.save(n) && n.filed()
	d.auth.release(n.Worker)
	if n.Exit != nil && !filed {
		d.m.reaper.addExit(n)
	}
}

func (d *local) flush(ctx context.Context) error {
	buffers := d.m.buffers("")
	ctx, stop := d.m.deliveryContext(ctx, buffers)
	defer stop()
	d.awaitDelivery(ctx, buffers)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return d.m.mode().catchUp(ctx) // a standby may have taken over meanwhile
}

// awaitDelivery waits until what the buffers held is acknowledged, or ctx ends.
func (d *local) awaitDelivery(ctx context.Context, buffers []ring.Snapshot) {
	d.m.reaper.scanNow()
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	for _, b := range buffers {
		for b.Remaining() > 0 {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
		}
	}
}

// buffersOf lists the buffers of a job's workers.
func (d *local) buffersOf(job collector.Job) []ring.Snapshot {
	return slices.DeleteFunc(d.m.buffers(""), func(b ring.Snapshot) bool { return !job.Owns(b.Info.Identity) })
}

// undeliveredOf counts what is in the buffers and not in the log.
func undeliveredOf(buffers []ring.Snapshot, log collector.Stats, cause error) error {
	committed := map[string]journal.Run{}
	for _, run := range log.Runs {
		committed[run.Run] = journal.Run{Last: run.Logged, Dropped: run.Dropped, Excess: run.Excess}
	}
	count := func(b ring.Snapshot) uint64 { return undelivered.Count(b, committed[b.Info.Identity.Run]) }
	return undeliveredIn(buffers, count, cause)
}
