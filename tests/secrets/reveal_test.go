//go:build unix

package secrets

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const (
	revealVariable = "LOGBRAID_REVEAL_VALUES"
	workerVariable = "TEST_VALUE_WORKER"
)

var hostBesideCallback = struct {
	Host     *string
	OnReload func()
}{Host: new("db")}

// runWorkerIfAsked exits within a task, so that the master reads the task's fields from its file.
func runWorkerIfAsked() {
	if os.Getenv(workerVariable) == "" {
		return
	}
	publisher.Main(func(ctx context.Context, pub *publisher.Publisher) error {
		pub.Logger("").Info("loaded", slog.Any("logged", hostBesideCallback))
		return publisher.Do(ctx, func(context.Context) error {
			os.Exit(7)
			return nil
		}, "open", hostBesideCallback)
	})
}

func TestRevealSettingAppliesToEveryPath(t *testing.T) {
	t.Setenv(revealVariable, "true")
	for path, line := range storedByPath(t, hostBesideCallback) {
		if !strings.Contains(line, `"Host":"db"`) {
			t.Errorf("%s: got %s, want the host", path, line)
		}
	}
}

func TestWorkersInheritRevealSetting(t *testing.T) {
	for reveal, host := range map[string]string{"": "!HIDDEN", "true": "db"} {
		t.Setenv(revealVariable, reveal)
		dir := t.TempDir()
		m := startMaster(t, dir)
		worker := m.Command(t.Context(), "load", testutil.Value(os.Executable()))
		worker.Env = append(worker.Env, workerVariable+"=1")
		if err := worker.Run(); worker.ProcessState.ExitCode() != 7 {
			t.Fatalf("got %v, want exit status 7", err)
		}
		testutil.Must(t, m.Close(testutil.Context(t)))
		log := testutil.ReadFile(t, filepath.Join(dir, "app.jsonl"))
		for _, key := range []string{"logged", "open"} {
			if want := `"` + key + `":{"Host":"` + host; !strings.Contains(log, want) {
				t.Errorf("%s=%s: got %s, want %s", revealVariable, reveal, log, want)
			}
		}
	}
}

func TestInvalidRevealSettingIsReported(t *testing.T) {
	t.Setenv(revealVariable, "maybe")
	_, ofWorker := publisher.ConfigFromEnv(nil)
	_, ofMaster := embedded.ConfigFromEnv()
	for _, err := range []error{ofWorker, ofMaster} {
		if err == nil || !strings.Contains(err.Error(), revealVariable) {
			t.Errorf("got %v, want an error that names %s", err, revealVariable)
		}
	}
}
