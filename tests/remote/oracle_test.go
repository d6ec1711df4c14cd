//go:build unix

package remote

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestURLsAnswerAsDirectories(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	c := newCluster(t)
	t.Run("commands", c.testCommands)
	t.Run("notes", c.testNotes)
	t.Run("hints", c.testHints)
	t.Run("consumer", c.testConsumer)
	t.Run("merging consumer", c.testMergingConsumer)
	t.Run("page", c.testPage)
	t.Run("cuts", c.testCuts)
}

// A generator makes random commands. In its templates, | separates the arguments.
type generator struct {
	*rand.Rand
	groups, jobs, times []string
}

func (c *cluster) newGenerator(t *testing.T) generator {
	ids := func(command string) (ids []string) {
		var rows []struct{ ID string }
		testutil.Must(t, json.Unmarshal([]byte(ask(t, withDirs([]string{command, "--json"}, c.dirs...)...).stdout), &rows))
		for _, row := range rows {
			ids = append(ids, row.ID)
		}
		return ids
	}
	g := generator{Rand: newRandom(t), groups: ids("errors"), jobs: ids("jobs"), times: []string{"yesterday", "1h"}}
	for _, at := range c.times {
		g.times = append(g.times, at.In(testutil.Value(time.LoadLocation("Asia/Kathmandu"))).Format("2006-01-02T15:04:05.000"))
	}
	return g
}

func (g generator) oneOf(templates ...string) string { return testutil.OneOf(g.Rand, templates...) }

func (g generator) selection() (flags string) {
	for range g.IntN(3) {
		flags += g.oneOf(
			"|--level|warn", "|--level|error", "|--app|etl", "|--app|backup", "|--worker|w*,!w2", "|--logger|load",
			"|--grep|refused", "|--grep|absent", "|--where|gain<=-2.5", "|--where|trial!=7", "|--filter|trial=1,2,3 or slow",
			"|--filter|route=/api/* and not gain>0", "|--filter|route~öß level>=warn", "|--filter|trail=3",
			`|--extract|took (?<ms>\d+)|--filter|ms>450`, "|--compute|x=gain*trial|--filter|x>100", "|--tz|America/Lima",
			"|--since|"+g.oneOf(g.times...), "|--until|"+g.oneOf(g.times...), "|--filter|time>"+g.oneOf(g.times...),
			"|--job|"+g.oneOf("last", "previous", "2", "99"), "|--job|"+g.oneOf(g.jobs...), "|--job|last|--app|web",
			"|--filter|logbraid_job="+g.oneOf(g.jobs...),
		)
	}
	return flags
}

// command returns the i-th command. The kinds take turns, so that a sample has each.
func (g generator) command(i int) []string {
	group := g.oneOf(g.groups...)
	const lookup = "|--lookup|owner by trial"
	kinds := []string{
		"logs" + g.selection() + g.oneOf("", "|--json", "|--limit|9", "|--sort|gain", "|--csv|--columns|seq,logbraid_job"),
		"logs" + g.selection() + g.oneOf("", "|--related|trial", "|--group|"+group, lookup+"|--filter|owner=o3") + g.oneOf("", "|-n|7") + g.oneOf("", "|-C|2"),
		"logs|--group|" + group + g.oneOf("", "|-n|0", "|-n|5") + g.oneOf("", "|-C|1", "|-C|9"),
		"errors" + g.selection() + g.oneOf("", "|--json", "|--most", "|--new", "|"+group),
		"errors" + g.oneOf("", "|--new", "|--level|fatal", "|"+group, "|"+group),
		"query" + g.selection() + g.oneOf("|count", "|sum(gain)|p90(gain)", "|distinct(trial)|last(route)|share(level>=warn)") +
			g.oneOf("", "|--by|worker", "|--by|logbraid_job,level", "|--every|1s|--json", "|--related|trial", lookup+"|--by|owner"),
		"table|" + g.oneOf("trial", "run,trial", "route") + g.selection() +
			g.oneOf("", "|--json", "|--sort|gain|--limit|2|--per|logbraid_job", "|--related|route", lookup+"|--columns|owner,errors"),
		"fields" + g.selection() + g.oneOf("", "|--json"),
		"jobs" + g.oneOf("", "|--failed", "|--app|etl", "|-n|2", "|--since|"+g.oneOf(g.times...)) + g.oneOf("", "|--json", "|--csv"),
		g.oneOf("verify", "verify|--all", "verify|--all|--full", "verify|--partial", "verify|--filtered", "verify|--json", "tasks"),
	}
	return strings.Split(kinds[i%len(kinds)], "|")
}

var (
	spaces      = regexp.MustCompile(` +`)
	stoppedNote = regexp.MustCompile(`no collector is running on .* not checked`)
)

// asLocal undoes the one intended difference: an answer names a part by its URL, and so verify sorts its notes by that.
func (c *cluster) asLocal(text string) string {
	for i, url := range c.urls {
		text = strings.NewReplacer(url+": ", "", url, c.dirs[i]).Replace(text)
	}
	sorted := slices.Sorted(slices.Values(stoppedNote.FindAllString(text, -1)))
	text = stoppedNote.ReplaceAllStringFunc(text, func(string) string {
		next := sorted[0]
		sorted = sorted[1:]
		return next
	})
	return spaces.ReplaceAllString(strings.ReplaceAll(text, `"`, ""), " ")
}

func (c *cluster) testCommands(t *testing.T) {
	g := c.newGenerator(t)
	total := sample(long.Or(250, 2000))
	answered := 0
	for i := range total {
		args := g.command(i)
		parts := testutil.OneOf(g.Rand, []int{0, 1, 2, 3}, g.Perm(6), g.Perm(6)[:1], g.Perm(6)[:3])
		local := g.IntN(len(parts)) * g.IntN(2)
		var dirs, mixed []string
		for _, part := range parts {
			dirs = append(dirs, c.dirs[part])
			mixed = append(mixed, c.urls[part])
		}
		copy(mixed, dirs[:local])
		want, got := ask(t, withDirs(args, dirs...)...), ask(t, withDirs(args, mixed...)...)
		if args[0] == "jobs" || args[0] == "verify" {
			want.stdout, got.stdout = c.asLocal(want.stdout), c.asLocal(got.stdout)
		}
		// Part 0 has the file that its copy, part 4, lacks. A reader sees that only if it has both directories.
		bothLocal := slices.Contains(parts[:local], 0) && slices.Contains(parts[:local], 4)
		seesGap := slices.Contains(parts, 0) && !bothLocal && strings.Contains(got.stderr, "records are missing: "+c.dirs[4])
		if seesGap && want.code == 0 && got.code == 3 {
			want.code = 3
		}
		if got.code != want.code || got.stdout != want.stdout {
			t.Errorf("%q on parts %v, the first %d local: exit code %d, want %d\n%s\n%s",
				args, parts, local, got.code, want.code, firstDifference(got.stdout, want.stdout), got.stderr)
		}
		if strings.Count(want.stdout, "\n") > 1 {
			answered++
		}
	}
	if answered < total/3 {
		t.Errorf("only %d of %d commands found something", answered, total)
	}
}

func firstDifference(got, want string) string {
	a, b := strings.Split(got+"(end)", "\n"), strings.Split(want+"(end)", "\n")
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return fmt.Sprintf("line %d:\n got %s\nwant %s", i+1, a[i], b[i])
		}
	}
	return ""
}

func (c *cluster) testNotes(t *testing.T) {
	long.Costly(t)
	partNote := ask(t, "errors", c.dirs[3]).stderr
	ask(t, "errors", c.urls[3]).expect(t, 0, partNote, "partitions")
	if whole := ask(t, withDirs([]string{"errors"}, c.urls[:4]...)...); whole.stderr != "" {
		t.Errorf("a note on the whole log: %s", whole.stderr)
	}
	ask(t, "query", c.urls[4]).expect(t, 3, c.urls[4]+": records are missing", "1 line skipped")
}

func (c *cluster) testHints(t *testing.T) {
	long.Costly(t)
	for _, question := range []string{
		"logs --filter trail=3", "logs --worker w9", "query --by rout", "logs --filter route>3", "logs --until 2001-01-01",
		"query sum(x) --compute x=route*2", "logs --filter trial=abc", "verify",
	} {
		want := ask(t, withDirs(strings.Fields(question), c.dirs[1])...).stderr
		got := ask(t, withDirs(strings.Fields(question), c.urls[1])...).stderr
		if c.asLocal(got) != c.asLocal(want) {
			t.Errorf("%s: got the notes\n%s\nwant\n%s", question, got, want)
		}
	}
}

// consume returns a consumer's records and gaps. It leaves the loop now and then, so that the next one must resume.
func consume(t *testing.T, cfg consumer.Config, dir string) string {
	cfg.Dir = dir
	c, err := consumer.Start(t.Context(), cfg)
	testutil.Must(t, err)
	defer c.Close()
	var all []string
	for more := true; more; {
		more = false
		for rec, err := range c.Records(testutil.Context(t)) {
			all = append(all, fmt.Sprint(rec.Msg, string(rec.Line), err))
			more = len(all)%150 == 0
			if more {
				break
			}
		}
	}
	return strings.Join(all, "\n")
}

func (c *cluster) testConsumer(t *testing.T) {
	for part, since := range map[int]time.Time{1: c.times[0], 4: time.Unix(1, 0)} { // the damaged part ends before c.times[0]
		configs := []consumer.Config{{}, {FilterExpr: "refused or trial=7"}, {Job: "last", UntilEnd: true}, {Since: since}}
		for _, cfg := range configs {
			want, got := consume(t, cfg, c.dirs[part]), consume(t, cfg, withToken(c.urls[part]))
			if difference := firstDifference(c.asLocal(got), c.asLocal(want)); difference != "" || want == "" {
				t.Errorf("part %d with %+v: %s", part, cfg, difference)
			}
		}
	}
}

func get(t *testing.T, url string) *http.Response {
	request := testutil.Value(http.NewRequestWithContext(testutil.Context(t), http.MethodGet, url, nil))
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := http.DefaultClient.Do(request)
	testutil.Must(t, err)
	t.Cleanup(func() { response.Body.Close() })
	return response
}

// The page over the URLs shows what the page over the directories does, and readers can use its URL in turn.
func (c *cluster) testPage(t *testing.T) {
	long.Costly(t)
	urls := slices.Clone(c.urls[:4])
	for i := range urls {
		urls[i] = withToken(urls[i])
	}
	overDirs, overURLs := servePage(t, c.dirs[:4]...), servePage(t, urls...)
	answerTime := regexp.MustCompile(`"as_of":"[^"]+"`)
	for _, route := range []string{"/records?level=warn", "/summary", "/query?by=worker", "/runs", "/jobs", "/tasks", "/download"} {
		response := get(t, overURLs+route)
		got := answerTime.ReplaceAll(testutil.Value(io.ReadAll(response.Body)), nil)
		want := answerTime.ReplaceAll(testutil.Value(io.ReadAll(get(t, overDirs+route).Body)), nil)
		if response.StatusCode != http.StatusOK || string(got) != string(want) {
			t.Errorf("%s: %s: %.2000s", route, response.Status, firstDifference(string(got), string(want)))
		}
	}
	awaitEvent(t, overURLs+"/view", "The log is complete", c.urls[0]+": app.jsonl")
	for _, command := range []string{"logs", "errors", "verify"} {
		want := ask(t, withDirs([]string{command}, c.dirs[:4]...)...)
		got := ask(t, command, overURLs)
		if command == "verify" {
			want.stdout, got.stdout = c.asLocal(want.stdout), c.asLocal(got.stdout)
		}
		if got != want {
			t.Errorf("%s through two pages: %s\n%s", command, firstDifference(got.stdout, want.stdout), got.stderr)
		}
	}
}
