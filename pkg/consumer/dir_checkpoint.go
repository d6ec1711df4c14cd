package consumer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gofrs/flock"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
)

const (
	checkpointVersion = 1
	saveEvery         = time.Second
)

// progress is how far a directory was read, and the content of a durable consumer's file.
type progress struct {
	Version int `json:"version"`
	filePosition
	Runs        map[string]*runProgress `json:"runs"`
	Lines       uint64                  `json:"lines"`   // passed so far
	LastGapLine uint64                  `json:"break"`   // Lines when part of the log was last found missing
	Partial     bool                    `json:"partial"` // a run that is not in Runs may have had records before
	Since       *time.Time              `json:"since"`   // of the first start; optional in version 1
	Job         jobSelection            `json:"job,omitzero"`

	dirty   bool // changed since it was saved
	lastRun string
	last    *runProgress // caches Runs[lastRun]; may be nil
}

type runProgress struct {
	Seq  uint64 `json:"seq"`
	Line uint64 `json:"line"` // Lines at that record
}

// A checkpoint is progress that may be kept in a file. Only the loop changes it; Close saves it from any goroutine.
type checkpoint struct {
	path string // "": it is not durable
	lock *flock.Flock

	hasUncommitted atomic.Bool // with ManualCommit: something was yielded since the last commit, so nothing is saved

	mu sync.Mutex
	progress
	refs    int            // the consumer, and its loop
	acked   *ackedProgress // if not nil, it is saved in place of progress
	savedAt time.Time
}

func openCheckpoint(cfg Config, log *reader.Log) (*checkpoint, error) {
	c := &checkpoint{refs: 1, progress: progress{
		Version: checkpointVersion,
		Runs:    map[string]*runProgress{},
		Partial: cfg.Job != "" || !cfg.Since.IsZero(),
		Since:   &cfg.Since,
	}}
	if cfg.Durable == "" {
		return c, nil
	}
	source := log.Sources()[0]
	if cfg.StateDir == "" {
		_ = os.MkdirAll(source.Dir, 0o750) // as the master would make it; the next call reports a failure
		cfg.StateDir = layout.StatePath(source.Dir, layout.ConsumersDir)
	}
	name := filepath.Join(absolutePath(cfg.StateDir), layout.EscapeName(cfg.Durable))
	c.lock = flock.New(name + ".lock")
	locked := false
	err := filesystem.MkdirAll(cfg.StateDir, 0o700)
	if err == nil {
		filesystem.CreateEmpty(c.lock.Path())
		locked, err = c.lock.TryLock()
	}
	if err != nil {
		return nil, fmt.Errorf("open the checkpoint of %q: %w; set Config.StateDir to a directory that this user can write",
			cfg.Durable, err)
	} else if !locked {
		return nil, fmt.Errorf("durable consumer %q is in use by another reader", cfg.Durable)
	}
	c.path = checkpointPath(name, source)
	found, err := c.load()
	if err != nil {
		err = fmt.Errorf("read checkpoint %s: %w; delete it to read the log from its beginning", c.path, err)
		return nil, errors.Join(err, c.lock.Close())
	}
	c.File = source.Name
	c.IsMain = c.IsMain || !source.NamedByUser
	if c.Since == nil {
		// The first value is unknown. A past one may be relative, and would skip the backlog.
		c.Since = new(time.Time)
		if cfg.Since.After(time.Now()) {
			c.Since = &cfg.Since
		}
	}
	if !found && !cfg.Since.IsZero() { // also for a process that ends before its first commit
		c.dirty = true
		_ = c.saveIfDue() // the loop tries again, and reports a failure
	}
	return c, nil
}

func (c *checkpoint) load() (found bool, err error) {
	var saved progress
	found, err = statefile.Load(c.path, checkpointVersion, &saved)
	if !found || err != nil {
		return found, err
	}
	c.progress = saved
	if c.Version != checkpointVersion || c.Runs == nil {
		return true, fmt.Errorf("not a checkpoint of version %d", checkpointVersion)
	}
	maps.DeleteFunc(c.Runs, func(_ string, r *runProgress) bool { return r == nil })
	return true, nil
}

// lastSeq returns the seq up to which a run is accounted for when its record next comes, and whether part of the log may have
// gone missing since.
func (c *checkpoint) lastSeq(run string, next uint64) (seq uint64, broken bool) {
	if r := c.lookup(run); r != nil {
		return r.Seq, r.Line <= c.LastGapLine
	}
	if c.Partial {
		return max(next, 1) - 1, false
	}
	return 0, true
}

func (c *checkpoint) markGap() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.LastGapLine = c.Lines
}

func (c *checkpoint) advance(step checkpointStep) error {
	if c.path == "" { // nothing saves it, so it needs no lock
		c.apply(step)
		return nil
	}
	c.mu.Lock()
	c.apply(step)
	full := c.acked != nil && c.acked.add(step, c.LastGapLine)
	c.mu.Unlock()
	if c.acked == nil {
		return c.saveIfDue()
	}
	if full && c.acked.window.Wait() > 0 {
		return errStopped
	}
	return nil
}

// lookup returns Runs[run]. Most lines belong to the run of the previous line.
func (p *progress) lookup(run string) *runProgress {
	if p.last == nil || p.lastRun != run {
		p.last = p.Runs[run]
		p.lastRun = run
	}
	return p.last
}

func (p *progress) apply(step checkpointStep) {
	if step.job != nil { // it is saved with the next line
		p.Job = *step.job
		return
	}
	r := p.lookup(step.run)
	if r == nil {
		p.evict()
		r = new(runProgress)
		p.Runs[step.run] = r
	}
	p.Lines++
	p.Cursor = step.to
	*r = runProgress{step.seq, p.Lines}
	p.dirty = true
}

// evict forgets the half of a full table that was silent longest.
func (p *progress) evict() {
	if len(p.Runs) < maxRuns {
		return
	}
	byAge := slices.SortedFunc(maps.Values(p.Runs), func(a, b *runProgress) int { return cmp.Compare(a.Line, b.Line) })
	maps.DeleteFunc(p.Runs, func(_ string, r *runProgress) bool { return r.Line < byAge[len(byAge)/2].Line })
	p.Partial = true
}

// saveLoop saves what the receiver acknowledges, also while the loop waits for it.
func (c *checkpoint) saveLoop(ctx context.Context) {
	for backoff.Wait(ctx, saveEvery/4) {
		_ = c.saveIfDue() // the loop reports a failure when it is idle or ends
	}
}

func (c *checkpoint) saveIfDue() error {
	if c.path == "" {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.refs == 0 || time.Since(c.savedAt) < saveEvery {
		return nil
	}
	return c.saveLocked()
}

func (c *checkpoint) saveLocked() error {
	p := &c.progress
	if c.acked != nil {
		c.acked.catchUp()
		p = &c.acked.progress
	}
	if !p.dirty || c.hasUncommitted.Load() {
		return nil
	}
	_ = filesystem.MkdirAll(filepath.Dir(c.path), 0o700) // the log may have been removed; saving reports a failure
	if err := statefile.SaveJSON(c.path, p, statefile.ModeShared); err != nil {
		return fmt.Errorf("save checkpoint: %w", err)
	}
	p.dirty = false
	c.savedAt = time.Now()
	return nil
}

// retain keeps the name locked until release. It reports false once the consumer is closed.
func (c *checkpoint) retain() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.refs > 0 {
		c.refs++
	}
	return c.refs > 0
}

// release saves the checkpoint. The last holder gives up the name.
func (c *checkpoint) release() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.refs--
	if c.path == "" {
		return nil
	}
	if c.refs > 0 {
		return c.saveLocked()
	}
	return errors.Join(c.saveLocked(), c.lock.Close())
}
