package collector

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A smallDisk refuses appends that would take the files below dir past a limit. As with a quota, the free space does not show that.
type smallDisk struct {
	*faultFS
	dir   string
	limit int64
}

func newSmallDisk(t *testing.T, refusal error) *smallDisk {
	needs.Unix(t, "use its error numbers for a full disk")
	d := &smallDisk{faultFS: &faultFS{FS: filesystem.OS{}, skipSync: true}, dir: t.TempDir(), limit: 1 << 40}
	d.checkAppend = func(size int) error {
		if d.used()+int64(size) > d.limit {
			return refusal
		}
		return nil
	}
	return d
}

func (d *smallDisk) used() (bytes int64) {
	_ = filepath.Walk(d.dir, func(_ string, info os.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			bytes += info.Size()
		}
		return nil
	})
	return bytes
}

func (d *smallDisk) leave(room int64) { d.limit = d.used() + room }

// tick takes the writer's steps for one second of virtual time.
func (r *rig) tick() {
	time.Sleep(time.Second)
	r.periodicCheck()
	synctest.Wait()
	if r.retryTimer != nil {
		r.retryCommit()
	} else {
		r.commitNext()
	}
}

// The only worker gives up, so no message follows the one that did not fit.
func TestStallWithoutWorkersEndsOnlyWithRoom(t *testing.T) {
	for name, c := range map[string]struct {
		refusal     error
		room        int64 // afterwards
		wantStalled bool
	}{
		"disk freed":       {syscall.ENOSPC, 4 << 20, false},
		"quota raised":     {syscall.EDQUOT, 4 << 20, false},
		"still full":       {syscall.ENOSPC, 100 << 10, true},
		"too little freed": {syscall.ENOSPC, 500 << 10, true},
		"another cause":    {syscall.EFBIG, 4 << 20, true},
	} {
		t.Run(name, func(t *testing.T) {
			disk := newSmallDisk(t, c.refusal)
			synctest.Test(t, func(t *testing.T) {
				r := newRigWith(t, Config{Dir: disk.dir, Handlers: []string{"json://DIR/app.jsonl"}, fs: disk})
				r.health.stableAfter = stableAfter
				p := newPublisher("etl", "w1")
				p.log(600, record.Info, "l", strings.Repeat("x", 1000))
				disk.leave(100 << 10)
				r.enqueue(p, 1, 600)
				for second := range 60 {
					r.tick()
					if r.stats().Stalled == "" {
						t.Fatalf("healthy after %d s on a full disk", second)
					}
				}
				disk.leave(c.room)
				for range 12 {
					r.tick()
				}
				if got := r.stats().Stalled; (got != "") != c.wantStalled {
					t.Errorf("got stall %q, want stalled: %v", got, c.wantStalled)
				}
				if used := disk.used(); used > 10<<10 {
					t.Errorf("the directory takes %d bytes, want no trial write left in it", used)
				}
			})
		})
	}
}

// A heartbeat needs no room. Records do, and they end the stall even if a trial write would not fit.
func TestHeartbeatsDoNotEndAStallOnAFullDisk(t *testing.T) {
	for name, write := range map[string]func(*rig, *publisher){
		"batch":           func(r *rig, p *publisher) { r.enqueue(p, 2, 2) },
		"foreign message": func(r *rig, _ *publisher) { r.enqueueForeign("logs.etl.w3", "a") },
	} {
		t.Run(name, func(t *testing.T) {
			disk := newSmallDisk(t, syscall.ENOSPC)
			synctest.Test(t, func(t *testing.T) {
				r := newRigWith(t, Config{Dir: disk.dir, Handlers: []string{"json://DIR/app.jsonl"}, fs: disk})
				r.health.stableAfter = stableAfter
				idle, gaveUp := newPublisher("etl", "w1"), newPublisher("etl", "w2")
				idle.log(2, record.Info, "l", "a")
				gaveUp.log(200, record.Info, "l", strings.Repeat("x", 1000))
				r.startHeartbeats(idle)
				disk.leave(100 << 10)
				r.enqueue(gaveUp, 1, 200)
				for second := range 30 {
					r.heartbeat(idle, 1)
					r.tick()
					if r.stats().Stalled == "" {
						t.Fatalf("healthy after %d s on a full disk", second)
					}
				}
				write(r, idle)
				r.tick()
				r.tick()
				if got := r.stats().Stalled; got != "" {
					t.Errorf("got stall %q after a record was written, want none", got)
				}
			})
		})
	}
}

func TestMaxAgeFreesAFullDisk(t *testing.T) {
	for name, c := range map[string]struct {
		handler string
		room    int64
	}{
		"no room for the journal": {"json://DIR/app.jsonl?rotate=50KiB&max_age=1h", 0},
		"no room for the batch":   {"json://DIR/app.jsonl?rotate=50KiB&max_age=1h", 10 << 10},
		"a name's last file":      {"json://DIR/{logger}.jsonl?max_age=1h", 0},
	} {
		t.Run(name, func(t *testing.T) {
			disk := newSmallDisk(t, syscall.ENOSPC)
			now := time.Now() // the files have real times
			synctest.Test(t, func(t *testing.T) {
				r := newRigWith(t, Config{Dir: disk.dir, Handlers: []string{c.handler}, fs: disk, Clock: func() time.Time { return now }})
				p := newPublisher("etl", "w1")
				p.log(200, record.Info, "old", strings.Repeat("x", 1000))
				p.log(20, record.Info, "new", strings.Repeat("x", 1000))
				r.enqueue(p, 1, 200)
				r.tick()
				disk.leave(c.room)
				writtenAfter := func(wait time.Duration) uint64 {
					now = now.Add(wait)
					for range 5 {
						r.enqueue(p, 201, 220)
						r.tick()
					}
					return r.stats().Written
				}
				for _, wait := range []time.Duration{0, 30 * time.Minute} {
					if got := writtenAfter(wait); got != 200 {
						t.Fatalf("got %d records before any file has expired, want 200", got)
					}
				}
				if got := writtenAfter(time.Hour); got != 220 {
					t.Fatalf("got %d records after the files have expired, want 220", got)
				}
				testutil.Must(t, r.dir.Audit())
				if !r.dir.Intact() {
					t.Error("the deleted files count as missing")
				}
			})
		})
	}
}
