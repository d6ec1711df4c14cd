package logdir

import (
	"errors"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// TestRandomOperationsMatchModel runs random sequences of commits, rotations, faults, crashes and power cuts. After each
// restart the files must match the run table exactly, and the table must include everything that was acknowledged.
func TestRandomOperationsMatchModel(t *testing.T) {
	for _, policy := range policies {
		t.Run(policy.String(), func(t *testing.T) {
			rapid.Check(t, func(r *rapid.T) { runModel(t, r, policy) })
		})
	}
}

func runModel(t *testing.T, r *rapid.T, policy SyncPolicy) {
	d := newDriver(t)
	disk := newDisk()
	must := func(what string, err error) {
		if err != nil {
			r.Fatalf("%s: %v; %s; %v", what, err, disk.names(), d.events)
		}
	}
	must("open", d.open(disk.mount(), policy))
	// restart opens the directory as it is, and checks it.
	restart := func(powerCut bool) {
		must("recover", d.open(disk.mount(), policy))
		for _, e := range d.events {
			if e.Kind != CommitsRolledBack && (!powerCut || e.Kind != Quarantined) {
				r.Fatal("after restart: ", e, " ", disk.names())
			}
		}
		if powerCut && policy != SyncAlways {
			d.acked = map[string]Run{}
			d.sent = d.table
		}
		must("after restart", errors.Join(checkBounds(d.table, d.acked, d.sent), disk.check(d.table), d.checkPosition()))
	}
	// settle makes the directory usable again after errors.
	settle := func() {
		d.mount.setPlan(nil)
		if d.mount.dead {
			restart(false)
			return
		}
		must("recover", d.recover())
	}
	draw := func(r *rapid.T) {
		d.rand = rand.New(rand.NewPCG(rapid.Uint64().Draw(r, "seed"), 0))
		d.burst = d.rand.IntN(5) == 0
	}
	r.Repeat(map[string]func(*rapid.T){
		"commit": func(r *rapid.T) { draw(r); must("commit", d.commit()) },
		"rotate": func(*rapid.T) { must("rotate", d.dir.rotateAll()) },
		"check": func(r *rapid.T) {
			d.mount.advance(time.Duration(rapid.IntRange(0, 7200).Draw(r, "seconds")) * time.Second)
			must("check", d.dir.Maintain())
		},
		"close": func(*rapid.T) { must("close", d.dir.Close()); restart(false) },
		"kill":  func(*rapid.T) { d.mount.kill(); restart(false) },
		"power cut": func(r *rapid.T) {
			d.mount.kill()
			if policy != SyncNever {
				disk.losePower(rand.New(rand.NewPCG(rapid.Uint64().Draw(r, "seed"), 1)))
			}
			restart(policy != SyncNever)
		},
		"fault": func(r *rapid.T) {
			first := d.mount.calls + rapid.IntRange(1, 40).Draw(r, "in")
			last := first + rapid.SampledFrom([]int{0, 0, 1, 20}).Draw(r, "for")
			o := rapid.SampledFrom([]outcome{
				{err: syscall.EIO}, {err: syscall.ENOSPC, partial: true}, {partial: true},
				{dies: true}, {dies: true, after: true}, {dies: true, partial: true},
			}).Draw(r, "outcome")
			d.mount.setPlan(func(n int, _, _ string) outcome {
				if n >= first && n <= last {
					return o
				}
				return outcome{}
			})
			draw(r)
			for range 4 {
				if d.commit() != nil {
					settle()
				}
				if d.dir.Maintain() != nil {
					settle()
				}
			}
			d.mount.setPlan(nil)
			if d.dir.Maintain() != nil { // returns the error of a failed background sync
				settle()
			}
		},
		"full": func(r *rapid.T) {
			disk.freeBytes = rapid.Int64Range(0, 2000).Draw(r, "room")
			draw(r)
			for range 5 {
				if d.commit() != nil && d.recover() != nil {
					break
				}
			}
			disk.freeBytes = -1
			settle()
		},
	})
	d.mount.setPlan(nil)
	if d.mount.dead {
		restart(false)
	}
	must("at the end", errors.Join(d.resendAll(), d.dir.Close()))
	restart(false)
	must("at the end", errors.Join(checkBounds(d.table, d.acked, d.acked), d.dir.Close()))
}
