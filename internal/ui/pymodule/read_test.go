package pymodule

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/gofrs/flock"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// The read is abandoned while it is blocked, here in a write.
func TestInterruptedReadSavesItsCheckpoint(t *testing.T) {
	dir, log := t.TempDir(), ""
	for seq := 1; seq <= 4; seq++ {
		log += fmt.Sprintf(`{"time":"2026-11-21T10:00:00Z","level":"info","logger":"a","msg":"row %d","app":"etl","worker":"w","run":"AAAAAAAAAA","seq":%[1]d}`+"\n", seq)
	}
	testutil.WriteFile(t, filepath.Join(dir, "app.jsonl"), log)
	in, acks := io.Pipe()
	defer acks.Close()
	run := func(ctx context.Context, out io.Writer) {
		c := newReadCommand()
		c.SetArgs([]string{"--dir", dir, "--durable", "a"})
		c.SetIn(in)
		c.SetOut(out)
		testutil.Must(t, c.ExecuteContext(ctx))
	}
	ctx, interrupt := context.WithCancel(t.Context())
	resume := make(chan struct{})
	run(ctx, writerFunc(func(p []byte) (int, error) {
		if bytes.Contains(p, []byte("row 4")) {
			_, _ = io.WriteString(acks, "...")
			_, _ = acks.Write(nil) // returns at the next read, when those are counted
			interrupt()
			<-resume
		}
		return len(p), nil
	}))
	saved, err := os.ReadFile(filepath.Join(dir, ".logbraid", "consumers", "a.json"))
	if err != nil || !bytes.Contains(saved, []byte(`"seq":3`)) {
		t.Errorf("the checkpoint is not behind the third record: %s %v", saved, err)
	}

	// The abandoned loop saves again before it releases the lock. Only then can the directory be removed.
	close(resume)
	lock := flock.New(filepath.Join(dir, ".logbraid", "consumers", "a.lock"))
	if err := errors.Join(lock.Lock(), lock.Close()); err != nil {
		t.Error(err)
	}
}
