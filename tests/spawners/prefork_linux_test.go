package spawners

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"syscall"
	"testing"

	"github.com/gofiber/fiber/v2"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func preforkMain() {
	embedded.Main(func(ctx context.Context, m *embedded.Master) error {
		m.Setenv("web")
		app := fiber.New(fiber.Config{Prefork: true, DisableStartupMessage: true})
		app.Get("/pid", func(c *fiber.Ctx) error {
			publisher.Info("request")
			return c.JSON(os.Getpid())
		})
		app.Get("/panic", func(*fiber.Ctx) error { panic("boom") })
		app.Get("/kill", func(*fiber.Ctx) error {
			return publisher.Do(ctx, func(context.Context) error {
				return syscall.Kill(os.Getpid(), syscall.SIGKILL)
			}, slog.Int("order", 17))
		})
		app.Hooks().OnFork(func(pid int) error {
			context.AfterFunc(ctx, func() { _ = syscall.Kill(pid, syscall.SIGTERM) })
			return nil
		})
		context.AfterFunc(ctx, func() { _ = app.Shutdown() })
		return app.Listen(os.Getenv("ADDRESS"))
	})
}

// get uses a new connection, which may reach any process. It returns "" if the request fails.
func get(address, path string) string {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: testutil.Timeout}
	response, err := client.Get("http://" + address + path)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

// startPrefork returns when each of two children has answered a request.
func startPrefork(t *testing.T) (p *program, address string, requests int) {
	t.Helper()
	address = fmt.Sprint("127.0.0.1:", freeport.Get(t))
	p = start(t, "prefork", t.TempDir(), "ADDRESS="+address, "GOMAXPROCS=2")
	children := map[string]bool{}
	testutil.Until(t, "both children to answer", func() bool {
		if pid := get(address, "/pid"); pid != "" {
			children[pid] = true
			requests++
		}
		return len(children) == 2 && requests >= 20
	})
	return p, address, requests
}

// Fiber kills the second child when the first has exited, so the log may have a death too.
func TestPreforkIsOneJob(t *testing.T) {
	p, _, requests := startPrefork(t)
	testutil.Must(t, p.Cmd.Process.Signal(syscall.SIGTERM))
	p.wait(0)
	p.expectRecords(requests, "web", `"msg":"request"`)
	p.expectJobs("ok")
}

func TestPreforkChildDies(t *testing.T) {
	for path, evidence := range map[string]string{"/panic": "boom", "/kill": `"order":17`} {
		t.Run(path[1:], func(t *testing.T) {
			p, address, requests := startPrefork(t)
			get(address, path)
			p.wait(1)
			p.expectRecords(requests, "web", `"msg":"request"`)
			p.expectRecords(1, "web", evidence)
			p.expectJobs("failed")
		})
	}
}
