package publisher_test

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"sync"
	"testing"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The test binary also acts as the processes that the tests kill. roleEnv selects the role; dirEnv and urlEnv give its
// directory and server.
const (
	roleEnv = "PUBLISHER_TEST_ROLE"
	dirEnv  = "PUBLISHER_TEST_DIR"
	urlEnv  = "PUBLISHER_TEST_URL"
)

var roles = map[string]func(cfg publisher.Config) error{
	"log for ever":  logForEver,
	"shed":          shedForEver,
	"panic":         crashWith(func() { panic("the worker's last words") }),
	"reload":        panicAfterReload,
	"drain":         drainOnce,
	"log and exit":  logAndExit,
	"hang":          hangInTask,
	"random logrus": runRandomLogrus,
	"logrus outage": fatalDuringOutage,
	"defaults":      runWithDefaults,
	"busy panic":    panicBesideLibrary,
	"Main crashes":  crashUnderMain,
}

// TestHelperProcess is not a test but the entry point of a child process. The role runs in its own goroutine, so that the test
// framework does not intercept a panic.
func TestHelperProcess(t *testing.T) {
	role, ok := roles[os.Getenv(roleEnv)]
	if !ok {
		return
	}
	go func() {
		err := role(publisher.Config{
			App: "etl", Worker: "child", Levels: "trace", Fields: "trial=17",
			NATS:      natsconn.Config{URL: os.Getenv(urlEnv)},
			BufferDir: os.Getenv(dirEnv),
		})
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}()
	select {}
}

// logForEver prints what it has logged after each call returns, in one write.
func logForEver(cfg publisher.Config) error {
	p, err := publisher.New(cfg)
	if err != nil {
		return err
	}
	var wg sync.WaitGroup
	for w := range 4 {
		wg.Go(func() {
			log := p.Logger(fmt.Sprint(w))
			for i := 0; ; i++ {
				log.Info(fmt.Sprint(i))
				if _, err := fmt.Fprintf(os.Stdout, "%d %d\n", w, i); err != nil {
					os.Exit(1)
				}
			}
		})
	}
	wg.Wait()
	return nil
}

func shedForEver(cfg publisher.Config) error {
	cfg.Overflow = "shed"
	cfg.Buffer = 64 << 10
	p, err := publisher.New(cfg)
	if err != nil {
		return err
	}
	for range 5000 {
		p.Logger("shed").Info("some")
	}
	fmt.Println(p.Stats().Dropped)
	select {} // until killed
}

func crashWith(f func()) func(cfg publisher.Config) error {
	return func(cfg publisher.Config) error {
		p, err := publisher.New(cfg)
		if err != nil {
			return err
		}
		p.Logger("crash").Info("before")
		fmt.Println(p.Identity().Run)
		f()
		return nil
	}
}

// panicAfterReload opens a new publisher before it closes the old one.
func panicAfterReload(cfg publisher.Config) error {
	cfg.CloseTimeout = testutil.Timeout
	old := testutil.Value(publisher.New(cfg))
	return crashWith(func() {
		_ = old.Close(context.Background())
		panic("after the reload")
	})(cfg)
}

func drainOnce(cfg publisher.Config) error {
	ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
	defer cancel()
	_, err := sender.Drain(ctx, sender.DrainConfig{Dir: cfg.BufferDir, Target: sender.Target{NATS: cfg.NATS}})
	return err
}

// logAndExit is a process that forgets to close its publisher.
func logAndExit(cfg publisher.Config) error {
	p, err := publisher.New(cfg)
	if err != nil {
		return err
	}
	for i := range 10 {
		p.Logger("forgetful").Info(strconv.Itoa(i))
	}
	fmt.Println(p.Identity().Run)
	return nil
}

// start starts a process that runs a role.
func start(t testing.TB, role, dir, url string, env ...string) *testutil.Child {
	t.Helper()
	cmd := testutil.Self(append(env, roleEnv+"="+role, dirEnv+"="+dir, urlEnv+"="+url)...)
	cmd.Args = append(cmd.Args, "-test.run=^TestHelperProcess$")
	return testutil.Start(t, cmd)
}
