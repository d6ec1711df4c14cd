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

// localMode is the common part of the modes that have a log directory: leader, standby and nestedMode.
type localMode struct {
	master *Master
	auth   *auth
}

func newLocalMode(m *Master) *localMode {
	a := newAuth(m.stateDir.tokensDir(), m.cfg.Prefix)
	a.keys, a.onConnect = m.stateDir.keyStore(), m.reaper.onConnect
	return &localMode{master: m, auth: a}
}

func (d *localMode) logDir() (string, error) { return d.master.stateDir.logDir, nil }

func (d *localMode) workerEnv(name string) []string {
	path, err := d.auth.issue(name)
	if err != nil {
		path = filepath.Join(d.master.stateDir.tokensDir(), wire.EscapeToken(name))
		d.master.cfg.Diagnostics.Error("issue token", "worker", name, "error", err)
	}
	env := d.clientEnv(path, wire.EscapeToken(name))
	if d.master.cfg.OTLPListen != "" {
		env = append(env, otlpin.ExporterEnvForChild(d.master.stateDir.logDir, d.master.cfg.OTLPToken)...)
	}
	if !destination.HasMasterTokenFromEnv(d.master.stateDir.logDir) {
		// Its own token stays, for a launcher such as srun to carry to other machines.
		env = append(env, "LOGBRAID_JOIN=", "LOGBRAID_JOIN_FILE=")
	}
	return env
}

func (d *localMode) readerEnv() []string {
	return append(d.clientEnv(filepath.Join(d.master.stateDir.tokensDir(), readerUser), readerUser),
		"LOGBRAID_JOIN=", "LOGBRAID_JOIN_FILE=")
}

// clientEnv returns the environment of a client with a token. user is its name in subject form.
func (d *localMode) clientEnv(tokenFile, user string) []string {
	env := []string{
		"LOGBRAID_NATS_URL=" + d.master.URL(),
		"LOGBRAID_NATS_URL_FILE=" + d.master.stateDir.addressFile(),
		"LOGBRAID_NATS_TOKEN_FILE=" + tokenFile,
		"LOGBRAID_NATS_INBOX=" + inboxPrefix(user),
	}
	// What the master's own environment, or the worker's, has for another server must not compete with the token.
	otherSettings := []string{
		"CREDS", "NKEY", "TOKEN", "USER", "PASSWORD", "PASSWORD_FILE", "CERT", "KEY", "CA", "TLS_FIRST", "DOMAIN",
	}
	for _, other := range otherSettings {
		env = append(env, "LOGBRAID_NATS_"+other+"=")
	}
	return d.master.withCommonEnv(env)
}

// hideSecrets has nothing to move: tokens are in files.
func (d *localMode) hideSecrets(env []string) []string { return env }

func (d *localMode) handleExit(n exitState) {
	viaFile := n.Exit != nil && d.master.reaper.store.save(n) && n.isReportedViaFile()
	d.auth.release(n.Worker)
	if n.Exit != nil && !viaFile {
		d.master.reaper.addExit(n)
	}
}

func (d *localMode) flush(ctx context.Context) error {
	buffers := d.master.listBuffers("")
	ctx, stop := d.master.deliveryContext(ctx, buffers)
	defer stop()
	d.awaitDelivery(ctx, buffers)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return d.master.mode().catchUp(ctx) // a standby may have taken over meanwhile
}

// awaitDelivery waits until what the buffers held is acknowledged, or ctx ends.
func (d *localMode) awaitDelivery(ctx context.Context, buffers []ring.FileStatus) {
	d.master.reaper.scanNow()
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	for _, b := range buffers {
		for b.RecountUnacked() > 0 {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
		}
	}
}

// listBuffersOf lists the buffers of a job's workers.
func (d *localMode) listBuffersOf(job collector.Job) []ring.FileStatus {
	return slices.DeleteFunc(d.master.listBuffers(""), func(b ring.FileStatus) bool { return !job.Owns(b.Info.Identity) })
}

// uncommittedError counts what is in the buffers and not in the log.
func uncommittedError(buffers []ring.FileStatus, log collector.Stats, cause error) error {
	committed := map[string]journal.Run{}
	for _, run := range log.Runs {
		committed[run.Run] = journal.Run{LastSeq: run.Logged, Dropped: run.Dropped, DroppedButWritten: run.Excess}
	}
	count := func(b ring.FileStatus) uint64 { return undelivered.Count(b, committed[b.Info.Identity.Run]) }
	return undeliveredError(buffers, count, cause)
}
