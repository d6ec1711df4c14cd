package embedded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
)

// With Config.Share a directory has one leader, the master that holds its lock, and any number of standbys:
//
//	standby <── settings (a file) ──────────────────────────── leader: server, collector, reaper
//	        ── tokens, its start and end, exits (files) ─────>
//	        ── stats, settle (control socket) ───────────────>
//	its workers ── records (NATS) ───────────────────────────>
//
// A standby waits for the lock. Its workers need not know: they wait for the next master anyway, and find it by the
// address file. See docs/adr/0011-jobs-share-a-directory.md.

const (
	// standbyEvery is how often a new or closing standby checks whether the directory is free. In between, the pause
	// grows to standbyAtMost, so that an idle job costs next to nothing.
	standbyEvery  = 50 * time.Millisecond
	standbyAtMost = time.Second

	// askTimeout is how long a leader may take to answer. One that is stopped (Ctrl-Z) never does.
	askTimeout = 5 * time.Second

	// joinWait is how long a job waits for the settings of a master that is starting or closing. Then it uses its own.
	joinWait = time.Second

	// joinTimeout is how long the lock may have a holder that is not known to be a master.
	joinTimeout = time.Minute

	// portGrace is how long a port may be held by another master that is about to take the lock, or has just freed it.
	portGrace = 2 * time.Second
)

// A standby is the part of a master that has joined another.
type standby struct {
	url    string // of the leader's server, as it was at the start
	page   string
	cancel context.CancelFunc // ends the wait for the lock
	done   chan struct{}
	hurry  chan struct{} // closed when the job is ending

	leaderStats
}

// share leads the directory if it is free, and joins its leader otherwise.
func (m *Master) share(ctx context.Context) error {
	pause := backoff.Backoff{First: 2 * time.Millisecond, Max: standbyEvery}
	for began := time.Now(); ; {
		var err error
		var retry bool
		holder, held := filesystem.HolderOf(layout.State(m.state.log, layout.Lock))
		if held || natsconn.Announced(m.state.address()) {
			retry, err = m.join(ctx, holder, held, began.Add(joinWait))
		} else {
			m.job = wire.NewRun() // the run of a collector, which is never used twice
			err = m.lead(ctx, m.job)
			hasAddress := m.cfg.HTTP != "" || m.cfg.Listen != "" || m.cfg.OTLPListen != ""
			fixedPort := hasAddress || m.cfg.Port != 0
			retry = errors.Is(err, ErrRunning) || fixedPort && time.Since(began) < portGrace
		}
		if err == nil || !retry || time.Since(began) > joinTimeout {
			return err
		}
		select {
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), err)
		case <-time.After(pause.Jittered()):
		}
	}
}

// join makes this master a standby. retry reports that the directory may be changing hands. After deadline it no longer
// waits for a master.
func (m *Master) join(ctx context.Context, holder filesystem.Holder, held bool, deadline time.Time) (retry bool, err error) {
	refused := func(why string) error {
		return runningError(m.cfg.Dir, fmt.Errorf("%s has %s, and %s", holder, m.state.log, why))
	}
	if onOtherMachine(holder, held) {
		return false, refused("only jobs on its machine can share it: send this job's records there with LOGBRAID_JOIN")
	}
	m.job = wire.NewRun()
	leader, published := m.state.settingsOf(holder)
	if !published || !held {
		leader, err = m.askSettings(ctx)
	}
	switch {
	case err == nil:
		m.adopt(leader)
	case errors.Is(err, os.ErrPermission):
		return false, refused("only jobs of its account can share it")
	case status.IsNotFound(err):
		return false, refused("is a collector or an older master, which cannot be shared: set LOGBRAID_NATS_URL to its server, or name another directory")
	case ctx.Err() == nil && time.Now().After(deadline) && !m.state.deleted(): // a master has had the directory
		// No warning: a busy machine is enough for this, and Close reports what is still waiting then.
		m.cfg.Diagnostics.Info("the master of the log directory does not answer; records wait in their buffers", "master", holder.String())
	default:
		return true, refused("cannot be joined: " + err.Error())
	}
	waiting, cancel := context.WithCancel(context.Background())
	m.standby = m.newStandby(leader, cancel)
	m.beginSharedJob(ctx)
	go m.standBy(waiting)
	return false, nil
}

func (m *Master) newStandby(leader leaderSettings, cancel context.CancelFunc) *standby {
	address, _ := os.ReadFile(m.state.address())
	s := &standby{url: strings.TrimSpace(string(address)), cancel: cancel, done: make(chan struct{}), hurry: make(chan struct{})}
	if _, serves := leader.Others["LOGBRAID_HTTP"]; serves && m.cfg.HTTP != "" {
		s.page, _ = page.URL(m.state.log, "") // without it the job only lacks a hint
	}
	return s
}

// askSettings is for a leader that has not published its settings: it is still starting, or of an older release.
func (m *Master) askSettings(ctx context.Context) (leaderSettings, error) {
	ctx, cancel := context.WithTimeout(ctx, joinWait)
	defer cancel()
	var answer joinAnswer
	err := m.askLeader(ctx, joinRoute, joinRequest{Job: m.job, App: m.cfg.App, PID: os.Getpid(), Time: time.Now(), Marks: true}, &answer)
	return answer.Settings, err
}

func (m *Master) askLeader(ctx context.Context, route string, request, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return status.Target{Dir: m.state.log}.Call(ctx, route, request, answer)
}

// standBy takes the directory as soon as it is free, or ends with ctx. The last leader's server must be gone too: two
// must not have the stream's store.
func (m *Master) standBy(ctx context.Context) {
	defer close(m.standby.done)
	failures := backoff.Backoff{First: 2 * standbyEvery, Max: 2 * time.Second}
	var failing time.Time
	warned := false
	hurry, longest := m.standby.hurry, standbyAtMost
	for pause := standbyEvery; ; {
		select {
		case <-ctx.Done():
			return
		case <-hurry:
			hurry, longest = nil, standbyEvery
		case <-time.After(pause):
		}
		pause = min(pause+pause/4, longest)
		m.records.keepAlive()
		_, held := filesystem.HolderOf(layout.State(m.state.log, layout.Lock))
		if held || natsconn.Announced(m.state.address()) {
			failing = time.Time{}
			continue
		}
		err := m.lead(ctx, m.newRun())
		if err == nil || ctx.Err() != nil {
			return
		}
		if errors.Is(err, ErrRunning) {
			continue
		}
		if failing.IsZero() {
			failing = time.Now()
			failures.Reset()
		}
		if !warned && time.Since(failing) > portGrace {
			m.given.warnings().Warn("cannot take over the log directory; retrying", "error", err)
			warned = true
		}
		pause = failures.Jittered()
	}
}

// newRun returns a run ID of this master's job.
func (m *Master) newRun() string { return wire.InJob(m.job, wire.NewRun()) }

// closeStandby waits until this job's records are in the log, whichever master leads, and stops waiting for the lock.
// It reports whether this master leads by then, and still has to be closed as such.
func (m *Master) closeStandby(ctx context.Context) (leads bool, err error) {
	close(m.standby.hurry)
	buffers := m.ownBuffers()
	ctx, stop := m.progressContext(ctx, func() uint64 { return delivered(buffers) })
	defer stop()
	err = m.closePublishers(ctx)
	m.awaitDelivery(ctx, buffers)
	unsettled := m.settle(ctx, m.deathsLogged())
	if !m.leads.Load() { // the end follows the job's other records
		err = errors.Join(err, m.records.leaveEnd())
	}
	if unsettled == nil && ctx.Err() == nil && m.outer == nil {
		unsettled = m.settle(ctx, func() bool { return len(jobBuffers(m.state.bufferDirs, m.job)) == 0 })
	}
	m.standby.cancel()
	<-m.standby.done
	if m.leads.Load() {
		return true, nil
	}
	m.standby.mu.Lock()
	m.standby.closed = true
	m.standby.mu.Unlock()
	undelivered := m.undelivered(context.Cause(ctx))
	if m.outer != nil { // the job's other processes may still be logging
		undelivered = undeliveredIn(buffers, ring.Listed.Remaining, context.Cause(ctx))
	}
	return false, errors.Join(err, cmp.Or(undelivered, unsettled))
}

// deathsLogged returns a test of whether the leader has logged how this job's workers ended. An exit state stays for as long
// as a process has the worker's buffer, so the test gives up after a while.
func (m *Master) deathsLogged() func() bool {
	began := time.Now()
	return func() bool { return time.Since(began) > askTimeout || !m.reaper.store.hasJob(m.job) }
}

// settle waits until the leader has taken some files and has committed what its stream holds, or until this master leads.
func (m *Master) settle(ctx context.Context, taken func() bool) error {
	pause := backoff.Backoff{First: time.Millisecond, Max: standbyEvery}
	for !m.leads.Load() {
		logged := taken()
		err := m.refresh(ctx, true)
		if err == nil && logged {
			return nil
		}
		select {
		case <-ctx.Done():
			if err == nil {
				return nil
			}
			return fmt.Errorf("close master: the master of the log directory does not answer: %w", err)
		case <-time.After(pause.Next()):
		}
	}
	return nil
}
