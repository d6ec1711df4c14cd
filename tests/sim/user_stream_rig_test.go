package sim

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A sharedServer is a world whose server also has the streams of a user with a plain NATS client.
type sharedServer struct {
	*world
	js          jetstream.JetStream
	diagnostics *os.File // of all starts
}

// simulateSharedServer begins with an empty JetStream, a log that never had a stream, and no running collector.
func simulateSharedServer(t *testing.T, scenario func(*sharedServer)) {
	diagnostics := testutil.Value(os.Create(filepath.Join(t.TempDir(), "diagnostics")))
	defer diagnostics.Close()
	simulate(t, "direct", "", func(w *world) {
		w.stopCollector()
		w.delivery = "stream" // enables JetStream
		w.restartServer(0, false)
		scenario(&sharedServer{world: w, js: w.jetStream(), diagnostics: diagnostics})
	})
}

// start restarts the collector, and gives it time to read and purge.
func (s *sharedServer) start(delivery string, changes ...func(*collector.Config)) {
	s.Helper()
	s.reconfigure(func(c *collector.Config) {
		c.Delivery = delivery
		c.Stream = collector.StreamConfig{}
		c.Diagnostics = slog.New(slog.NewTextHandler(s.diagnostics, nil))
		for _, change := range changes {
			change(c)
		}
	})
	time.Sleep(3 * time.Second)
}

// expectRefusal expects a start that fails with this advice, and changes no stream.
func (s *sharedServer) expectRefusal(cfg collector.Config, advice ...string) {
	s.Helper()
	s.stopCollector()
	before := s.snapshot()
	cfg.Dir = s.socket.dir
	cfg.FSync = "never"
	cfg.NATS = s.links[0].config()
	cfg.Handlers = []string{"json://" + filepath.ToSlash(s.logPath())}
	ctx, cancel := context.WithTimeout(s.Context(), time.Minute)
	defer cancel()
	var err error
	s.collector, err = collector.Start(ctx, cfg)
	for _, want := range advice {
		if err == nil || ctx.Err() != nil || !strings.Contains(err.Error(), want) {
			s.Fatalf("got %v, want a refusal with %q", err, want)
		}
	}
	after := s.snapshot()
	for name := range before {
		if !reflect.DeepEqual(before[name], after[name]) {
			s.Fatalf("the refused start changed stream %s\nfrom %+v\nto %+v", name, before[name], after[name])
		}
	}
}

func (s *sharedServer) logPath() string { return filepath.Join(s.socket.dir, layout.DefaultLog) }

// snapshot returns the settings and the state of each stream.
func (s *sharedServer) snapshot() map[string]jetstream.StreamInfo {
	synctest.Wait() // the server stores messages and deletes consumers in the background
	all := map[string]jetstream.StreamInfo{}
	list := s.js.ListStreams(s.Context())
	for info := range list.Info() {
		all[info.Config.Name] = jetstream.StreamInfo{Config: info.Config, State: info.State}
	}
	testutil.Must(s, list.Err())
	return all
}

func (s *sharedServer) create(c jetstream.StreamConfig) {
	s.Helper()
	_, err := s.js.CreateStream(s.Context(), c)
	testutil.Must(s, err)
}

func (s *sharedServer) edit(name string, change func(*jetstream.StreamConfig)) {
	s.Helper()
	c := s.snapshot()[name].Config
	change(&c)
	_, err := s.js.UpdateStream(s.Context(), c)
	testutil.Must(s, err)
}

// awaitSource waits until a stream has caught up with its source.
func (s *sharedServer) awaitSource(name string) {
	s.Helper()
	time.Sleep(time.Second) // the lag is as of the last message
	s.until(name+" to catch up", func() bool {
		source := testutil.Value(s.js.Stream(s.Context(), name)).CachedInfo().Sources[0]
		return source.Active >= 0 && source.Lag == 0
	})
}

// countStored returns how often a stream holds the record with this message.
func (s *sharedServer) countStored(name, msg string) (n int) {
	st := testutil.Value(s.js.Stream(s.Context(), name))
	state := st.CachedInfo().State
	for seq := max(state.FirstSeq, 1); seq <= state.LastSeq; seq++ {
		m, err := st.GetMsg(s.Context(), seq)
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			continue
		}
		testutil.Must(s, err)
		n += bytes.Count(m.Data, []byte(`"msg":"`+msg+`"`))
	}
	return n
}

func (s *sharedServer) expectStored(name, msg string, want int) {
	s.Helper()
	if got := s.countStored(name, msg); got != want {
		s.Errorf("stream %s has %d records %q, want %d", name, got, msg, want)
	}
}

// expectCompleteLog expects every record of every worker in the log, once.
func (s *sharedServer) expectCompleteLog(rows int) {
	s.Helper()
	s.quiesce()
	if got, missing := s.countLogged("row"), s.missingRecords(); got != rows || len(missing) > 0 {
		s.Errorf("the log has %d rows, want %d; missing: %v", got, rows, missing)
	}
	s.expectVerdict("complete")
}

// runJob logs 20 rows in a new worker, and closes it.
func (s *sharedServer) runJob(changes ...func(*publisher.Config)) {
	s.Helper()
	s.close(s.newWorker(changes...).log(20))
}

// storeOrder stores a message of the user's that is not under logbraid's subjects.
func (s *sharedServer) storeOrder() {
	testutil.Value(s.js.Publish(s.Context(), "orders", []byte(`{"msg":"order"}`)))
}

// obviousStream is what a user creates who knows only the subjects.
func obviousStream() jetstream.StreamConfig {
	return jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs.>"}}
}

// losslessStream is a user's stream with the settings that stream delivery needs.
func losslessStream(moreSubjects ...string) jetstream.StreamConfig {
	return jetstream.StreamConfig{Name: "LOGS", Subjects: append(moreSubjects, "logs.>"), Discard: jetstream.DiscardNew}
}

func markForLogbraid(c *jetstream.StreamConfig) {
	c.Metadata = map[string]string{"made-by": "logbraid"}
}

// operatorStream is a hand-made stream that stream delivery accepts.
func operatorStream(moreSubjects ...string) jetstream.StreamConfig {
	c := losslessStream(moreSubjects...)
	markForLogbraid(&c)
	return c
}

// collectorStream is a stream as another log's collector leaves it.
func collectorStream() jetstream.StreamConfig {
	c := operatorStream()
	c.Description = "log records on their way to the collector"
	return c
}

// createReadStream creates a stream without any mark that a collector has read.
func (s *sharedServer) createReadStream(c jetstream.StreamConfig) {
	markForLogbraid(&c)
	s.create(c)
	s.start("stream")
	s.runJob()
	s.quiesce()
	s.stopCollector()
	s.edit("LOGS", func(c *jetstream.StreamConfig) { c.Metadata = nil })
}
