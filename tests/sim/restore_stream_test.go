package sim

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The steps of docs/reference/nats.md#back-up-and-restore-a-stream, with a worker that logs between them.
func TestStepsToRestoreStream(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		s.start("stream")
		worker := s.newWorker()
		var backup streamBackup
		for _, step := range []func(){
			s.stopCollector,
			func() {
				s.edit("LOGS", func(c *jetstream.StreamConfig) {
					c.Subjects = []string{"_closed.LOGS"}
					c.NoAck = true
				})
			},
			func() { backup = s.backUpStream() },
			func() { testutil.Must(s, s.js.DeleteStream(s.Context(), "LOGS")) },
			func() { s.restoreStream(backup) },
			func() { s.start("stream") },
		} {
			worker.log(5)
			time.Sleep(3 * time.Second)
			step()
		}
		s.close(worker)
		s.quiesce()
		if got, missing := s.countLogged("row"), s.missingRecords(); got != worker.logged || len(missing) > 0 {
			s.Errorf("the log has %d rows, want %d; missing: %v", got, worker.logged, missing)
		}
		s.expectVerdict("unknown")
	})
}

// A streamBackup is what "nats stream backup" saves.
type streamBackup struct {
	Config json.RawMessage `json:"config"`
	State  json.RawMessage `json:"state"`
	chunks [][]byte        // the last is empty
}

func (s *sharedServer) backUpStream() (backup streamBackup) {
	nc := s.js.Conn()
	chunks := testutil.Value(nc.SubscribeSync("backup"))
	reply := testutil.Value(nc.Request("$JS.API.STREAM.SNAPSHOT.LOGS", []byte(`{"deliver_subject":"backup"}`), time.Minute))
	testutil.Must(s, json.Unmarshal(reply.Data, &backup))
	for {
		chunk := testutil.Value(chunks.NextMsg(time.Minute))
		backup.chunks = append(backup.chunks, chunk.Data)
		if len(chunk.Data) == 0 {
			return backup
		}
		if chunk.Reply != "" { // flow control
			testutil.Must(s, chunk.Respond(nil))
		}
	}
}

func (s *sharedServer) restoreStream(backup streamBackup) {
	nc := s.js.Conn()
	var target struct {
		Subject string `json:"deliver_subject"`
	}
	reply := testutil.Value(nc.Request("$JS.API.STREAM.RESTORE.LOGS", testutil.Value(json.Marshal(backup)), time.Minute))
	testutil.Must(s, json.Unmarshal(reply.Data, &target))
	for _, chunk := range backup.chunks {
		testutil.Value(nc.Request(target.Subject, chunk, time.Minute))
	}
}
