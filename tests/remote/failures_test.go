//go:build unix

package remote

import (
	"crypto/rand"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A cutter is a proxy that counts the bytes of each response, and can end one of them early. The later ones pass, so a command
// fails only if it has noticed that very cut.
type cutter struct {
	url string

	mu            sync.Mutex
	sizes         []int
	victim, cutAt int
	hasCut        bool
}

func startCutter(t *testing.T, pageURL string) *cutter {
	listener := testutil.Value(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { listener.Close() })
	c := &cutter{url: "http://" + listener.Addr().String(), victim: -1}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go c.forward(client.(*net.TCPConn), strings.TrimPrefix(pageURL, "http://"))
		}
	}()
	return c
}

func (c *cutter) forward(client *net.TCPConn, address string) {
	defer client.Close()
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer server.Close()
	go io.Copy(server, client)
	response, _ := io.ReadAll(server)
	c.mu.Lock()
	cuts := len(c.sizes) == c.victim && c.cutAt < len(response)
	c.sizes = append(c.sizes, len(response))
	if cuts {
		c.hasCut = true
		response = response[:c.cutAt]
	}
	c.mu.Unlock()
	if cuts && len(response)%2 == 0 {
		client.SetLinger(0) // a reset, which must not be taken for a closed stdout
	}
	client.Write(response)
}

// reset prepares the next cut, and returns what has happened since the last call.
func (c *cutter) reset(victim, cutAt int) (sizes []int, hasCut bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	sizes = c.sizes
	hasCut = c.hasCut
	c.sizes = nil
	c.hasCut = false
	c.victim = victim
	c.cutAt = cutAt
	return sizes, hasCut
}

// Each call of each command is cut at a random byte. It gives the whole answer, or fails.
func (c *cluster) testCuts(t *testing.T) {
	random := newRandom(t)
	proxy := startCutter(t, c.urls[1])
	commands := []string{
		"logs", "errors --grep absent", "errors --new --app etl", "logs --job 2 -n 3", "logs --filter trail=3", "fields", "jobs",
		"logs --level error --related trial", "query --by logbraid_job", "verify", "python read",
	}
	cuts := 0
	for _, command := range commands[:sample(len(commands))] {
		args := withDirs(strings.Fields(command), c.dirs[0], proxy.url)
		want := ask(t, args...)
		want.expect(t, 0)
		sizes, _ := proxy.reset(-1, math.MaxInt)
		for i := range long.Or(1, 20) * len(sizes) {
			call := i % len(sizes)
			at := testutil.OneOf(random, random.IntN(sizes[call]), sizes[call]-1-random.IntN(40))
			proxy.reset(call, at)
			got := ask(t, args...)
			if _, hasCut := proxy.reset(-1, math.MaxInt); !hasCut { // a response's size varies a little
				continue
			}
			cuts++
			failed := got.code == 1 && strings.Contains(got.stderr, "cannot read "+proxy.url)
			if !failed && got != want {
				t.Errorf("%s, with call %d cut at byte %d of %d: exit code %d, %s", command, call, at, sizes[call], got.code, got.stderr)
			}
		}
	}
	if cuts == 0 {
		t.Error("nothing was cut")
	}
}

func TestOnlyMatchesAreTransferred(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	var log strings.Builder
	for seq := range 20_000 {
		log.WriteString(line(seq+1, rand.Text()+rand.Text()))
	}
	proxy := startCutter(t, servePage(t, writeLog(t, log.String()+line(20_001, "needle"))))
	for _, command := range []string{"logs --grep needle", "errors", "logs --worker typo", "logs --filter typo=1", "logs -n 5", "jobs"} {
		ask(t, withDirs(strings.Fields(command), proxy.url)...).expect(t, 0)
		sizes, _ := proxy.reset(-1, math.MaxInt)
		total := 0
		for _, size := range sizes {
			total += size
		}
		if total > log.Len()/100 {
			t.Errorf("%s transfers %d of %d bytes", command, total, log.Len())
		}
	}
}

func serveFunc(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func TestFailingPartsAreNamed(t *testing.T) {
	t.Parallel()
	var followed atomic.Bool
	elsewhere := serveFunc(t, func(http.ResponseWriter, *http.Request) { followed.Store(true) })
	redirect := serveFunc(t, http.RedirectHandler(withToken(elsewhere), http.StatusTemporaryRedirect).ServeHTTP)
	other := serveFunc(t, http.NotFound)
	down := serveFunc(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	good := servePage(t, writeLog(t, line(1, "row")))
	for _, command := range []string{"errors", "tasks"} {
		got := ask(t, withDirs([]string{command}, good, redirect, other, withToken(down))...)
		got.expect(t, 1, redirect+": it redirects", other+": it is not a status page", "cannot read "+down+": ")
		if got.stdout != "" || followed.Load() {
			t.Errorf("%s: stdout %q; followed the redirect: %v", command, got.stdout, followed.Load())
		}
	}
}

func TestProxysRefusalIsNotBlamedOnThePage(t *testing.T) {
	t.Parallel()
	const refuses = "a proxy or another server refuses the request "
	for code, want := range map[int]string{
		400: refuses + "(400 Bad Request); if the port expects TLS",
		401: refuses + "(401 Unauthorized); a reader sends only",
		403: refuses + "(403",
		429: refuses + "(429",
		405: "it is not a status page",
		502: "it answers 502",
	} {
		proxy := serveFunc(t, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, token, code) })
		ask(t, "logs", proxy).expect(t, 1, want)
	}
}

// A follower of an idle page outlasts the one whose page has stalled.
func TestStalledPartIsNamed(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := writeLog(t, line(1, "first"))
	url := servePage(t, dir)
	proxy := harness.StartProxy(t, strings.TrimPrefix(url, "http://"))
	idle := start(t, "logs", "-f", url)
	awaitOutput(t, idle, "first")
	stalled := start(t, "logs", "-f", "--retry-for", "0", "http://"+proxy.Addr())
	awaitOutput(t, stalled, "first")
	proxy.Set(harness.Pass, harness.Drop)
	silent := testutil.Value(net.Listen("tcp", "127.0.0.1:0"))
	defer silent.Close()
	ask(t, "verify", "http://"+silent.Addr().String()).expect(t, 1, silent.Addr().String()+": no answer")
	answer{code: stalled.Wait(), stderr: stalled.Stderr()}.expect(t, 1, proxy.Addr()+": no answer")
	testutil.AppendFile(t, dir+"/app.jsonl", line(2, "second"))
	awaitOutput(t, idle, "second")
}

func TestReadersShareThePagesLimit(t *testing.T) {
	t.Parallel()
	url := servePage(t, writeLog(t, line(1, "row")))
	for get(t, url+"/view").StatusCode == http.StatusOK {
	}
	ask(t, "logs", url).expect(t, 1, url+": too many viewers")
}

func TestUnservedOptionsAreRefusedByName(t *testing.T) {
	t.Parallel()
	url := withToken(servePage(t, writeLog(t, line(1, "row"))))
	ask(t, "verify", "--accept", "reboot", url).expect(t, 2, "--accept")
	ask(t, "logs", "-C", "1001", url).expect(t, 2, "--context")
	ask(t, "stats", "--dir", url).expect(t, 2, "--dir: is a URL", "--http HOST:PORT")
	ask(t, "level", "debug", "--dir", url).expect(t, 2, "machine, or --nats-url")
	ask(t, "stats", "--http", url).expect(t, 2, "takes HOST:PORT")
	ask(t, "python", "read", "--durable", "d", "--dir", url).expect(t, 2, "Durable")
}
