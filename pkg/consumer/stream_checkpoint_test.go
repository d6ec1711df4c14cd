package consumer

import (
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Close fetches the holder as it was before the commit, as it can from a leader that lags behind a follower.
func TestStaleHolderDoesNotUndoCommitWithinMessage(t *testing.T) {
	withSlowLink(t, raisedWriteDeadline, func(l *slowLink) {
		js := natsclient.JetStream(l.worker.nc)
		l.worker.store(1, 2)
		l.worker.store(3, 4, 5)
		cfg := Config{Durable: "d", ManualCommit: true}
		c := l.start(cfg)
		l.expect(c, 1, 3, time.Second)
		stale := testutil.Value(js.Consumer(l.Context(), "LOGS", "d")).CachedInfo().Config
		testutil.Must(l, c.Commit(l.Context()))
		testutil.Value(js.UpdateConsumer(l.Context(), "LOGS", stale))
		testutil.Must(l, c.Close())
		l.expect(l.start(cfg), 4, 5, time.Second)
	})
}
