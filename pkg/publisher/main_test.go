package publisher

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Tests of how a process ends run this program again. The variable childEnv selects its role.
const childEnv = "PUBLISHER_TEST_CHILD"

func TestMain(m *testing.M) {
	if child := os.Getenv(childEnv); child != "" {
		runChild(child)
		return
	}
	hermetic.Run(m.Run)
}

func runChild(as string) {
	started := func() { fmt.Println("started") }
	switch as {
	case "panic": // what the runtime prints
		fmt.Println("about to panic")
		panic("boom")
	case "logrus exit":
		pub, _ := FromEnv()
		pub.InstallLogrus(nil)
		logrus.RegisterExitHandler(func() { logrus.Info("exit handler") })
		logrus.Exit(5)
	case "configured":
		configuredMain()
	case "dotenv", "dotenv, FromEnv", "dotenv, invalid before", "dotenv, SetDefault", "dotenv, SetLevel", "dotenv, unrelated":
		dotenvMain(as)
	case "ignored":
		signal.Ignore(os.Interrupt)
	case "notified":
		signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	}
	Main(func(ctx context.Context, pub *Publisher) error {
		log := pub.Logger("")
		log.Info("worked")
		switch as {
		case "main fails":
			return errors.New("bad luck")
		case "main panics":
			panicsHere("boom")
		case "context", "context hangs", "cause", "both", "ignored", "ignores later", "joined", "notified", "service":
			started()
			<-ctx.Done()
			log.Info("shut down", slog.Any("cause", context.Cause(ctx)), slog.Bool("canceled", errors.Is(context.Cause(ctx), context.Canceled)))
			switch as {
			case "context hangs":
				started()
				select {}
			case "cause": // as net/http does
				return fmt.Errorf("get: %w", context.Cause(ctx))
			case "both":
				return fmt.Errorf("%w: %w", context.Cause(ctx), ctx.Err())
			case "joined":
				return errors.Join(ctx.Err(), errors.New("bad luck"))
			case "service":
				return nil
			case "ignores later":
				signal.Ignore(syscall.SIGTERM)
			}
			return ctx.Err()
		}
		return nil
	})
}

// configuredMain logs a password through each way to the process's publisher.
func configuredMain() {
	password := slog.String("password", "s3cret")
	early := Default().Logger("")
	earlyLogrus := logrus.New()
	Default().InstallLogrus(earlyLogrus)
	MainWith(func(cfg *Config) {
		cfg.ContextAttrs = func(context.Context) []slog.Attr { return []slog.Attr{password} }
		cfg.ReplaceAttr = func(_ []string, a slog.Attr) slog.Attr {
			return slog.String(a.Key, strings.ReplaceAll(a.Value.String(), "s3cret", "x"))
		}
	}, func(ctx context.Context, pub *Publisher) error {
		logrus.SetFormatter(&countingFormatter{})
		pub.InstallLogrus(nil)
		logrus.WithContext(ctx).Info("logrus")
		earlyLogrus.WithContext(ctx).Info("installed")
		early.Info("early", password)
		err := testutil.Value(FromEnv()).Close(ctx) // as a library may
		Info("restarted", password)
		return err
	})
}

// dotenvMain takes a logger, as a package variable does, and sets a variable before it calls Main.
func dotenvMain(as string) {
	variable, value := "LOGBRAID_LEVELS", "debug"
	switch as {
	case "dotenv, FromEnv":
		testutil.Value(FromEnv())
	case "dotenv, invalid before":
		os.Setenv(variable, "loud")
	case "dotenv, SetDefault":
		SetDefault(testutil.Value(New(Config{})))
	case "dotenv, unrelated":
		variable, value = "NATS_URL", "nats://127.0.0.1:1"
	case "dotenv, SetLevel":
		variable = "LOGBRAID_APP"
		Default().SetLevel("", record.Debug)
	}
	early := Default()
	earlyRun := early.Identity().Run
	log := slog.New(early.SlogHandler())
	os.Setenv(variable, value)
	Main(func(_ context.Context, pub *Publisher) error {
		log.Debug("early detail")
		pub.Logger("").Debug("late detail")
		log.Info("publisher", "kept", pub.Identity().Run == earlyRun)
		return nil
	})
}

// A childProcess is this program, running one of the roles of runChild.
type childProcess struct {
	*testutil.Child
	stderr *strings.Builder
}

func startChild(t *testing.T, as string) childProcess {
	t.Helper()
	cmd := testutil.Self(childEnv + "=" + as)
	stderr := new(strings.Builder)
	cmd.Stderr = stderr
	return childProcess{testutil.Start(t, cmd), stderr}
}

func (c childProcess) result() (code int, stderr string) {
	return c.Wait().ExitCode(), c.stderr.String()
}

func TestMainExitCodes(t *testing.T) {
	for _, tt := range []struct {
		as   string
		code int
		want []string
		not  string
	}{
		{"main", 0, []string{"worked"}, "panic"},
		{"main fails", 1, []string{"worked", "ERROR", "program failed", "bad luck"}, "panic"},
		{"main panics", 2, []string{"worked", "FATAL", "panic: boom", "publisher.panicsHere", "goroutine 1 [running]:"}, "ERROR"},
		{"configured", 0, []string{"logrus password=x", "installed password=x", "early password=x", "restarted password=x"}, "formatter"},
		{"dotenv", 0, []string{"early detail", "late detail"}, "ERROR"},
		{"dotenv, FromEnv", 0, []string{"early detail", "late detail"}, "ERROR"},
		{"dotenv, invalid before", 0, []string{"early detail", "late detail"}, "kept=true"},
		{"dotenv, SetDefault", 0, []string{"kept=true"}, "detail"},
		{"dotenv, SetLevel", 0, []string{"early detail", "late detail"}, "kept=true"},
		{"dotenv, unrelated", 0, []string{"kept=true"}, "detail"},
		{"logrus exit", 5, []string{"exit handler"}, "panic"},
	} {
		t.Run(tt.as, func(t *testing.T) {
			code, stderr := startChild(t, tt.as).result()
			if code != tt.code {
				t.Errorf("exit code %d, want %d", code, tt.code)
			}
			for _, want := range tt.want {
				if !strings.Contains(stderr, want) {
					t.Errorf("want %q on standard error, got:\n%v", want, stderr)
				}
			}
			if strings.Contains(stderr, tt.not) {
				t.Errorf("want no %q on standard error, got:\n%v", tt.not, stderr)
			}
			if t.Failed() {
				t.Log(stderr)
			}
		})
	}
}

func TestMainAndSignals(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no SIGTERM")
	}
	for _, tt := range []struct {
		as      string
		signals []os.Signal // the last one ends the context
		want    string
	}{
		{"service", []os.Signal{syscall.SIGTERM}, "exit status 0"},
		{"context", []os.Signal{syscall.SIGTERM}, "signal: terminated"},
		{"cause", []os.Signal{syscall.SIGTERM}, "signal: terminated"},
		{"both", []os.Signal{os.Interrupt}, "signal: interrupt"},
		{"joined", []os.Signal{syscall.SIGTERM}, "exit status 1"},
		{"ignored", []os.Signal{os.Interrupt, syscall.SIGTERM}, "signal: terminated"},
		{"ignores later", []os.Signal{syscall.SIGTERM}, "exit status 143"},
	} {
		t.Run(fmt.Sprint(tt.as, tt.signals), func(t *testing.T) {
			c := startChild(t, tt.as)
			c.Line()
			for _, sig := range tt.signals {
				c.Cmd.Process.Signal(sig)
			}
			want := fmt.Sprintf(`shut down cause="%v signal received" canceled=true`, tt.signals[len(tt.signals)-1])
			state, stderr := c.Wait().String(), c.stderr.String()
			if state != tt.want || !strings.Contains(stderr, want) {
				t.Errorf("ended with %q, want %q and %q on standard error:\n%s", state, tt.want, want, stderr)
			}
			if strings.Contains(stderr, "program stopped") == (tt.as == "service") {
				t.Errorf("want a record of the stop only after an error, got:\n%s", stderr)
			}
		})
	}
	stopped := func(t *testing.T, first os.Signal) childProcess {
		c := startChild(t, "context hangs")
		c.Line()
		c.Cmd.Process.Signal(first)
		c.Line()
		return c
	}
	t.Run("a second Ctrl-C kills at once", func(t *testing.T) {
		c := stopped(t, os.Interrupt)
		c.Cmd.Process.Signal(os.Interrupt)
		if state := c.Wait().String(); state != "signal: interrupt" {
			t.Errorf("ended with %q, want SIGINT", state)
		}
	})
	t.Run("only a later TERM kills", func(t *testing.T) {
		began := time.Now()
		c := stopped(t, syscall.SIGTERM)
		go func() {
			for range time.Tick(10 * time.Millisecond) {
				if c.Cmd.Process.Signal(syscall.SIGTERM) != nil {
					return
				}
			}
		}()
		if state := c.Wait().String(); state != "signal: terminated" {
			t.Errorf("ended with %q, want SIGTERM", state)
		}
		if lived := time.Since(began); lived < time.Second { // a slow machine only makes it longer
			t.Errorf("killed after %v, want it to survive the repeats of the first second", lived)
		}
	})
}
