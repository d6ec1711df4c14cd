//go:build unix

package faults

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// streamModifiedMsg is the log message for a stream that another client has modified.
const streamModifiedMsg = "the stream is not as the log left it"

// storeFailed is JetStream's error code for creating a stream while it is still removing the previous one's files.
const storeFailed = 10049

// jetStream returns a JetStream client with full permissions.
func jetStream(r *harness.Rig) jetstream.JetStream {
	r.T.Helper()
	return natsclient.JetStream(r.Server.Connect())
}

// The stream is full. The workers report that and keep their records. When the collector resumes reading, which frees space,
// everything arrives, although it is more than the stream can hold at once.
func TestStreamFull(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	r := harness.External(t, harness.CollectorSpec{Delivery: "stream", MaxBytes: 4 << 20})
	w1 := r.Worker("w1", harness.WorkerSpec{Payload: 300}, "LOGBRAID_BUFFER=1MiB")
	w2 := r.Worker("w2", harness.WorkerSpec{Payload: 300}, "LOGBRAID_BUFFER=1MiB")
	r.Collector.Pause()
	w1.BeginLog(10_000)
	w2.BeginLog(10_000)
	for _, w := range []*harness.Worker{w1, w2} {
		harness.Until(t, w.Name+" to say that the stream has no room", func() bool { return strings.Contains(w.Stderr(), "the stream refuses records") })
	}
	ctx, cancel := timeoutContext()
	defer cancel()
	js := jetStream(r)
	st, err := js.Stream(ctx, "LOGS")
	testutil.Must(t, err)
	if bytes := st.CachedInfo().State.Bytes; bytes > 4<<20 {
		t.Errorf("the stream holds %d bytes", bytes)
	}
	r.Collector.Continue()
	w1.WaitLogged()
	w2.WaitLogged()
	r.Finish(w1, w2)
	if s := r.Check(); s.Stream.Trouble != "" {
		t.Errorf("still in trouble: %s", s.Stream.Trouble)
	}
}

// streamDisruptions lists destructive things that an operator can do to the stream.
var streamDisruptions = []struct {
	name, reason string
	do           func(ctx context.Context, js jetstream.JetStream) error
}{
	{"deleted", "deleted and recreated", func(ctx context.Context, js jetstream.JetStream) error {
		return js.DeleteStream(ctx, "LOGS")
	}},
	{"recreated", "deleted and recreated", func(ctx context.Context, js jetstream.JetStream) error {
		st, err := js.Stream(ctx, "LOGS")
		if err == nil {
			err = js.DeleteStream(ctx, "LOGS")
		}
		if err != nil {
			return err
		}
		for {
			_, err = js.CreateStream(ctx, st.CachedInfo().Config)
			var api *jetstream.APIError
			switch {
			case errors.Is(err, jetstream.ErrStreamNameAlreadyInUse):
				return nil // the collector was faster
			case errors.As(err, &api) && api.ErrorCode == storeFailed:
			default:
				return err
			}
		}
	}},
	{"purged", "purged before", func(ctx context.Context, js jetstream.JetStream) error {
		st, err := js.Stream(ctx, "LOGS")
		if err == nil {
			err = st.Purge(ctx)
		}
		return err
	}},
}

// The stream is deleted, recreated or purged while the collector is down. The log reports exactly the acknowledged records
// that were destroyed as lost, and nothing else is missing.
func TestStreamChangedWhileCollectorDown(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, tt := range streamDisruptions {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			r := harness.External(t, harness.CollectorSpec{Delivery: "stream"})
			w := r.Worker("w1", harness.SteadyLoad)
			w.Log(1000)
			w.Flush()
			r.Collector.CatchUp()
			r.Collector.Kill()
			w.Log(500)
			w.Flush() // stored only in the stream
			ctx, cancel := timeoutContext()
			defer cancel()
			testutil.Must(t, tt.do(ctx, jetStream(r)))
			w.Log(500) // stored if a stream exists, and otherwise buffered
			r.Collector.Restart()
			w.Log(500)
			r.Finish(w)
			stats := r.CheckLossIsReported()
			if stats.Lost != 500 {
				t.Errorf("%d records are told as lost, not 500", stats.Lost)
			}
			if len(r.Lines(streamModifiedMsg)) == 0 || len(r.Lines(tt.reason)) == 0 {
				t.Errorf("the log does not say that the stream was %s", tt.name)
			}
		})
	}
}

// The same, repeatedly and under load. Records that were destroyed before the collector read them are reported as lost.
func TestStreamChangedUnderLoad(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, tt := range streamDisruptions {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			r := harness.External(t, harness.CollectorSpec{Delivery: "stream"})
			js := jetStream(r)
			w1, w2 := r.Worker("w1", harness.SteadyLoad), r.Worker("w2", harness.SteadyLoad)
			ctx, cancel := timeoutContext()
			defer cancel()
			for range 3 {
				before := r.LedgerBytes()
				w1.BeginLog(1000)
				w2.BeginLog(1000)
				harness.Until(t, "a part of the load", func() bool { return r.LedgerBytes()-before > 10_000 })
				testutil.Must(t, tt.do(ctx, js))
				w1.WaitLogged()
				w2.WaitLogged()
				w1.Log(1)  // all earlier records may already have been stored
				w1.Flush() // waits until a stream exists again
			}
			r.Finish(w1, w2)
			stats := r.CheckLossIsReported()
			if tt.name != "purged" && len(r.Lines(streamModifiedMsg)) == 0 {
				t.Errorf("the log does not say that the stream was %s", tt.name)
			}
			t.Logf("%d of %d lost, and told", stats.Lost, stats.Logged)
		})
	}
}

// The embedded server's store, or just the stream's directory in it, is deleted while the server runs. The master notices
// and restarts the server with a new one. Stored but unread records are reported as lost, and the rest are resent.
func TestStreamStoreDeleted(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	r := harness.Embedded(t, harness.MasterSpec{Delivery: "stream"})
	w1, w2 := r.Worker("w1", harness.SteadyLoad), r.Worker("w2", harness.SteadyLoad)
	store := filepath.Join(r.Dir, ".logbraid", "stream")
	restartCount := func() int { return strings.Count(r.Master.Stderr(), "the NATS server was restarted") }
	for _, path := range []string{store, filepath.Join(store, "jetstream", "$G", "streams", "LOGS")} {
		before := r.LedgerBytes()
		seen := restartCount()
		w1.BeginLog(3000)
		w2.BeginLog(3000)
		harness.Until(t, "a part of the load", func() bool { return r.LedgerBytes()-before > 10_000 })
		// Remove it atomically: the server is still writing to it, and the restarted server's store must not be affected.
		gone := filepath.Join(t.TempDir(), "gone")
		testutil.Must(t, os.Rename(path, gone))
		harness.Until(t, "the store to be gone", func() bool { return os.RemoveAll(gone) == nil })
		harness.Until(t, "the master to notice", func() bool { return restartCount() > seen })
		w1.WaitLogged()
		w2.WaitLogged()
		w1.Log(1)
		w1.Flush() // waits until a stream exists again
	}
	r.Finish(w1, w2)
	r.CheckLossIsReported()
	if !strings.Contains(r.Master.Stderr(), "its files were deleted") || len(r.Lines(streamModifiedMsg)) == 0 {
		t.Error("not reported")
	}
}

// A directory in the store that the server cannot recover survives a restart. That must not trigger another restart.
func TestUnrecoverableStoreCausesNoRestartLoop(t *testing.T) {
	t.Parallel()
	r := harness.Embedded(t, harness.MasterSpec{Delivery: "stream"})
	w := r.Worker("w1", harness.SteadyLoad)
	streams := filepath.Join(r.Dir, ".logbraid", "stream", "jetstream", "$G", "streams")
	restarts := func() int { return strings.Count(r.Master.Stderr(), "the NATS server was restarted") }
	testutil.Must(t, os.Mkdir(filepath.Join(streams, "OTHER"), 0o700))
	for i := range 2 { // the second fault shows that the store was checked again
		w.Log(100)
		r.WaitWritten(w)
		testutil.Must(t, os.Remove(filepath.Join(streams, "LOGS", "meta.inf")))
		harness.Until(t, "the master to notice", func() bool { return restarts() > i })
	}
	w.Log(100)
	r.Finish(w)
	r.Check()
	if stderr := r.Master.Stderr(); restarts() != 2 || strings.Count(stderr, "its files were deleted") != 2 {
		t.Errorf("%d restarts for two faults:\n%s", restarts(), stderr)
	}
}
