//go:build unix

package compat

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

// One version writes and serves a log. The other gives the same answers from the page's URL as from the directory.
func TestReleaseReadsByURL(t *testing.T) {
	questions := []struct{ line, want string }{
		{"logs --json", `"msg":"300"`},
		{"logs --logger stdout --tail 3", "299"},
		{"logs --job last --filter trial=17", "declined"},
		{"logs --logger stdout --grep ^150$ -C 2", "152"},
		{"errors", "declined"},
		{"query --by level", "error"},
		{"fields", "trial"},
		{"jobs", "shop"},
		{"verify", "complete"},
	}
	eachRelease(t, "0.9.0", func(t *testing.T, old tree) {
		bothWays(t, old, func(t *testing.T, writer, reader tree) {
			dir := t.TempDir()
			writer.mustRun(t, dir, "logbraid run --dir served --app rows -- seq 300")
			writer.mustRun(t, dir, `logbraid run --dir served --app shop -- echo {"level":"error","msg":"declined","trial":17}`)
			address := fmt.Sprint("127.0.0.1:", freeport.Get(t))
			url := "http://" + address
			writer.start(t, dir, "logbraid serve --dir served --http "+address, pageToken)
			harness.Until(t, "the page", func() bool { return writer.run(t, dir, "logbraid jobs --dir "+url, pageToken).code == 0 })
			for _, q := range questions {
				local := reader.mustRun(t, dir, "logbraid "+q.line+" --dir served")
				remote := reader.mustRun(t, dir, "logbraid "+q.line+" --dir "+url, pageToken)
				if strings.ReplaceAll(remote.stdout, url, "served") != local.stdout || !strings.Contains(remote.stdout, q.want) {
					t.Errorf("%s: got by URL\n%swant %q, and as from the directory\n%s", q.line, remote.stdout, q.want, local.stdout)
				}
			}
		})
	})
}

// The page of 0.9.0 has no positions. A consumer has its cursor.
func TestOnlyConsumersResumeAtAPageWithoutPositions(t *testing.T) {
	eachRelease(t, "0.9.0", func(t *testing.T, old tree) {
		dir := t.TempDir()
		if strings.Contains(old.mustRun(t, dir, "logbraid logs --help").stdout, "--retry-for") {
			t.Skip("this release has positions")
		}
		old.mustRun(t, dir, "logbraid run --dir served -- echo before-the-cut")
		address := fmt.Sprint("127.0.0.1:", freeport.Get(t))
		old.start(t, dir, "logbraid serve --dir served --http "+address, pageToken)
		harness.Until(t, "the page", func() bool { return old.run(t, dir, "logbraid jobs --dir http://"+address, pageToken).code == 0 })
		proxy := harness.StartProxy(t, address)
		command := current(t).start(t, dir, "logbraid logs -f --retry-for forever --dir http://"+proxy.Addr(), pageToken)
		consumer := current(t).start(t, dir, "logbraid python read --follow --dir http://"+proxy.Addr(), pageToken)
		const first = `"msg":"before-the-cut"`
		harness.Until(t, "the first record", func() bool {
			return strings.Contains(command.Stdout(), "before-the-cut") && strings.Contains(consumer.Stdout(), first)
		})
		proxy.Cut()
		if code := command.Wait(); code != 1 {
			t.Errorf("got exit code %d, want 1: %s", code, command.Stderr())
		}
		old.mustRun(t, dir, "logbraid run --dir served -- echo after-the-cut")
		harness.Until(t, "the next record", func() bool { return strings.Contains(consumer.Stdout(), "after-the-cut") })
		if got := consumer.Stdout(); strings.Count(got, first) != 1 || strings.Contains(got, `["gap"`) {
			t.Errorf("got a repeat or a gap:\n%s", got)
		}
	})
}
