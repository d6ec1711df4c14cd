package sender

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/ratelimit"
	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/pkg/record"
)

// DrainConfig specifies which buffer files to drain, and where to send their records.
type DrainConfig struct {
	// Dir is the buffer directory.
	Dir string
	// ExtraDirs lists additional buffer directories, which need not exist.
	ExtraDirs []string
	// SameLog keeps the buffers in Dir and ExtraDirs that are known to belong to another log than the target.
	SameLog bool
	// FoundDirs lists, by absolute path, directories that the user has not named. Buffers in them are kept unless they are
	// known to belong to the target.
	FoundDirs []string
	// Target's server defaults to nats://127.0.0.1:4222. Drain connects only when there is something to deliver.
	Target
	// AckTimeout is how long a buffer is retried without an acknowledgement before Drain moves on to the next. Zero: 5 s,
	// or one attempt while Fallback is yet to get its records.
	AckTimeout time.Duration
	// OneAttempt is for a caller that cannot wait, and may die at any moment. Nothing is resent: a buffer that would need
	// that is left for a later drain, as are the newer ones of its app, or only of its worker if it was refused.
	// Progress within a buffer is stored in its file.
	OneAttempt bool
	// OnDeferred is called when OneAttempt leaves a buffer, in place of an error and a warning. It may be nil.
	OnDeferred func()
	// Fallback is for buffers that are about to be deleted, and may be nil. It gets their pending records once, one JSON
	// line per call. That happens at the first failure, because a kill gives no notice. Refused buffers are then retried too.
	Fallback io.Writer
	// AckCount is incremented for each acknowledgement. It may be nil.
	AckCount *atomic.Uint64
	// OnDelivered is called when a run has been delivered, before its files are removed. If it fails, the files are kept
	// and the next drain calls it again. It may be nil. Otherwise it is responsible for the records of the process's
	// death, and gets the tasks that were kept next to the buffer, or nil.
	OnDelivered func(Run, *ending.State) error
}

// Validate reports every invalid setting, each by the name of its variable.
func (c DrainConfig) Validate() error {
	var l problem.List
	settings.CheckPrefixAndStream(&l, cmp.Or(c.Prefix, wire.DefaultPrefix), cmp.Or(c.Stream, wire.DefaultStream))
	settings.CheckChoice(&l, "LOGBRAID_BATCH_COMPRESSION", cmp.Or(c.BatchCompression, "none"), "none", wire.S2)
	return append(l, natsconn.Problems(c.NATS)...).Err()
}

// A Report describes what [Drain] found and did.
type Report struct {
	Runs       []Run        `json:"runs"`                 // runs of dead processes that were fully delivered
	InUse      int          `json:"in_use"`               // files whose owner is alive, or that another drainer holds
	Leased     int          `json:"leased,omitempty"`     // of those, files whose owner on another machine was alive within ring.LeaseDuration
	Unreadable []string     `json:"unreadable,omitempty"` // unreadable files, by the name under which they were set aside
	OtherLogs  []KeptBuffer `json:"other_logs,omitempty"` // files of dead processes that are not known to belong to the target
}

// A Run is the result of draining a dead process's buffer.
type Run struct {
	record.Identity
	PID      int       `json:"pid"`
	Started  time.Time `json:"started"`
	Last     uint64    `json:"last"`             // the last seq of the run
	Sent     uint64    `json:"sent"`             // records acknowledged in this drain; some may have been acknowledged before
	Dropped  uint64    `json:"dropped"`          // of the whole run
	Closed   bool      `json:"closed"`           // its publisher was closed before everything was delivered
	Crash    string    `json:"crash,omitempty"`  // message of the crash record, if there was a crash output
	Damage   string    `json:"damage,omitempty"` // what was wrong with the file; it was then set aside under SetAside
	SetAside string    `json:"set_aside,omitempty"`
	// PowerLoss is set if the file was open when its machine or disk went down, or the disk refused even its header. The
	// run may then have gone beyond Last.
	PowerLoss bool `json:"power_loss,omitempty"`

	Host   string    `json:"-"` // on which the process ran
	Fields string    `json:"-"` // constant fields of the process
	Ended  time.Time `json:"-"` // when its buffer was last written
}

// An UndeliveredError reports that a buffer could not be delivered. The file is left in place.
type UndeliveredError struct {
	Records uint64 // not acknowledged
	Path    string // of the buffer file
	cause   error
}

func (e *UndeliveredError) Error() string {
	return fmt.Sprintf("%s of a dead process %s kept in %s: %v",
		english.Count(e.Records, "record", "records"), english.Plural(e.Records, "is", "are"), e.Path, e.cause)
}

// Unwrap returns the cause.
func (e *UndeliveredError) Unwrap() error { return e.cause }

// Drain delivers the buffer files of dead processes. For each it sends the records under their original run and seqs,
// then a record with the crash output if there is one, then the end of the run. If no parent watched the process, it
// also logs its death and its open tasks. It takes only files that it can lock, so two drainers never take the same
// one. The collector discards duplicates, so a drainer may be killed at any point and restarted.
//
// Drain returns when everything deliverable has been acknowledged. No buffer blocks another: one that gets no
// acknowledgement for a few seconds is retried after the others. One that the server does not permit this user to
// deliver, or that is damaged, is left for an operator, and logged with advice. If ctx ends first, the error contains a
// [*UndeliveredError] for the file at which it stopped; nothing is lost.
func Drain(ctx context.Context, cfg DrainConfig) (Report, error) {
	report := Report{Runs: []Run{}}
	if err := cfg.Validate(); err != nil {
		return report, err
	}
	if cfg.Diagnostics == nil {
		cfg.Diagnostics = slog.New(slog.DiscardHandler)
	}
	if !cfg.NATS.Configured() {
		cfg.NATS.URL = natsconn.DefaultURL
	}
	d := drainer{cfg: cfg, report: &report, warned: map[string]bool{}, refused: map[string]error{}}
	d.deferred = map[workerName]bool{}
	d.printed = map[string]bool{}
	defer d.close()
	removeOrphanedTaskFiles(cfg.Dir)
	pause := backoff.Backoff{First: time.Second / 4, Max: refusedPause}
	for {
		err := d.drainAll(ctx)
		retry := errors.Is(err, errNoAck)
		if cfg.Fallback != nil && len(d.refused) > 0 {
			retry = true
			clear(d.refused)
			select {
			case <-time.After(pause.NextJittered()):
			case <-ctx.Done():
			}
		}
		if !retry || ctx.Err() != nil {
			return report, err
		}
	}
}

// drainAll makes one attempt at each buffer, and returns all their errors.
func (d *drainer) drainAll(ctx context.Context) error {
	d.report.InUse = 0
	d.report.Leased = 0
	d.report.OtherLogs = nil
	d.reloadToken()
	files, err := d.selectFiles()
	errs := []error{err}
	for _, kept := range d.report.OtherLogs {
		d.printPending(kept.Path)
	}
	for i, f := range files {
		err := d.refused[f.Path]
		if err == nil && !d.isDeferred(f.Info.Identity) {
			err = d.drain(ctx, f.Path)
		}
		interrupted := ctx.Err() != nil
		if err == nil && interrupted {
			err = firstUndelivered(files[i+1:], context.Cause(ctx))
		}
		if err != nil {
			errs = append(errs, err)
			for _, left := range files[i:] {
				d.printPending(left.Path)
			}
		}
		if interrupted {
			break
		}
	}
	return errors.Join(errs...)
}

// firstUndelivered returns the error for the first of files that still awaits a drainer, or nil.
func firstUndelivered(files []ring.FileStatus, cause error) error {
	for _, f := range files {
		if f.InUse() {
			continue
		}
		if _, stats, err := ring.Stat(f.Path); err == nil {
			return &UndeliveredError{Records: stats.Pending, Path: f.Path, cause: cause}
		}
	}
	return nil
}

var errNoAck = errors.New("no acknowledgement; they will be resent")

type drainer struct {
	cfg         DrainConfig
	report      *Report
	token       join.Token // the target's in this round, or zero
	link        *Link      // opened for the first leftover: most files are in use
	warnLimiter ratelimit.Limiter
	warned      map[string]bool     // files that were already logged as kept
	printed     map[string]bool     // see DrainConfig.Fallback
	refused     map[string]error    // files that this user may not deliver
	deferred    map[workerName]bool // see DrainConfig.OneAttempt
	current     atomic.Pointer[activeDrain]
}

// A workerName without a worker stands for the whole app.
type workerName struct{ app, worker string }

// deferNewer leaves the buffers that would fail like this one to a later drain. Permissions may differ between workers, but
// an absent collector would cost an attempt for each name that the app has had.
func (d *drainer) deferNewer(id record.Identity, cause error) {
	name := workerName{app: id.App}
	if !errors.Is(cause, errNoAck) {
		name.worker = id.Worker
	}
	d.deferred[name] = true
	if d.cfg.OnDeferred != nil {
		d.cfg.OnDeferred()
	}
}

func (d *drainer) isDeferred(id record.Identity) bool {
	return d.deferred[workerName{app: id.App}] || d.deferred[workerName{id.App, id.Worker}]
}

// An activeDrain is a buffer that is being delivered.
type activeDrain struct {
	subject string
	cancel  context.CancelCauseFunc
}

func (d *drainer) connect() (err error) {
	if d.link == nil {
		d.link, err = Connect(d.cfg.Target, natsconn.Hooks{Error: d.onError, Joining: onlyLog(d.token.LogKey())})
	}
	return err
}

// onError handles the connection's asynchronous errors. A permission error names the refused subject.
func (d *drainer) onError(_ *nats.Conn, err error) {
	var refusal *natsconn.PermissionError
	if current := d.current.Load(); current != nil && errors.As(err, &refusal) && refusal.Subject == current.subject {
		current.cancel(refusal)
	}
}

func (d *drainer) close() {
	if d.link != nil {
		d.link.Close()
		d.link = nil
	}
}

func (d *drainer) drain(ctx context.Context, path string) error {
	r, _, err := ring.OpenLeftover(path)
	switch {
	case errors.Is(err, ring.ErrInUse):
		d.report.InUse++
		if errors.Is(err, ring.ErrLeased) {
			d.report.Leased++
		}
		return nil
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, ring.ErrEmptyFile):
		return nil
	case errors.Is(err, ring.ErrBadHeader):
		name, errAside := ring.Quarantine(path)
		d.report.Unreadable = append(d.report.Unreadable, name)
		return errors.Join(err, errAside)
	case err != nil:
		return fmt.Errorf("drain buffer: %w", err)
	}
	defer func() { _ = r.Close() }()   // leaves the file in place, unless it was removed
	if !d.mayDeliver(path, r.Info()) { // its owner has changed logs since the listing
		return nil
	}
	if err := d.connect(); err != nil {
		return err
	}

	run, err := d.deliver(ctx, r)
	if d.cfg.OneAttempt && ctx.Err() == nil && errors.As(err, new(*UndeliveredError)) {
		d.deferNewer(run.Identity, err)
		return nil
	}
	if err != nil {
		d.handleUndelivered(err)
		return err
	}
	if d.cfg.OnDelivered != nil {
		if err := d.cfg.OnDelivered(run, readTasks(r, run)); err != nil {
			return err
		}
	}
	_ = os.Remove(reportedPath(path))
	_ = os.Remove(OutageLockPath(path)) // only a killed supervisor leaves one, and unlocked it means nothing
	_ = os.Remove(TasksPath(path))      // or the next drain does
	if run.Crash != "" && r.UnclosedPolicy() != ring.UnclosedIgnored {
		_ = r.MarkDeathLogged() // without its crash output, the file would look like that of a killed process
	}
	// Remove the crash output first: a buffer without one can be drained again, but a crash output without its buffer
	// belongs to no run.
	if err := os.Remove(CrashPath(path)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove crash output: %w", err)
	}
	if damaged := r.DamagedCount(); damaged == 0 {
		err = r.Remove()
	} else if r.OwnerHadSpilled() {
		d.cfg.Diagnostics.Error("records are lost: a dead worker kept them in memory while the disk was full", "records", damaged,
			"app", run.App, "worker", run.Worker, "run", run.Run)
		err = r.Remove()
	} else {
		run.Damage = english.Count(damaged, "record", "records") + " damaged"
		run.SetAside, err = ring.Quarantine(path)
		d.cfg.Diagnostics.Error("a buffer file was damaged", "damage", run.Damage, "file", run.SetAside,
			"app", run.App, "worker", run.Worker, "run", run.Run)
	}
	d.report.Runs = append(d.report.Runs, run)
	return err
}

// handleUndelivered logs, once per file, that a buffer is kept and what to do about it.
func (d *drainer) handleUndelivered(err error) {
	var kept *UndeliveredError
	var refusal *natsconn.PermissionError
	if !errors.As(err, &kept) {
		return
	}
	var text, advice string
	switch {
	case errors.As(err, &refusal):
		d.refused[kept.Path] = err
		dir := shell.QuoteInField(filepath.Dir(kept.Path))
		text = "the NATS server does not permit this user to deliver a dead worker's buffer: keeping it"
		advice = "start a worker that may publish to " + refusal.Subject + program.RewriteCommands(", or run: logbraid drain ") + dir
	case errors.As(err, new(*RefusedError)): // the sender has logged it
		d.refused[kept.Path] = err
	case errors.Is(err, errNoAck):
		text = "no acknowledgement for a dead worker's buffer: keeping it and retrying"
		advice = "start the collector, or check that it reads this prefix"
	}
	if text != "" && !d.warned[kept.Path] {
		d.warned[kept.Path] = true
		d.cfg.Diagnostics.Warn(text, "records", kept.Records, "file", kept.Path, "do", advice)
	}
}

// ackTimeout returns how long a buffer is retried before the next one gets its turn.
func (d *drainer) ackTimeout(path string) time.Duration {
	if d.shouldPrint(path) { // by default it is printed at once: the worker may have used up a pod's grace period
		return d.cfg.AckTimeout
	}
	return cmp.Or(d.cfg.AckTimeout, 5*time.Second)
}

// deliver sends all records of a leftover, followed by those that describe how its owner ended.
func (d *drainer) deliver(ctx context.Context, r *ring.Ring) (Run, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	s := d.link.NewSender(r)
	s.OnDrop = func() {} // the buffer counts it
	s.OnDroppedLine = func(line []byte) { d.printRejected(r.Path(), line) }
	s.OnNoAck = func(since time.Duration) {
		if err := s.Refusal(); err != nil {
			cancel(err)
		} else if d.cfg.OneAttempt || since >= d.ackTimeout(r.Path()) {
			cancel(errNoAck)
		}
	}
	s.window = batchWindow{size: minWindow} // a whole fleet may be starting with leftovers
	s.warnLimiter = d.warnLimiter
	defer func() { d.warnLimiter = s.warnLimiter }()
	d.current.Store(&activeDrain{s.subject, cancel})
	defer d.current.Store(nil)

	info := r.Info()
	before := r.Stats()
	run := Run{Identity: info.Identity, PID: info.PID, Started: info.Created, Fields: info.Fields, Ended: r.ModTime()}
	run.Host = info.Machine.Host
	run.PowerLoss = lostPower(r)
	var tasks *ending.State
	if d.cfg.OnDelivered == nil {
		tasks = readTasks(r, run)
	}
	err := d.sendOwnersRecords(ctx, s)
	if err == nil {
		run.Crash, err = d.sendFinalRecords(ctx, s, tasks)
	}
	if err == nil && run.PowerLoss {
		err = s.reportPowerLoss(ctx)
	}
	if err == nil && run.Crash == wire.MsgOutputMissing {
		task.RemoveWatched(r.Path()) // their record is acknowledged
	}
	if err == nil {
		err = s.EndRun(ctx.Done())
	}
	after := r.Stats()
	run.Last = after.LastSeq
	run.Dropped = after.TotalDropped()
	run.Sent = before.Pending - after.Pending
	run.Closed = before.Sealed
	if err == nil && d.cfg.OnDelivered == nil {
		err = s.reportDeath(ctx, run, tasks)
	}
	if err == nil {
		err = s.reportExit(ctx, run)
	}
	if errors.Is(err, errAborted) {
		err = &UndeliveredError{Records: after.Pending, Path: r.Path(), cause: context.Cause(ctx)}
	}
	return run, err
}

// sendOwnersRecords is sendAll for a leftover to which the drainer has appended nothing yet.
func (d *drainer) sendOwnersRecords(ctx context.Context, s *Sender) error {
	for {
		if sent, err := d.sendBatch(ctx, s); err != nil || !sent {
			return err
		}
		if d.cfg.OneAttempt && s.ring.Stats().Pending > 0 {
			s.ring.Checkpoint()
		}
	}
}

func (d *drainer) sendAll(ctx context.Context, s *Sender) error {
	for {
		if sent, err := d.sendBatch(ctx, s); err != nil || !sent {
			return err
		}
	}
}

func (d *drainer) sendBatch(ctx context.Context, s *Sender) (sent bool, err error) {
	_, before := s.ring.Progress()
	sent, err = s.Send(ctx.Done())
	if _, after := s.ring.Progress(); after > before && d.cfg.AckCount != nil {
		d.cfg.AckCount.Add(1)
	}
	return sent, err
}
