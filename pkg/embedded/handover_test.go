//go:build unix

package embedded

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func init() {
	otherRoles["early publisher"] = roleEarlyPublisher
	otherRoles["early publisher, crash"] = roleEarlyPublisherAndCrash
	otherRoles["early publisher, SetDefault"] = roleEarlyPublisherAndSetDefault
	otherRoles["early publisher, no Close"] = roleSetDefaultWithoutClose
	otherRoles["early publisher, outage"] = roleEarlyLoggerInOutage
	otherRoles["later loggers"] = roleLaterLoggers
	otherRoles["early publisher, after Close"] = roleEarlyLoggerAfterClose
	otherRoles["SetDefault in Main"] = roleSetDefaultInMain
	otherRoles["early record, no server"] = roleEarlyRecordWithoutServer
}

func roleEarlyPublisher() {
	early := testutil.Value(publisher.FromEnv())
	early.SetLevel("own", record.Debug)
	early.Logger("").Info("from init")
	writer := early.Writer(publisher.LineOptions{Logger: "chatty"})
	mainWithSettings(func(ctx context.Context) error {
		early.Logger("chatty").Debug("configured level")
		early.Logger("own").Debug("own level")
		publisher.Default().SetLevel("later", record.Debug)
		early.Logger("later").Debug("later level")
		fmt.Fprintf(writer, "long line card=%s%s\n", strings.Repeat("0", 200_000), cardNumber)
		err := errors.Join(writer.Sync(), early.Flush(ctx), early.Close(ctx))
		early.Logger("").Warn("early after Close", slog.String("card", cardNumber))
		publisher.Warn("default after Close")
		return err
	})
}

func TestEarlyPublisherContinuesInMain(t *testing.T) {
	eachHabitColumn(t, func(t *testing.T, c habitColumn) {
		cmd, logPath := c.command(t, "early publisher")
		stderr := runForStderr(t, cmd, 0)
		stored := testutil.ReadFile(t, logPath)
		for _, msg := range []string{"configured level", "own level", "later level", "long line", "early after Close", "default after Close"} {
			if err := checkOneLine(stored, msg, nil); err != nil {
				t.Errorf("%s: %v", msg, err)
			}
		}
		if strings.Contains(stored+stderr, cardNumber) {
			t.Error("the card number is stored or printed")
		}
		if strings.Contains(stderr, "cannot close") {
			t.Errorf("want no error about the early publisher, got:\n%s", stderr)
		}
		hasInitRecord := stored
		if c.entry == "master" && c.server != "external" { // its log did not exist yet
			hasInitRecord = stderr
		}
		testutil.Must(t, checkOneLine(hasInitRecord, "from init", nil))
		if left, _ := filepath.Glob(filepath.Join(cmd.Dir, "buffers", "*.ring")); len(left) > 0 {
			t.Errorf("got the buffer files %q, want every run to have ended", left)
		}
	})
}

func roleEarlyPublisherAndCrash() {
	earlyRun := publisher.Default().Identity().Run
	mainWithSettings(func(context.Context) error {
		for range time.Tick(time.Millisecond) {
			if files, _ := filepath.Glob("buffers/*" + earlyRun + "*"); len(files) == 0 {
				break
			}
		}
		go panic("out of range")
		select {}
	})
}

func TestEarlyPublisherLeavesCrashOutputToMain(t *testing.T) {
	t.Parallel()
	for _, entry := range []string{"master", "worker"} {
		cmd, _ := habitColumn{entry, "external"}.command(t, "early publisher, crash")
		runForStderr(t, cmd, 2)
		files, _ := filepath.Glob(filepath.Join(cmd.Dir, "buffers", "*.crash*"))
		if len(files) != 1 || !strings.Contains(testutil.ReadFile(t, files[0]), "panic: out of range") {
			t.Errorf("%s: got the crash files %q, want one with the panic", entry, files)
		}
	}
}

func roleEarlyPublisherAndSetDefault() {
	cfg := testutil.Value(publisher.ConfigFromEnv(nil))
	cfg.Worker = "configured"
	if os.Getenv("RULE") == "ReplaceOriginal" {
		cfg.ReplaceOriginal = hideCard
	} else {
		cfg.ReplaceAttr = hideCard
	}
	card := slog.String("card", cardNumber)
	configured := testutil.Value(publisher.New(cfg))
	defer configured.Close(context.Background())

	ofDefault := publisher.Default().Logger("")
	held := testutil.Value(publisher.FromEnv())
	defer held.Close(context.Background())
	ofFromEnv := held.Logger("")
	publisher.SetDefault(configured)
	ofDefault.Info("of Default", card)
	ofFromEnv.Info("of FromEnv", card)
	publisher.SetDefault(held)
	ofDefault.Info("of its own default", card)
}

func TestSetDefaultRedactsEarlyLoggers(t *testing.T) {
	t.Parallel()
	for _, rule := range []string{"ReplaceAttr", "ReplaceOriginal"} {
		t.Run(rule, func(t *testing.T) {
			cmd, logPath := habitColumn{"worker", "external"}.command(t, "early publisher, SetDefault")
			cmd.Env = append(cmd.Env, "RULE="+rule)
			runForStderr(t, cmd, 0)
			for _, msg := range []string{"of Default", "of FromEnv", "of its own default"} {
				testutil.Must(t, checkOneLine(testutil.ReadFile(t, logPath), msg, []string{"***", "configured"}))
			}
		})
	}
}

// roleSetDefaultWithoutClose relies on the loggers of Default, which need no Close.
func roleSetDefaultWithoutClose() {
	early := publisher.Default().Logger("")
	cfg := testutil.Value(publisher.ConfigFromEnv(nil))
	cfg.ReplaceAttr = hideCard
	publisher.SetDefault(testutil.Value(publisher.New(cfg)))
	for range 100 {
		early.Info("row", slog.String("card", cardNumber))
	}
	os.Exit(1)
}

func TestEarlyLoggersDeliverWithoutClose(t *testing.T) {
	t.Parallel()
	for _, dir := range []string{"", publisher.NoBufferDir} {
		cmd, logPath := habitColumn{"worker", "external"}.command(t, "early publisher, no Close")
		cmd.Env = append(cmd.Env, "LOGBRAID_BUFFER_DIR="+dir)
		runForStderr(t, cmd, 1)
		if got := strings.Count(testutil.ReadFile(t, logPath), `"card":"***"`); got != 100 {
			t.Errorf("buffer directory %q: got %d redacted records, want 100", dir, got)
		}
	}
}

func roleEarlyLoggerInOutage() {
	early := publisher.Default().Logger("")
	entrance := func(work func(*Master)) { withConfigFromEnv(func(*Master) { withMain(work) }) }
	if name := os.Getenv("ENTRANCE"); name != "SetDefault, Main" {
		entrance = entrances[name].run
	}
	entrance(func(*Master) {
		early.Info("row")
		early.Info("row")
	})
}

func withMain(work func(*Master)) {
	publisher.Main(func(context.Context, *publisher.Publisher) error {
		work(nil)
		return nil
	})
}

// The server has no collector, so a log call that waits for delivery reports that it has given up, once per outage.
func TestEarlyLoggerWaitsOnlyIfCloseIsUncertain(t *testing.T) {
	t.Parallel()
	url := natsserver.Start(t, nil).ClientURL()
	for name, want := range map[string]int{
		"ConfigFromEnv, SetDefault": 1,
		"SetDefault, Main":          0,
		"MainWith":                  0,
		"embedded.MainWith":         0,
	} {
		cmd := testutil.Self(hermetic.Env(t), "EMBEDDED_TEST_ROLE=early publisher, outage", "ENTRANCE="+name,
			"LOGBRAID_NATS_URL="+url, "LOGBRAID_BUFFER_DIR=none", "LOGBRAID_CLOSE_TIMEOUT=10ms")
		cmd.Dir = t.TempDir()
		stderr := runForStderr(t, cmd, 0)
		if got := strings.Count(stderr, "flush before the process ends"); got != want {
			t.Errorf("%s: got %d reports of a wait, want %d:\n%s", name, got, want, stderr)
		}
	}
}

func setRedactingDefault() *publisher.Publisher {
	cfg := testutil.Value(publisher.ConfigFromEnv(nil))
	cfg.ReplaceAttr = hideCard
	pub := testutil.Value(publisher.New(cfg))
	publisher.SetDefault(pub)
	return pub
}

func roleLaterLoggers() {
	publisher.Default().Logger("unused")
	publisher.Default().InstallLogrus(nil)
	defer setRedactingDefault().Close(context.Background())
	pub := publisher.Default()
	pub.InstallLogrus(nil)
	logrus.Info("row")
	pub.Logger("").Info("row")
	slog.New(pub.SlogHandler()).Info("row")
	fmt.Fprintln(pub.Writer(publisher.LineOptions{}), `{"level":"info","msg":"row"}`)
	publisher.Info("row")
}

func TestLoggersMadeAfterSetDefaultDoNotWait(t *testing.T) {
	t.Parallel()
	cmd := testutil.Self(hermetic.Env(t), "EMBEDDED_TEST_ROLE=later loggers", "LOGBRAID_BUFFER_DIR=none",
		"LOGBRAID_NATS_URL="+natsserver.Start(t, nil).ClientURL(), "LOGBRAID_CLOSE_TIMEOUT=10ms")
	cmd.Dir = t.TempDir()
	if stderr := runForStderr(t, cmd, 0); strings.Contains(stderr, "flush before the process ends") {
		t.Errorf("a log call has waited:\n%s", stderr)
	}
}

func roleEarlyLoggerAfterClose() {
	early := slog.New(publisher.Default().SlogHandler()).With("shard", 1)
	var pub *publisher.Publisher
	if os.Getenv("ENTRANCE") == "SetDefault" {
		pub = setRedactingDefault()
	} else {
		pub = testutil.Value(publisher.FromEnvWith(func(cfg *publisher.Config) { cfg.ReplaceAttr = hideCard }))
	}
	_ = pub.Close(context.Background())
	early.Info("first", "card", cardNumber)
	early.Info("second", "card", cardNumber)
}

func TestEarlyLoggersOutliveClose(t *testing.T) {
	t.Parallel()
	for _, entrance := range []string{"SetDefault", "FromEnvWith"} {
		cmd, logPath := habitColumn{"worker", "external"}.command(t, "early publisher, after Close")
		cmd.Env = append(cmd.Env, "ENTRANCE="+entrance, "LOGBRAID_BUFFER_DIR=")
		runForStderr(t, cmd, 0)
		if got := strings.Count(testutil.ReadFile(t, logPath), `"card":"***"`); got != 2 {
			t.Errorf("%s: got %d redacted records, want 2", entrance, got)
		}
	}
}

func roleSetDefaultInMain() {
	publisher.Main(func(ctx context.Context, _ *publisher.Publisher) error {
		defer setRedactingDefault().Close(ctx)
		return errors.New("disk full")
	})
}

func TestMainLogsTheErrorAfterRunHasClosedItsDefault(t *testing.T) {
	t.Parallel()
	cmd, logPath := habitColumn{"worker", "external"}.command(t, "SetDefault in Main")
	runForStderr(t, cmd, 1)
	testutil.Must(t, checkOneLine(testutil.ReadFile(t, logPath), "program failed", []string{"disk full"}))
}

func roleEarlyRecordWithoutServer() {
	publisher.Info("from init")
	setRedactingDefault()
	fmt.Println("started")
	select {} // until killed
}

func TestOutageDoesNotDelayTheChangeOfDefault(t *testing.T) {
	t.Parallel()
	broken := testutil.Value(net.Listen("tcp", "127.0.0.1:0"))
	defer broken.Close()
	go func() {
		for conn, err := broken.Accept(); err == nil; conn, err = broken.Accept() {
			conn.Close()
		}
	}()
	dir := t.TempDir()
	child := testutil.Start(t, testutil.Self(hermetic.Env(t), "EMBEDDED_TEST_ROLE=early record, no server",
		"LOGBRAID_NATS_URL=nats://"+broken.Addr().String(), "LOGBRAID_BUFFER_DIR="+dir, "LOGBRAID_CLOSE_TIMEOUT=1h"))
	if got := child.Line(); got != "started" {
		t.Fatalf("got %q, want the program to start", got)
	}
	if files, _ := filepath.Glob(filepath.Join(dir, "*.ring")); len(files) != 2 {
		t.Errorf("got the buffer files %q, want that of the early record too", files)
	}
}
