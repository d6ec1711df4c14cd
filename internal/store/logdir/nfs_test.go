package logdir

import (
	"errors"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The quota fills at each call of the script in turn. From then on writes succeed, but each sync fails and drops their
// bytes. Once there is room again, every acknowledged record must be in the files, because no worker resends those.
func TestFullQuotaOnNFSLosesNoAcknowledgedRecord(t *testing.T) {
	for n := 1; ; n += step {
		m := newDisk().mount()
		m.disk.nfs = true
		d := newDriver(t)
		testutil.Must(t, d.open(m, 0))
		fullFrom := m.calls + n
		m.setPlan(func(call int, op, _ string) outcome {
			if call >= fullFrom && op == "sync" {
				return outcome{err: syscall.EDQUOT}
			}
			return outcome{}
		})
		err := d.script()
		if err == nil && n > 1 { // the script has ended before the quota was full
			_ = d.dir.Close()
			return
		}
		if !errors.Is(err, syscall.EDQUOT) {
			t.Fatalf("call %d: got %v, want the quota's error", n, err)
		}
		m.setPlan(nil)
		testutil.Must(t, d.recover())
		if err := errors.Join(checkBounds(d.table, d.acked, d.sent), m.disk.check(d.table)); err != nil {
			t.Fatalf("call %d: %v; events: %v", n, err, d.events)
		}
		testutil.Must(t, errors.Join(d.resendAll(), d.dir.Close(), m.disk.check(d.sent)))
	}
}

func TestOnlyNFSAddsASyncToEachCommit(t *testing.T) {
	for _, c := range []struct {
		nfs      bool
		policy   SyncPolicy
		wantSync bool
	}{
		{nfs: true, wantSync: true},
		{nfs: true, policy: SyncNever},
		{nfs: false},
	} {
		m := newDisk().mount()
		m.disk.nfs = c.nfs
		d := newDriver(t)
		testutil.Must(t, d.open(m, c.policy))
		commit := func() {
			run := d.table["b"]
			d.log(&run, "b")
			testutil.Must(t, d.finish(Commit{Runs: []RunWithID{{ID: "b", Run: run}}}))
		}
		commit() // creates the file
		synced := false
		m.onSync = func(string) { synced = true }
		commit()
		if synced != c.wantSync {
			t.Errorf("%+v: the commit has synced: %v", c, synced)
		}
		testutil.Must(t, d.dir.Close())
	}
}
