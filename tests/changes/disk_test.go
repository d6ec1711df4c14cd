//go:build linux

package changes

import (
	"context"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The disk fills up, so that small batches occasionally fit and large ones do not. This is reported once, in the log and on
// stderr, and every health check fails until it is over. Once there is space again, every record is in the log.
func TestFullDiskIsReportedOnce(t *testing.T) {
	long.Costly(t)
	if err := harness.CanMount(); err != nil {
		t.Skip(err)
	}
	harness.EachDelivery(t, func(t *testing.T, delivery string) {
		r := prepare(t, delivery, "app", "")
		disk := harness.MountTmpfsAt(t, r.dir, 4<<20)
		r.start()
		large, small := r.worker("w1"), r.worker("w2")
		large.BeginLog(40_000) // some 10 MB of JSON alone
		ask := status.Target{Dir: r.dir}
		failures := func() uint64 {
			ctx, cancel := context.WithTimeout(t.Context(), harness.HangTimeout)
			defer cancel()
			now, err := ask.Stats(ctx)
			if err != nil {
				return 0 // it is starting
			}
			return now.Failures
		}
		harness.Until(t, "a commit that fails", func() bool { return failures() > 0 })
		well := 0
		harness.Until(t, "five commits that fail", func() bool {
			if ask.Health(t.Context()) == nil {
				well++
			}
			small.Log(1)
			return failures() >= 5
		})
		if well > 0 {
			t.Errorf("the collector was well %d times while the disk was full", well)
		}
		disk.Resize(256 << 20)
		harness.Until(t, "the collector to be well", func() bool { return ask.Health(t.Context()) == nil })
		large.WaitLogged()
		r.finish(large, small)
		text := testutil.ReadFile(t, r.logs[0].Path)
		for _, said := range []struct{ where, what string }{
			{text, "could not write the log"}, {text, "writing the log again"},
			{r.collector.Stderr(), "cannot write the log; retrying"}, {r.collector.Stderr(), `msg="writing the log again"`},
		} {
			if n := strings.Count(said.where, said.what); n != 1 {
				t.Errorf("%q is told %d times", said.what, n)
			}
		}
	})
}
