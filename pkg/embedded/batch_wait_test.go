package embedded

import (
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestBatchWaitRange(t *testing.T) {
	for text, valid := range map[string]bool{
		"": true, "5ms": true, "0.1s": true, "250ms": true,
		"-1ms": false, "4ms": false, "251ms": false, "100": false,
	} {
		environ := []string{"LOGBRAID_DIR=" + t.TempDir(), "LOGBRAID_BATCH_WAIT=" + text}
		_, masterErr := configFromEnv(environ)
		_, workerErr := publisher.ConfigFromEnv(environ)
		for role, err := range map[string]error{"master": masterErr, "worker": workerErr} {
			if valid {
				testutil.Must(t, err)
			} else if l := problem.FromError(err); len(l) != 1 || l[0].Setting != "LOGBRAID_BATCH_WAIT" {
				t.Errorf("%s with %q: got %v, want one problem with LOGBRAID_BATCH_WAIT", role, text, err)
			}
		}
	}
}

func TestBatchWaitIsPassedOnOnlyIfSet(t *testing.T) {
	for _, wait := range []time.Duration{0, 100 * time.Millisecond} {
		m := start(t, Config{Dir: t.TempDir(), BatchWait: wait})
		env := m.WorkerEnv("w1")
		if has := strings.Contains(strings.Join(env, " "), "LOGBRAID_BATCH_WAIT="); has != (wait > 0) {
			t.Errorf("BatchWait %v: a worker has the variable: %v, want %v", wait, has, !has)
		}
		worker := testutil.Value(publisher.ConfigFromEnv(env))
		own := m.cfg.publisherConfig("own", publisher.Config{})
		if worker.BatchWait != wait || own.BatchWait != wait {
			t.Errorf("got %v for a worker and %v in the master, want %v", worker.BatchWait, own.BatchWait, wait)
		}
		testutil.Must(t, m.Close(testutil.Context(t)))
	}
}
