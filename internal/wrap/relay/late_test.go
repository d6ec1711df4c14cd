package relay

import (
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLateRunFollowsOnlyItsOwnLogsToken(t *testing.T) {
	token := func(address, app, key string) string {
		return join.Token{Addresses: []string{address}, Prefix: "logs", Stream: "LOGS", App: app,
			Fingerprint: strings.Repeat(key, 64), Secret: strings.Repeat("c", 32)}.Encode()
	}
	first := token("n1:4222", "train", "a")
	moved := token("n2:4222", "train", "a")
	for name, c := range map[string]struct{ inFile, want string }{
		"moved":       {moved, moved},
		"another log": {token("n1:4222", "train", "b"), first},
		"another app": {token("n1:4222", "etl", "a"), first},
		"deleted":     {"", first},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "token")
			testutil.WriteFile(t, file, first)
			late := newLateRun(publisher.Config{NATS: natsconn.Config{JoinFile: file}})
			testutil.Must(t, os.Remove(file))
			if c.inFile != "" {
				testutil.WriteFile(t, file, c.inFile)
			}
			server := late.currentConfig().NATS
			got, err := join.ReadToken(server.Join, server.JoinFile)
			testutil.Must(t, err)
			if got.Encode() != c.want {
				t.Errorf("got the token %s, want %s", got.Encode(), c.want)
			}
		})
	}
}

// lateRunOfMaster returns the late run of a master's worker, whose server never answers. stateDir has the master's files.
func lateRunOfMaster(t *testing.T) (late *lateRun, stateDir string) {
	server := testutil.Value(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { server.Close() })
	stateDir = t.TempDir()
	address := testutil.WriteFile(t, filepath.Join(stateDir, "address"), "nats://"+server.Addr().String())
	testutil.WriteFile(t, address+".lock", "")
	late = newLateRun(publisher.Config{
		NATS:      natsconn.Config{URLFile: address, TokenFile: testutil.WriteFile(t, filepath.Join(stateDir, "token"), "w1.secret")},
		BufferDir: filepath.Join(stateDir, "buffers"), Diagnostics: slog.New(slog.DiscardHandler),
	})
	late.isFiltered = func(l *encode.Line) bool { return l.Level() < record.Info }
	return late, stateDir
}

func emitLate(late *lateRun, level record.Level) {
	line := encode.GetLine()
	line.Start(time.Now(), level, "stdout", "late")
	late.emit(line, nil)
}

// closeLate returns the counters of the late run's buffer file.
func closeLate(t *testing.T, late *lateRun) ring.Stats {
	t.Helper()
	late.close()
	buffers := ring.ListReadable([]string{late.config.BufferDir}, "")
	if len(buffers) != 1 {
		t.Fatalf("got %d buffer files, want 1", len(buffers))
	}
	return buffers[0].Stats
}

func TestLateRunCountsWhatItDrops(t *testing.T) {
	for _, laterRecords := range []int{0, 1} {
		late, _ := lateRunOfMaster(t)
		obstacle := testutil.WriteFile(t, late.config.BufferDir, "no directory")
		for _, level := range []record.Level{record.Debug, record.Info, record.Error} {
			emitLate(late, level)
		}
		testutil.Must(t, os.Remove(obstacle))
		for range laterRecords {
			emitLate(late, record.Info)
		}
		if stats := closeLate(t, late); stats.TotalDropped() != 2 {
			t.Errorf("with %d later records, got %d drops, want 2: %+v", laterRecords, stats.TotalDropped(), stats)
		}
	}
}

func TestLateRunOfMasterNeedsNoToken(t *testing.T) {
	late, _ := lateRunOfMaster(t)
	testutil.Must(t, os.Remove(late.config.NATS.TokenFile))
	emitLate(late, record.Info)
	if stats := closeLate(t, late); stats.Pending != 1 || stats.TotalDropped() != 0 {
		t.Errorf("got %+v, want 1 pending record and no drop", stats)
	}
}

func TestLateRunDoesNotRecreateDeletedLog(t *testing.T) {
	late, stateDir := lateRunOfMaster(t)
	testutil.Must(t, os.RemoveAll(stateDir))
	emitLate(late, record.Info)
	late.close()
	if _, err := os.Stat(stateDir); err == nil {
		t.Error("the deleted directory exists again")
	}
}
