//go:build unix

package remote

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A flakyLink is a proxy for one reader that cuts answers at random bytes, except the one that opens the page. A one-time call is
// not cut twice in a row, so that no test depends on how soon it is retried.
type flakyLink struct {
	url  string
	cuts atomic.Int64

	mu      sync.Mutex
	random  *rand.Rand
	within  int64 // bytes of an answer with records
	justCut bool
}

func startFlakyLink(t *testing.T, pageURL string, random *rand.Rand, within int64) *flakyLink {
	l := &flakyLink{random: rand.New(rand.NewPCG(random.Uint64(), 0)), within: within}
	l.url = serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		forwarded := testutil.Value(http.NewRequestWithContext(r.Context(), r.Method, pageURL+r.URL.Path, bytes.NewReader(body)))
		forwarded.Header = r.Header
		forwarded.Close = true
		response, err := http.DefaultTransport.RoundTrip(forwarded)
		if err != nil {
			http.Error(w, "", http.StatusBadGateway)
			return
		}
		defer response.Body.Close()
		maps.Copy(w.Header(), response.Header)
		w.WriteHeader(response.StatusCode)
		limit := l.nextLimit(path.Base(r.URL.Path), bytes.Contains(body, []byte(`"follow":true`)))
		if _, err := io.CopyN(flushingWriter{w}, response.Body, limit); err != nil {
			return
		}
		l.cuts.Add(1)
		l.mu.Lock()
		defer l.mu.Unlock()
		l.justCut = true
		if limit%2 == 0 { // otherwise HTTP reports a whole response
			panic(http.ErrAbortHandler)
		}
	})
	return l
}

func (l *flakyLink) nextLimit(call string, follows bool) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	spared := call == "sources" || l.justCut && !follows
	l.justCut = false
	switch {
	case spared:
		return math.MaxInt64
	case call != "records":
		return l.random.Int64N(40)
	}
	return l.random.Int64N(l.within)
}

type flushingWriter struct{ http.ResponseWriter }

func (w flushingWriter) Write(p []byte) (int, error) {
	defer http.NewResponseController(w.ResponseWriter).Flush()
	return w.ResponseWriter.Write(p)
}

// A restartingLog is a collector that rotates and compresses, with one worker.
type restartingLog struct {
	t         *testing.T
	random    *rand.Rand
	dir, url  string
	args      []string
	collector *harness.Process
	worker    *publisher.Publisher
}

func newRestartingLog(t *testing.T) *restartingLog {
	nats := harness.StartServer(t, harness.ServerSpec{}).URL
	address := fmt.Sprint("127.0.0.1:", freeport.Get(t))
	l := &restartingLog{t: t, random: newRandom(t), dir: t.TempDir(), url: "http://" + address}
	handler := "json://" + l.dir + "/app.jsonl?rotate=256KiB&keep=1000&compress=zstd"
	l.args = []string{"collect", "--nats-url", nats, "--dir", l.dir, "--http", address, "--handler", handler}
	l.start()
	l.worker = testutil.Value(publisher.New(publisher.Config{NATS: natsserver.Config{URL: nats}, App: "etl", Worker: "w1"}))
	return l
}

func (l *restartingLog) start() {
	l.collector = start(l.t, l.args...)
	harness.Until(l.t, "the page", func() bool {
		_, err := reader.Open(withToken(l.url))
		return err == nil && strings.Contains(l.collector.Stderr(), "collecting")
	})
}

func (l *restartingLog) restart() {
	l.collector.Signal(testutil.OneOf(l.random, syscall.SIGKILL, syscall.SIGTERM))
	l.collector.Wait()
	l.start()
}

func (l *restartingLog) log(n int) {
	for range n {
		id := slog.Uint64("id", l.random.Uint64())
		if l.random.IntN(20) == 0 {
			l.worker.Logger("load").Warn("slow", id)
		} else {
			l.worker.Logger("load").Info("row loaded", id)
		}
	}
}

func (l *restartingLog) commit(warning string) {
	l.worker.Logger("load").Warn(warning)
	testutil.Must(l.t, l.worker.Flush(testutil.Context(l.t)))
}

func TestReadsSurviveCutsAndRestarts(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	l := newRestartingLog(t)
	l.log(500)
	l.commit("first mark")
	commands := []string{
		"logs -f --json --app etl -n 100", "logs -f --json --app etl --job last", "logs -f --app etl --level warn -C 2 -n 3",
		"python read --follow --filter app=etl",
	}
	var local, byURL []*harness.Process
	for _, command := range commands {
		link := startFlakyLink(t, l.url, l.random, 40_000)
		local = append(local, start(t, withDirs(strings.Fields(command), l.dir)...))
		byURL = append(byURL, start(t, withDirs(strings.Fields(command+" --retry-for 1h"), link.url)...))
	}
	awaitAll := func(text string) {
		for _, p := range slices.Concat(local, byURL) {
			awaitOutput(t, p, text)
		}
	}
	awaitAll("first mark")
	untilEnd := start(t, "logs", "--json", "--app", "etl", "--job", "last", "--until-end", "--retry-for", "forever",
		startFlakyLink(t, l.url, l.random, 40_000).url)
	awaitOutput(t, untilEnd, "first mark")
	// The first job ends with no batch in flight. The next collector could write such a batch before its start record, and
	// the batch would then count under the first job, after --until-end has seen that job end.
	l.log(3000)
	l.commit("end of the first job")
	l.restart()
	for range long.Or(3, 30) {
		l.log(l.random.IntN(3000))
		l.restart()
		l.log(l.random.IntN(3000))
		l.commit("round")
	}
	l.log(4000)
	l.commit("last mark")
	awaitCompressedFile(t, l.dir)
	awaitAll("last mark")
	retryNote := regexp.MustCompile(`(?m)^.*(; retrying|: reconnected).*\n`)
	for i, command := range commands {
		byURL[i].Kill()
		local[i].Kill()
		output := func(p *harness.Process) string { return p.Stdout() + "\n" + p.Stderr() }
		if !retryNote.MatchString(output(byURL[i])) {
			t.Errorf("%s: no note of a retry", command)
		}
		if got, want := retryNote.ReplaceAllString(output(byURL[i]), ""), output(local[i]); got != want {
			t.Errorf("%s: %s", command, firstDifference(got, want))
		}
	}
	untilEnd.WaitOK()
	if got, want := untilEnd.Stdout()+"\n", ask(t, "logs", "--json", "--app", "etl", "--job", "1", l.dir).stdout; got != want {
		t.Errorf("--until-end: %s", firstDifference(got, want))
	}
	l.checkQuestionAcrossRestart()
	testutil.Must(t, l.worker.Close(testutil.Context(t)))
}

// The restart begins another job, which must not become the question's "last".
func (l *restartingLog) checkQuestionAcrossRestart() {
	req := reader.Request{Selection: reader.Selection{Job: "last", Last: 3500}}
	req.Filter.Apps = []string{"etl"}
	read := func(dir string, onRecord func()) string {
		var all strings.Builder
		testutil.Must(l.t, testutil.Value(reader.Open(dir)).Read(testutil.Context(l.t), req, func(f reader.Result) error {
			onRecord()
			fmt.Fprintf(&all, "%s%s\n", f.Notice, f.Line)
			return nil
		}))
		return all.String()
	}
	want := read(l.dir, func() {})
	proxy := startCutter(l.t, l.url)
	proxy.reset(1, 30_000)
	got := read(withToken(proxy.url), sync.OnceFunc(func() {
		l.restart()
		l.commit("of the next job")
	}))
	if _, hasCut := proxy.reset(-1, 0); !hasCut {
		l.t.Error("nothing was cut")
	}
	if got != want {
		l.t.Error(firstDifference(got, want))
	}
}

// The notes count what came before the cut too. The second page reads the first.
func TestCutQuestionsGiveTheDirectorysAnswer(t *testing.T) {
	t.Parallel()
	random := newRandom(t)
	var log strings.Builder
	for seq := 1; seq < 20_000; seq++ {
		log.WriteString(strings.Replace(line(seq, "row"), `"app"`, fmt.Sprintf(`"n":%d,"app"`, random.IntN(1e9)), 1))
		if seq%5000 == 1 {
			seq++
			log.WriteString("torn\n" + strings.Replace(line(seq, "row"), `"app"`, `"n":"none","app"`, 1))
		}
	}
	dir := writeLog(t, log.String())
	direct := servePage(t, dir)
	urls := []string{direct}
	commands := []string{"query count sum(n) --filter n>5"}
	if long.Thorough() {
		urls = append(urls, servePage(t, withToken(direct)))
		commands = append(commands, "logs --json", "logs -n 15000", "logs --filter n<200000000 -C 3", "fields", "python read")
	}
	for _, command := range commands {
		want := ask(t, withDirs(strings.Fields(command), dir)...)
		for i := range long.Or(1, 10) * len(urls) {
			link := startFlakyLink(t, urls[i%len(urls)], random, 100_000)
			got := ask(t, withDirs(strings.Fields(command), link.url)...)
			got.stderr = strings.NewReplacer(link.url+": ", "", direct+": ", "").Replace(got.stderr)
			if got != want || link.cuts.Load() == 0 {
				t.Errorf("%s, %d cuts: exit code %d, %s", command, link.cuts.Load(), got.code, firstDifference(got.stderr+got.stdout, want.stderr+want.stdout))
			}
		}
	}
}

func TestCutFileOfAnotherProgramFails(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	random := newRandom(t)
	var log strings.Builder
	for range 10_000 {
		fmt.Fprintln(&log, "2026-03-10 10:00:00 INFO", random.Uint64())
	}
	proxy := startCutter(t, servePage(t, testutil.WriteFile(t, t.TempDir()+"/shop.log", log.String())))
	proxy.reset(2, 50_000)
	ask(t, "query", "distinct(msg)", "--dir", proxy.url).expect(t, 1, "cannot read "+proxy.url)
}
