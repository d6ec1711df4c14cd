package spawners

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"testing"

	"github.com/cloudflare/tableflip"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func upgradeMain() {
	embedded.MainWith(func(cfg *embedded.Config) { cfg.Share = true }, serveUntilUpgrade)
}

// serveUntilUpgrade prints its process ID and address once its predecessor has exited. SIGHUP starts an upgrade.
func serveUntilUpgrade(ctx context.Context, _ *embedded.Master) error {
	upgrader := testutil.Value(tableflip.New(tableflip.Options{UpgradeTimeout: testutil.Timeout}))
	defer upgrader.Stop()
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	listener := testutil.Value(upgrader.Listen("tcp", "127.0.0.1:0"))
	server := http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		publisher.Info("request")
		fmt.Fprint(w, os.Getpid())
	})}
	go server.Serve(listener)
	defer server.Shutdown(context.Background())
	if err := upgrader.Ready(); err != nil {
		return err
	}
	if err := upgrader.WaitForParent(ctx); err != nil {
		return err
	}
	fmt.Printf("%d\n%s\n", os.Getpid(), listener.Addr())
	select {
	case <-ctx.Done():
		return nil
	case <-hangup:
	}
	// The upgrader notices its own readiness and the predecessor's exit asynchronously, and refuses until then.
	err := upgrader.Upgrade()
	for attempt := 0; err != nil && attempt < 20; attempt++ {
		err = upgrader.Upgrade()
	}
	return err
}

func TestUpgradeHandsTheLogOver(t *testing.T) {
	p := start(t, "upgrade", t.TempDir())
	requests := 0
	for range 3 {
		pid, address := p.Line(), p.Line()
		testutil.Must(t, syscall.Kill(testutil.Value(strconv.Atoi(pid)), syscall.SIGHUP))
		testutil.Until(t, "the successor to answer", func() bool {
			answer := get(address, "/")
			if answer == "" { // Shutdown drops a connection whose request it has not read yet
				return false
			}
			requests++
			return answer != pid
		})
	}
	testutil.Must(t, syscall.Kill(testutil.Value(strconv.Atoi(p.Line())), syscall.SIGTERM))
	p.wait(0)
	p.expectRecords(requests, "master", `"msg":"request"`)
	p.expectJobs("ok ok ok ok")
	p.expectClean()
}
