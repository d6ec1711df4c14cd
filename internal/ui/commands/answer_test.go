//go:build unix

package commands

import (
	"io"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The directory, its URL and its page report the same loss, until it is accepted.
func TestPartialAnswerExitsWithThree(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const file = "app.jsonl.000002.zst"
	for name, damage := range map[string]func(dir string) error{
		"cut":     func(dir string) error { return os.Truncate(dir+"/logs/"+file, 30) },
		"deleted": func(dir string) error { return os.Remove(dir + "/logs/" + file) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			const handler = "app.jsonl?rotate=64KiB&compress=zstd"
			jobWithHandler(t, dir, handler, func(p *publisher.Publisher) {
				for range 4 {
					p.Logger("etl").Info(strings.Repeat("x", 40_000))
				}
				harness.Until(t, "the compressed file", func() bool {
					_, err := os.Stat(dir + "/logs/" + file)
					_, plainErr := os.Stat(dir + "/logs/" + strings.TrimSuffix(file, ".zst"))
					return err == nil && plainErr != nil
				})
			})
			jobWithHandler(t, dir, handler, func(p *publisher.Publisher) { p.Logger("etl").Info("later") })
			testutil.Must(t, damage(dir))
			page := servePage(t, dir)
			check := func(wantCode int, args string) {
				t.Helper()
				for _, log := range []string{"logs", page.String()} {
					code, _, stderr := runProgram(t, dir, nil, append(strings.Fields(args), "--dir", log)...)
					explains := strings.Count(stderr, "000002") == 1 && strings.Contains(stderr, "--accept")
					if code != wantCode || explains != (wantCode == 3) {
						t.Errorf("%s on %s: got exit code %d, want %d: %s", args, log, code, wantCode, stderr)
					}
				}
			}
			for _, args := range []string{"logs", "query", "fields", "jobs", "logs --job previous --until-end"} {
				check(3, args)
			}
			for _, args := range []string{"logs --tail 1", "query --job last", "query --until 2020-01-01"} {
				check(0, args)
			}
			if answer := askPage(t, *page, "search"); strings.Count(answer, "--accept") != 1 {
				t.Errorf("the page's answer does not report the loss once: %.300s", answer)
			}
			runProgram(t, dir, nil, "verify", "--accept", "the disk was replaced", "logs")
			check(0, "query")
			check(0, "jobs")
		})
	}
}

func servePage(t *testing.T, dir string) *url.URL {
	t.Helper()
	server := startProgram(t, dir, nil, "serve", "--http", "127.0.0.1:0")
	find := regexp.MustCompile(`http://\S+token=\w+`).FindString
	harness.Until(t, "the address", func() bool { return find(server.Stdout()) != "" })
	page, err := url.Parse(find(server.Stdout()))
	testutil.Must(t, err)
	return page
}

func askPage(t *testing.T, page url.URL, panel string) string {
	t.Helper()
	page.Path = "/" + panel
	response, err := http.Get(page.String())
	testutil.Must(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	testutil.Must(t, err)
	return string(body)
}
