//go:build unix

package embedded

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func init() { otherRoles["configured master"] = roleConfiguredMaster }

func roleConfiguredMaster() {
	if os.Getenv("CASE") == "too late" {
		testutil.Value(FromEnv(context.Background()))
	}
	MainWith(func(cfg *Config) {
		switch os.Getenv("CASE") {
		case "directory in code":
			cfg.Dir = "logs"
		case "address in code":
			cfg.Listen = "127.0.0.1:0"
		case "port in code":
			cfg.Port = testutil.Value(strconv.Atoi(os.Getenv("FREE_PORT")))
		}
		cfg.Diagnostics, cfg.Levels, cfg.ReplaceAttr = nil, "debug", hideTestSecrets
		cfg.ContextAttrs = func(context.Context) []slog.Attr { return []slog.Attr{slog.Int("trial", 17)} }
		cfg.Handlers = []string{"json://logs/app.jsonl", "console://stderr?level=warn"}
		down := func(collector.Lines) error { return errors.New("bad token abc") }
		cfg.Extra = []collector.UserHandler{{Name: "db", Handle: down}}
	}, func(ctx context.Context, _ *Master) error {
		slog.New(publisher.Default().SlogHandler()).DebugContext(ctx, "login", "password", "abc")
		return nil
	})
}

func TestMainWithInEachMode(t *testing.T) {
	t.Parallel()
	for name, notice := range map[string]string{
		"leader":            `msg="log handler failed" records=1 error="bad token ***" about=db`,
		"standby":           "has other handlers",
		"nested":            "fields=Handlers,Extra",
		"remote":            "fields=Handlers,Extra",
		"directory in code": "LOGBRAID_JOIN is not used",
		"address in code":   "LOGBRAID_JOIN is not used",
		"port in code":      "LOGBRAID_JOIN is not used",
		"too late":          "embedded.MainWith",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd := testutil.Self(hermetic.Env(t), "EMBEDDED_TEST_ROLE=configured master", "CASE="+name)
			if name == "port in code" {
				cmd.Env = append(cmd.Env, "FREE_PORT="+strconv.Itoa(freeport.Get(t)))
			}
			cmd.Dir = t.TempDir()
			logDir := filepath.Join(cmd.Dir, "logs")
			other := Config{Dir: t.TempDir(), FSync: "never", ConsoleErr: io.Discard}
			wantCode, want := 0, `"msg":"login","password":"***","trial":17`
			switch name {
			case "standby":
				other.Dir, other.Share = logDir, true
				start(t, other)
				cmd.Env = append(cmd.Env, "LOGBRAID_SHARE=true")
			case "nested":
				logDir = other.Dir
				cmd.Env = append(cmd.Env, start(t, other).WorkerEnv("inner")...)
			case "remote":
				logDir = other.Dir
				fallthrough
			case "directory in code", "address in code", "port in code":
				other.Listen = "127.0.0.1:0"
				token := testutil.Value(start(t, other).JoinToken())
				cmd.Env = append(cmd.Env, "LOGBRAID_JOIN="+token, "LOGBRAID_BUFFER_DIR=buffers")
			case "too late":
				wantCode, want = 2, `"exit_status":2`
				cmd.Env = append(cmd.Env, "LOGBRAID_HANDLERS=json://logs/app.jsonl")
			}
			output, err := cmd.CombinedOutput()
			if cmd.ProcessState.ExitCode() != wantCode || strings.Count(string(output), notice) != 1 {
				t.Errorf("got %v and %q, want exit code %d and %q once", err, output, wantCode, notice)
			}
			log := testutil.ReadFile(t, filepath.Join(logDir, "app.jsonl"))
			if strings.Count(log, want) != 1 || strings.Contains(log, "token abc") {
				t.Errorf("want %s once and no token in the log, got:\n%s", want, log)
			}
		})
	}
}

func TestOnlyPositiveCloseTimeoutIsPassedToPublishers(t *testing.T) {
	t.Setenv("LOGBRAID_CLOSE_TIMEOUT", "3s")
	for given, want := range map[time.Duration]time.Duration{-1: 3 * time.Second, time.Minute: time.Minute} {
		change := configChange{before: Config{CloseTimeout: 3 * time.Second}, after: Config{CloseTimeout: given}}
		cfg, err := publisher.ConfigFromEnv(change.environ())
		if err != nil || cfg.CloseTimeout != want {
			t.Errorf("CloseTimeout %v: got %v and the error %v, want %v", given, cfg.CloseTimeout, err, want)
		}
	}
}
