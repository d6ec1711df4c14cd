//go:build unix

package embedded

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A habit logs a message with a card number twice: at info, which the program's levels filter, and at error.
type habit func(msg string)

const cardNumber = "4111-1111"

// habits are the rows of the table. Each makes its logger when it is called.
var habits = map[string]func() habit{
	"logrus logger": func() habit { return logrusHabit(logrus.StandardLogger()) },
	"logrus entry":  func() habit { return logrusHabit(logrus.WithField("part", "db")) },
	"logrus clone": func() habit {
		root := logrus.StandardLogger()
		clone := &logrus.Logger{Out: root.Out, Formatter: root.Formatter, Hooks: root.Hooks, Level: logrus.DebugLevel}
		if !librariesConnected {
			unconnectedClones = append(unconnectedClones, clone)
		}
		return logrusHabit(clone)
	},
	"slog.With": func() habit {
		l := slog.With("card", cardNumber)
		return func(msg string) {
			l.Info(msg)
			l.Error(msg)
		}
	},
	"slog.Default": func() habit {
		l := slog.Default()
		return func(msg string) {
			l.Info(msg, "card", cardNumber)
			l.Error(msg, "card", cardNumber)
		}
	},
	"log.Printf": func() habit {
		l := log.Default()
		return func(msg string) {
			l.Printf("%s card=%s", msg, cardNumber)
			l.Printf("[ERROR] %s card=%s", msg, cardNumber)
		}
	},
	"native": func() habit {
		l := publisher.Default().Logger("orders").With(slog.String("card", cardNumber))
		return func(msg string) {
			l.Info(msg)
			l.Error(msg)
		}
	},
}

func logrusHabit(l logrus.FieldLogger) habit {
	return func(msg string) {
		l.WithField("card", cardNumber).Info(msg)
		l.WithField("card", cardNumber).Error(msg)
	}
}

var (
	librariesConnected bool
	unconnectedClones  []*logrus.Logger // the guide says that each needs InstallLogrus
	madeInVariable     = makeHabits("variable")
	madeInInit         []func()
)

func init() {
	madeInInit = makeHabits("init")
	otherRoles["habits"] = func() {
		mainWithSettings(func(context.Context) error {
			for _, logTwice := range slices.Concat(madeInVariable, madeInInit, makeHabits("run")) {
				logTwice()
			}
			return nil
		})
	}
}

// makeHabits makes a logger of each kind. It first connects the libraries, if $CONNECT_IN names this place.
func makeHabits(place string) (made []func()) {
	if os.Getenv("EMBEDDED_TEST_ROLE") != "habits" {
		return nil
	}
	if os.Getenv("CONNECT_IN") == place {
		slog.SetDefault(slog.New(publisher.Default().SlogHandler()))
		for _, l := range append(unconnectedClones, logrus.StandardLogger()) {
			publisher.Default().InstallLogrus(l)
		}
		librariesConnected = true
	}
	for name, makeLogger := range habits {
		logTwice := makeLogger()
		made = append(made, func() { logTwice(name + " in " + place) })
	}
	return made
}

func hideCard(_ []string, a slog.Attr) slog.Attr {
	if a.Key == "card" {
		a.Value = slog.StringValue("***")
	}
	return a
}

// mainWithSettings is the main function of a master or a worker, as $ENTRY says.
func mainWithSettings(run func(context.Context) error) {
	const levels = "warn,chatty=debug"
	if os.Getenv("ENTRY") == "master" {
		MainWith(func(cfg *Config) {
			cfg.Levels = levels
			cfg.ReplaceAttr = hideCard
		}, func(ctx context.Context, _ *Master) error { return run(ctx) })
	}
	publisher.MainWith(func(cfg *publisher.Config) {
		cfg.Levels = levels
		cfg.ReplaceAttr = hideCard
		cfg.Fields += " region=eu"
	}, func(ctx context.Context, _ *publisher.Publisher) error { return run(ctx) })
}

// A habitColumn is a way to run a program.
type habitColumn struct{ entry, server string }

func eachHabitColumn(t *testing.T, test func(*testing.T, habitColumn)) {
	t.Parallel()
	for _, c := range []habitColumn{
		{"master", "embedded"}, {"master", "external"}, {"master", "own bus"}, {"worker", "embedded"}, {"worker", "external"},
	} {
		t.Run(c.entry+", "+c.server, func(t *testing.T) {
			t.Parallel()
			test(t, c)
		})
	}
}

// command returns the program of a role, and the path of its log.
func (c habitColumn) command(t *testing.T, role string) (cmd *exec.Cmd, logPath string) {
	cmd = testutil.Self(hermetic.Env(t), "EMBEDDED_TEST_ROLE="+role, "ENTRY="+c.entry)
	cmd.Dir = t.TempDir()
	dir := filepath.Join(cmd.Dir, "logs")
	logPath = filepath.Join(dir, "app.jsonl")
	switch {
	case c.server == "own bus":
		// A wait for this server would outlast the test.
		cmd.Env = append(cmd.Env, "NATS_URL="+natsserver.Start(t, nil).ClientURL(), "LOGBRAID_CLOSE_TIMEOUT=1h")
	case c.server == "external":
		cfg := collector.Config{Dir: dir, Handlers: []string{"json://" + logPath}, FSync: "never"}
		cfg.NATS.URL = natsserver.Start(t, nil).ClientURL()
		running := testutil.Value(collector.Start(testutil.Context(t), cfg))
		t.Cleanup(func() { testutil.Must(t, running.Close(context.Background())) })
		cmd.Env = append(cmd.Env, "LOGBRAID_NATS_URL="+cfg.NATS.URL, "LOGBRAID_BUFFER_DIR=buffers")
	case c.entry == "worker":
		cmd.Env = append(cmd.Env, start(t, testConfig(dir)).WorkerEnv("w1")...)
	}
	cmd.Env = append(cmd.Env, "LOGBRAID_FIELDS=trial=17")
	return cmd, logPath
}

func runForStderr(t *testing.T, cmd *exec.Cmd, wantCode int) string {
	t.Helper()
	var stderr testutil.Buffer
	cmd.Stderr = &stderr
	if code := testutil.Start(t, cmd).Wait().ExitCode(); code != wantCode {
		t.Fatalf("got exit code %d, want %d:\n%s", code, wantCode, &stderr)
	}
	return stderr.String()
}

func TestHabits(t *testing.T) {
	long.Costly(t)
	eachHabitColumn(t, func(t *testing.T, c habitColumn) {
		want := []string{`"level":"error"`, `"trial":17`, "***"}
		if c.entry == "worker" { // a master's Config has no Fields
			want = append(want, `"region":"eu"`)
		}
		places := []string{"variable", "init", "run"}
		for _, connectIn := range places {
			cmd, logPath := c.command(t, "habits")
			cmd.Env = append(cmd.Env, "CONNECT_IN="+connectIn)
			stderr := runForStderr(t, cmd, 0)
			stored := testutil.ReadFile(t, logPath)
			if strings.Contains(stored, cardNumber) || strings.Contains(stderr, "this console only") {
				t.Errorf("connected in %s: want no card number and no notice, got:\n%s\n%s", connectIn, stored, stderr)
			}
			for name := range habits {
				for _, place := range places {
					if err := checkOneLine(stored, name+" in "+place, want); err != nil {
						t.Errorf("%s made in %s, connected in %s: %v", name, place, connectIn, err)
					}
				}
			}
			for line := range strings.Lines(stderr) {
				printedByClone := strings.Contains(line, `level=info msg="logrus clone`) // see docs/reference/go.md
				if strings.Contains(line, cardNumber) && !printedByClone {
					t.Errorf("connected in %s: the card number is printed: %s", connectIn, line)
				}
			}
		}
	})
}

// checkOneLine checks that exactly one line has msg, and that it has each of want.
func checkOneLine(stored, msg string, want []string) error {
	lines := slices.DeleteFunc(strings.Split(stored, "\n"), func(line string) bool { return !strings.Contains(line, msg) })
	if len(lines) != 1 || slices.ContainsFunc(want, func(part string) bool { return !strings.Contains(lines[0], part) }) {
		return fmt.Errorf("got %q, want one record with %q", lines, want)
	}
	return nil
}
