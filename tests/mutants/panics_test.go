//go:build unix

package mutants

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A plantedPanic is a bug in code that interprets a record. It strikes if its expression, printed with %s, contains "poison".
type plantedPanic struct {
	pkg, function, expression string
	readersFail               bool // "logbraid errors" runs this code too
}

var panics = []plantedPanic{
	{"internal/codec/parse", "readHead", "line", false},
	{"internal/codec/parse", "joiner.kindOf", "line", false},
	{"internal/codec/parse", "pipeline.routeToSubpipeline", "line", false},
	{"internal/codec/parse", "Defaults.startJSON", "raw", false},
	{"internal/format/recordtext", "textFormat.append", "line", true},
	{"pkg/collector", "groupTally.addDeath", `"poison"`, false},       // strikes at the exit status of the job
	{"internal/query/filter", "comparisonState.test", "value", false}, // in the filter of app.log
	{"internal/admin/groups", "reduceToMessage", "r.Msg", true},
	{"internal/admin/groups", "normalize", "folded", true},
	{"internal/admin/groups", "Group.title", "g.Text", true},
	{"internal/admin/alert", "watcher.commandOf", "line", false},
	{"internal/admin/alert", "describe", "g.Text", false},
	{"internal/admin/overview", "Activity.Add", "line", false},
	{"internal/admin/page", "displayRecordFromParts", "p.Fields", false},
	{"internal/handler/otlp", "request.addFields", "line", false},
	{"internal/ui/session", "report.describeErrorCounts", "r.ErrorGroups", false},
}

// plant returns the changed files. One build has all panics, and the variable PLANTED selects one.
func plant(t *testing.T) map[string][]byte {
	files := map[string][]byte{}
	for _, p := range panics {
		dir, _ := filepath.Abs(filepath.Join("..", "..", p.pkg))
		path, text, err := mutate(dir, p.function, prepend(fmt.Sprintf("planted(%q, %s)", p.function, p.expression)))
		if err != nil || files[path] != nil {
			t.Fatalf("%s: %v, or a second panic in its file", p.function, err)
		}
		files[path] = text
		files[filepath.Join(dir, "planted.go")] = fmt.Appendf(nil, `package %s
import ("fmt"; "os"; "strings")
func planted(name string, v any) {
	if os.Getenv("PLANTED") == name && strings.Contains(fmt.Sprintf("%%s", v), "poison") { panic("planted in " + name) }
}`, filepath.Base(dir))
	}
	return files
}

func TestPanicInjectionSitesExist(t *testing.T) { plant(t) }

// A panic costs one interpretation: the job, its log, the other alerts and the next job are as without it.
func TestPanicsDoNotStopTheJob(t *testing.T) {
	long.Full(t)
	list, err := overlay(t.TempDir(), plant(t))
	testutil.Must(t, err)
	logbraid := filepath.Join(t.TempDir(), "logbraid")
	if out, err := exec.Command("go", "build", "-overlay="+list, "-o", logbraid, "../../cmd/logbraid").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, p := range panics {
		t.Run(p.function, func(t *testing.T) {
			t.Parallel()
			p.check(t, logbraid)
		})
	}
}

func (p plantedPanic) check(t *testing.T, logbraid string) {
	dir := t.TempDir()
	read := func(name string) string {
		text, _ := os.ReadFile(filepath.Join(dir, name))
		return string(text)
	}
	var exported sync.Map
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if unzipped, err := gzip.NewReader(r.Body); err == nil {
			body, _ := io.ReadAll(unzipped)
			exported.Store(bytes.Contains(body, []byte("poison")), true)
		}
	}))
	defer receiver.Close()
	const token = "0123456789abcdef"
	start := func(args ...string) *harness.Process {
		env := []string{"PLANTED=" + p.function}
		if args[0] == "run" {
			env = append(env, "LOGBRAID_ALERT=cat >>alerts.txt", "LOGBRAID_HTTP=127.0.0.1:0", "LOGBRAID_HTTP_TOKEN="+token,
				"LOGBRAID_HANDLERS=json://logs/app.jsonl file://logs/app.log?filter=msg=* otlp://"+receiver.Listener.Addr().String()+"/v1/logs")
		}
		return harness.Start(t, harness.Command{Args: append([]string{logbraid}, args...), Dir: dir, Env: env})
	}

	const output = "ERROR before\nlevel=ERROR msg=poison kind=poison\nlevel=ERROR msg=poison kind=poison\nERROR after\n"
	job := start("run", "--", "sh", "-c", `printf %s "$1"; read x; exit 7`, "sh", output)
	address := regexp.MustCompile(`browser: (http://[\d.:]+/) `)
	harness.Until(t, "the records on the page", func() bool {
		url := address.FindStringSubmatch(job.Stderr())
		if url == nil {
			return false
		}
		answer, err := http.Get(url[1] + "records?token=" + token)
		testutil.Must(t, err)
		defer answer.Body.Close()
		body, _ := io.ReadAll(answer.Body)
		return bytes.Contains(body, []byte("poison")) && bytes.Contains(body, []byte("after"))
	})
	if strings.HasSuffix(p.pkg, "overview") { // it reads at its own pace, and stops with the job
		harness.Until(t, "the report", func() bool { return strings.Contains(job.Stderr(), "planted in") })
	}
	job.Send("")
	if code := job.Wait(); code != 7 || strings.TrimSpace(job.Stdout()) != strings.TrimSpace(output) {
		t.Errorf("exit code %d, output %q", code, job.Stdout())
	}
	report := regexp.MustCompile(`level=ERROR msg="a bug in logbraid.* panic="planted in .* stack="goroutine `)
	if n := len(report.FindAllString(job.Stderr(), -1)); n != 1 {
		t.Errorf("%d reports of the bug:\n%s", n, job.Stderr())
	}
	for _, name := range []string{"logs/app.jsonl", "logs/app.log"} {
		got := regexp.MustCompile(`(?m)(before|poison|after).*$`).ReplaceAllString(read(name), "<$1>")
		if strings.Join(regexp.MustCompile(`<\w+>`).FindAllString(got, -1), "") != "<before><poison><poison><after>" {
			t.Errorf("%s:\n%s", name, read(name))
		}
	}
	if _, ok := exported.Load(true); !ok {
		t.Error("the record was not exported")
	}
	if alerts := read("alerts.txt"); !strings.Contains(alerts, "before") || !strings.Contains(alerts, "after") {
		t.Errorf("alerts:\n%s", alerts)
	}

	start("run", "--", "echo", "ERROR next job").WaitOK()
	if alerts := read("alerts.txt"); !strings.Contains(alerts, "next job") || strings.Count(alerts, "before") != 1 {
		t.Errorf("alerts after the next job:\n%s", alerts)
	}
	reader := start("errors", "--json")
	if failed := reader.Wait() != 0 && strings.Contains(reader.Stderr(), "panic: planted"); failed != p.readersFail {
		t.Errorf("errors: %s\n%s", reader.State(), reader.Stderr())
	}
}
