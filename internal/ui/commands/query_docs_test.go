//go:build unix

package commands

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/harness"
)

// tradingJob logs like the demo into dir/logs. Trial n has a trade that gains n in n bars, and one that loses 0.5 in 100+n.
// beside is called before the master closes.
func tradingJob(t *testing.T, dir string, firstTrial int, beside func()) {
	t.Helper()
	logs := filepath.Join(dir, "logs")
	m, err := embedded.Start(t.Context(), embedded.Config{Dir: logs, App: "search", FSync: "never", Handlers: []string{"json://" + logs + "/app.jsonl"}})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close(context.Background())
	p, err := m.Publisher(fmt.Sprint("w", firstTrial))
	if err != nil {
		t.Fatal(err)
	}
	for n := firstTrial; n < firstTrial+6; n++ {
		trial, market := slog.Int("trial", n), slog.String("market", "=copper")
		p.Logger("search").Info("trial begins", trial, slog.Int("fast", 10+n%2))
		p.Logger("trades").Info("trade closed", trial, market, slog.Int("bars", n), slog.Int("gain", n))
		p.Logger("trades").Info("trade closed", trial, market, slog.Int("bars", 100+n), slog.Float64("gain", -0.5))
	}
	for minute, msg := range []string{"no convergence", "out of cash"}[:min(firstTrial, 2)] {
		at := time.Date(2026, 3, 10, 10, minute, 30, 0, time.UTC)
		err = errors.Join(err, p.SlogHandler().Handle(t.Context(), slog.NewRecord(at, slog.LevelError, msg, 0)))
	}
	beside()
	if err := errors.Join(err, m.Close(t.Context())); err != nil {
		t.Fatal(err)
	}
}

func repositoryFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../..", path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// startListing runs a script in a directory that has the collector. The system's Python has the system's pandas.
func startListing(t *testing.T, dir, script string) *harness.Process {
	return harness.Start(t, harness.Command{Name: "sh", Args: []string{"sh", "-c", `PATH=$PWD:/usr/bin:$PATH; ` + script}, Dir: dir, Env: []string{asProgram + "=1"}})
}

// Every listed command that ends by itself gives the right answer beside a running job.
func TestErrorsPageAndAnalyticsListings(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	tradingJob(t, dir, 1, func() {})
	m, err := embedded.Start(t.Context(), embedded.Config{Dir: dir + "/logs", HTTP: "127.0.0.1:0", Handlers: []string{"json://" + dir + "/logs/app.jsonl"}})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close(context.Background())
	w, err1 := m.Publisher("w2")
	exe, err2 := os.Executable()
	if err := errors.Join(err1, err2, os.Symlink(exe, dir+"/collector"), os.Symlink(exe, dir+"/logbraid")); err != nil {
		t.Fatal(err)
	}
	w.Logger("orders").Error("disk full")
	var id []string
	harness.Until(t, "the error's group", func() bool {
		_, stdout, _ := runProgram(t, dir, nil, "errors")
		id = regexp.MustCompile(`(\w+) +ERROR orders disk full`).FindStringSubmatch(stdout)
		return id != nil
	})
	answers := map[string]string{
		"errors": `^COUNT.*\n.*disk full`,
		"logs":   `^(.*gain=-0.5.*\n?){5}$`,
		"query":  `^trial.*\n +6 +2 +5.5`,
		"verify": `\bcomplete`,
		"page":   `^http://logs.example.com:\d+/`,
		"level":  `/w2 `,
		"jobs":   `\n +1 .* ended .*\n +2 .* running `,
	}
	_, analytics, _ := strings.Cut(repositoryFile(t, "README.md"), "## Analytics\n")
	analytics, _, _ = strings.Cut(analytics, "\n## ")
	pages := analytics + strings.ReplaceAll(repositoryFile(t, "docs/guides/errors.md"), "92b06e", id[1]) +
		repositoryFile(t, "docs/guides/status-page.md")
	endless, ran := regexp.MustCompile(`^\w+ (top|serve|run|collect|errors -f)\b`), map[string]bool{}
	for _, listing := range regexp.MustCompile(`(?m)^(?:\$ )?((?:collector|logbraid) (\w+).*)`).FindAllStringSubmatch(pages, -1) {
		if endless.MatchString(listing[1]) {
			continue
		}
		p, want := startListing(t, dir, listing[1]), answers[listing[2]]
		if strings.Contains(listing[1], " level reset") {
			want = `^$`
		} else if strings.Contains(listing[1], " --group ") {
			want = `^\S+ ERROR orders\[w2\] disk full[^\n]*$`
		}
		if code := p.Wait(); code != 0 || want == "" || !regexp.MustCompile(want).MatchString(p.Stdout()) {
			t.Errorf("%s: exit code %d\n%s%s\nwant %s", listing[1], code, p.Stdout(), p.Stderr(), want)
		}
		ran[listing[2]] = true
	}
	if len(ran) != len(answers) {
		t.Errorf("the pages list only %v", ran)
	}
}

// Every command in the page gives the heading that the page shows, and the right answer for two small jobs.
func TestQueryPageListings(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	tradingJob(t, dir, 1, func() {})
	firstJob, err1 := os.ReadFile(dir + "/logs/app.jsonl")
	tradingJob(t, dir, 7, func() {})
	exe, err2 := os.Executable()
	if err := errors.Join(err1, err2, os.Symlink(exe, dir+"/logbraid"), os.Mkdir(dir+"/archive", 0o700), os.WriteFile(dir+"/archive/app.jsonl", firstJob, 0o600)); err != nil {
		t.Fatal(err)
	}
	answers := []struct{ name, want, needs string }{
		{"best trials", `^12 2 11.5 11 2 10.5 .* 3 2 2.5$`, ""},
		{"fields", `market string 24 =copper bars number 24 1, 101, 2 `, ""},
		{"losing trades", `^12$`, ""},
		{"CSV", `^(\d+,'=copper,-0.5 ?){12}$`, ""},
		{"percentiles", `^w1,6,106 w7,12,112$`, ""},
		{"errors per minute", `^2026-03-10T10:00:00Z 2 2026-03-10T10:01:00Z 1$`, ""},
		{"jobs", `^1 \w+ \S+ ended \S+ 1 search .+ 2 \w+ \S+ ended \S+ 2 search .+$`, ""},
		{"one job", `^error 1$`, ""},
		{"what is new", `^1 [^E]* ERROR out of cash$`, ""},
		{"two logs", `^43$`, ""},
		{"DuckDB", `^10,39(.0)? 11,33(.0)?$`, "command -v duckdb"},
		{"pandas", `^10,39.0 11,33.0$`, `test "$CI" = true && python3 -c 'import pandas'`},
	}
	listings := regexp.MustCompile(`(?m)^\$ ((?:[^"\n]|"[^"]*")+)\n([^$\x60\n]*)`).FindAllStringSubmatch(repositoryFile(t, "docs/guides/search.md"), -1)
	if len(listings) != len(answers) {
		t.Fatalf("%d commands in the page, %d answers", len(listings), len(answers))
	}
	for i, a := range answers {
		t.Run(a.name, func(t *testing.T) {
			if a.needs != "" && startListing(t, dir, a.needs).Wait() != 0 {
				t.Skip("needs: " + a.needs)
			}
			p := startListing(t, dir, listings[i][1])
			p.WaitOK()
			heading, rows, _ := strings.Cut(p.Stdout(), "\n")
			if shown := listings[i][2]; shown != "" && !slices.Equal(strings.Fields(heading), strings.Fields(shown)) ||
				!regexp.MustCompile(a.want).MatchString(strings.Join(strings.Fields(rows), " ")) || p.Stderr() != "" {
				t.Errorf("%s\n%s%swant %s", listings[i][1], p.Stdout(), p.Stderr(), a.want)
			}
		})
	}
}

// Each everyday question gives exactly the answer that its page shows.
func TestQuestionsPageListings(t *testing.T) {
	t.Parallel()
	dir, page := t.TempDir(), repositoryFile(t, "docs/guides/search.md")
	exe, err1 := os.Executable()
	docs, err2 := filepath.Abs("../../../docs")
	if err := errors.Join(err1, err2, os.Symlink(exe, dir+"/logbraid"), os.Symlink(docs, dir+"/docs")); err != nil {
		t.Fatal(err)
	}
	setup := regexp.MustCompile(`(?m)^export .*`).FindString(page)
	listings := regexp.MustCompile("(?s)```console\n\\$ ([^\n]*)\n(.*?)\n```").FindAllStringSubmatch(page, -1)
	if len(listings) != 18 {
		t.Fatalf("%d questions in the page", len(listings))
	}
	for _, listing := range listings {
		p := startListing(t, dir, setup+"; "+listing[1])
		if code := p.Wait(); code != 0 || p.Stdout() != listing[2] || p.Stderr() != "" {
			t.Errorf("%s: exit code %d\n%s\n%swant\n%s", listing[1], code, p.Stdout(), p.Stderr(), listing[2])
		}
	}
}

// The examples read beside a job, after it, and from where they stopped.
func TestConsumerPageListings(t *testing.T) {
	t.Parallel()
	page, source := repositoryFile(t, "docs/guides/consumers.md"), repositoryFile(t, "docs/examples/losses/main.go")
	for part := range strings.SplitSeq(regexp.MustCompile("(?s)```go\n(.*?)\n```").FindStringSubmatch(page)[1], "\n\n") {
		if !strings.Contains(source, strings.ReplaceAll(part, "\n", "\n\t")) {
			t.Errorf("the example lacks what the page shows:\n%s", part)
		}
	}
	dir := t.TempDir()
	if out, err := exec.Command("go", "build", "-o", dir, "../../../docs/examples/losses", "../../../docs/examples/analyst").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	start := func(command string) *harness.Process {
		if strings.HasPrefix(command, "./losses") && !strings.Contains(page, "`"+command+"`") {
			t.Errorf("the page lacks %s", command)
		}
		return harness.Start(t, harness.Command{Name: "example", Args: strings.Fields(command), Dir: dir})
	}
	losses := func(first int) (text string) {
		for n := first; n < first+6; n++ {
			text += fmt.Sprintf("w%d %d -0.5\n", first, n)
		}
		return text
	}
	const waiting = "WARN waiting for the log dir=logs\n"
	want := func(p *harness.Process, text, diagnostic string) {
		t.Helper()
		p.WaitOK()
		said := regexp.MustCompile(`^[0-9/: ]+`).ReplaceAllString(p.Stderr(), "")
		if p.Stdout()+"\n" != text || said != diagnostic {
			t.Errorf("%s%swant\n%s", p.Stdout(), p.Stderr(), text)
		}
	}
	follower, analyst := start("./losses -follow"), start("./analyst -dir logs -every 50ms -window 1h")
	harness.Until(t, "the follower to wait for the first job", func() bool { return strings.HasSuffix(follower.Stderr(), waiting) })
	for _, first := range []int{1, 7} {
		tradingJob(t, dir, first, func() {
			harness.Until(t, "the examples to show the running job", func() bool {
				return strings.HasSuffix(follower.Stdout()+"\n", losses(first)) && strings.Contains(analyst.Stdout(), fmt.Sprintf("trades: 0.0%% errors over 1h0m0s (0 of %d ", 2*first+10))
			})
		})
		want(start("./losses -durable report"), losses(first), "")
	}
	follower.Signal(syscall.SIGTERM)
	want(follower, losses(1)+losses(7), waiting)
	want(start("./losses"), losses(1)+losses(7), "")
}
