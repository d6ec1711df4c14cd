//go:build integration

package programs

import (
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

// A shop is a real web server with testdata/frameworks/shop.py.
type shop struct {
	*job
	setup  string // see shop.py; "run" adds logbraid run
	port   string
	server *harness.Process

	mu   sync.Mutex
	pids map[string]int // of the worker that answered, by path
}

// eachShop runs a test with the program alone, and with each of the set-ups. All must meet the same checks.
func eachShop(t *testing.T, setups string, test func(*shop)) {
	t.Parallel()
	for setup := range strings.FieldsSeq("alone " + setups) {
		t.Run(setup, func(t *testing.T) {
			j := newFrameworkScript(t)
			j.env = append(j.env, "SETUP="+setup)
			test(&shop{job: j, setup: setup, port: strconv.Itoa(freeport.Get(t)), pids: map[string]int{}})
		})
	}
}

func (s *shop) address() string { return "127.0.0.1:" + s.port }

func (s *shop) serve(program, args string) {
	command := append([]string{program}, strings.Fields(args)...)
	if s.setup == "run" {
		command = append([]string{harness.Program(s.T, "logbraid"), "run", "--quiet", "--"}, command...)
	}
	s.server = s.program(command...)
	harness.Until(s.T, "the server to listen", func() bool {
		conn, err := net.Dial("tcp", s.address())
		return err == nil && conn.Close() == nil
	})
}

// awaitConsole waits until the server has printed a text n times.
func (s *shop) awaitConsole(n int, text string) {
	s.Helper()
	harness.Until(s.T, fmt.Sprint(n, " x ", text), func() bool { return strings.Count(s.server.Stderr(), text) >= n })
}

// get may be called from any goroutine.
func (s *shop) get(path string) {
	client := http.Client{Timeout: harness.HangTimeout, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get("http://" + s.address() + path)
	if err != nil {
		s.Error(err)
		return
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	pid, err := strconv.Atoi(string(body))
	if err != nil {
		s.Errorf("%s: got %s %q, want a pid", path, response.Status, body)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pids[path] = pid
}

// load sends requests from four clients.
func (s *shop) load(requests int) {
	var clients sync.WaitGroup
	for client := range 4 {
		clients.Go(func() {
			for n := client; n < requests && !s.Failed(); n += 4 {
				s.get(fmt.Sprint("/item", n))
			}
		})
	}
	clients.Wait()
	if s.Failed() {
		s.FailNow()
	}
}

// checkOpenTasks holds requests open. "logbraid tasks" must list each with the pid of its worker.
func (s *shop) checkOpenTasks(requests int) {
	var clients sync.WaitGroup
	release := func() {
		s.write("go", "")
		clients.Wait()
	}
	defer release()
	for n := range requests {
		name := fmt.Sprint("hold", n)
		clients.Go(func() { s.get("/" + name) })
		harness.Until(s.T, name, func() bool { return s.exists(name) })
	}
	if s.setup == "alone" {
		return
	}
	var tasks string
	harness.Until(s.T, "a task for each open request", func() bool {
		p := s.program(harness.Program(s.T, "logbraid"), "tasks", "--csv")
		p.Wait()
		tasks = p.Stdout()
		return strings.Count(tasks, "/hold") == requests
	})
	release()
	for line := range strings.Lines(tasks) {
		path := regexp.MustCompile(`/hold\d+`).FindString(line)
		if path != "" && !strings.Contains(line, fmt.Sprintf(",%d,", s.pids[path])) {
			s.Errorf("got the task %q, want the pid %d", line, s.pids[path])
		}
	}
}

// checkConsole fails if the server has printed an exception, the death of a worker or a notice.
func (s *shop) checkConsole() {
	s.Helper()
	if regexp.MustCompile(`Traceback|Exception ignored|killed by signal|logbraid:`).MatchString(s.server.Stderr()) {
		s.Errorf("the server has printed a failure:\n%s", s.server.Stderr())
	}
}

// stop ends the server with a signal, and checks that the program's handler and the log have each request once.
func (s *shop) stop(signal syscall.Signal, wantState string) {
	s.Helper()
	s.server.Signal(signal)
	s.server.Wait()
	s.equal("the server's end", s.server.ProcessState().String(), wantState)
	want := strings.Join(slices.Sorted(maps.Keys(s.pids)), " ")
	s.equal("the handler's lines", strings.Join(slices.Sorted(strings.FieldsSeq(s.read("handler.txt"))), " "), want)
	if s.setup == "alone" {
		return
	}
	harness.Until(s.T, "the log to close", func() bool { return len(s.masters()) == 0 })
	var paths []string
	for _, r := range s.log() {
		if r.Logger == "shop" {
			s.equal("the pid of "+r.Msg, r.PID, s.pids[r.Msg])
			s.equal("the context is in "+r.String(), r.has(`"path":"`+r.Msg+`"`), true)
			paths = append(paths, r.Msg)
		}
	}
	slices.Sort(paths)
	s.equal("the log's records", strings.Join(paths, " "), want)
	complete, report := s.isComplete()
	s.equal(report, complete, true)
}

// checkJobs checks that the log has no error, and n jobs with a status. Under the wrapper it has one job of any status.
func (s *shop) checkJobs(n int, status string) {
	s.Helper()
	if s.setup == "alone" {
		return
	}
	ask := func(args ...string) string {
		p := s.program(append([]string{harness.Program(s.T, "logbraid")}, args...)...)
		p.WaitOK()
		return p.Stdout()
	}
	s.equal("errors", ask("logs", "--level", "error"), "")
	jobs := ask("jobs")
	if s.setup == "run" {
		s.equal("rows of\n"+jobs, strings.Count(strings.TrimSpace(jobs), "\n"), 1)
	} else {
		s.equal(status+" in\n"+jobs, strings.Count(jobs, " "+status+" "), n)
	}
}

// uWSGI forks in C, so Python's fork hooks do not run, and its master runs no Python after loading the application.
func TestUWSGIRecyclesWorkers(t *testing.T) {
	t.Parallel()
	for name, flags := range map[string]string{"default": "", "threads": "--enable-threads"} {
		t.Run(name, func(t *testing.T) {
			eachShop(t, "dir handlers run", func(s *shop) {
				s.serve(s.tool("uwsgi_python3"), "--master --processes 4 --die-on-term --disable-logging --module shop:wsgi "+
					"--max-requests 25 --min-worker-lifetime 0 --http-socket "+s.address()+" "+flags)
				s.load(600) // more than fit into a socket that the master never reads
				s.awaitConsole(20, "Respawned uWSGI worker")
				s.checkOpenTasks(4)
				s.checkConsole()
				s.stop(syscall.SIGTERM, "exit status 0")
				if s.setup == "run" { // without it, nothing reports that the master has ended in order
					s.checkJobs(1, "")
				}
			})
		})
	}
}

func TestGunicornWithModule(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, module, flags string
		patch               string // the application's first line
		jobs                int
	}{
		{"default", "gunicorn", "", "", 2},
		{"preload", "gunicorn", "--preload", "", 1},
		{"gevent", "gevent", "--preload --worker-class gevent", "", 1},
		{"patched gevent", "gevent", "--preload --worker-class gevent", "from gevent import monkey; monkey.patch_all()", 1},
		// With eventlet's os module the master ignores TERM, also without logbraid.
		{"patched eventlet", "eventlet", "--preload --worker-class eventlet", "import eventlet; eventlet.monkey_patch(os=False)", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			eachShop(t, "dir handlers", func(s *shop) {
				s.write("shop.py", c.patch+"\n"+s.read("shop.py"))
				s.write("gunicorn.conf.py", "def post_worker_init(worker): worker.log.info('worker ready')")
				s.serve(s.python(c.module), "-m gunicorn shop:wsgi --workers 2 --timeout 0 --bind "+s.address()+" "+c.flags)
				s.awaitConsole(2, "worker ready")
				s.load(40)
				s.checkOpenTasks(2)
				s.stop(syscall.SIGTERM, "exit status 0")
				s.checkConsole()
				s.checkJobs(c.jobs, "ended")
			})
		})
	}
}

// Since 0.29, Uvicorn raises TERM again after its orderly shutdown. TEST_UVICORN names a directory with such a version.
func TestUvicornStopsWithoutError(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, flags, state string
		servers            int
	}{
		{"single", "", "signal: terminated", 1},
		{"workers", "--workers 2", "exit status 0", 2},
		{"reload", "--reload", "exit status 0", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			eachShop(t, "dir handlers run", func(s *shop) {
				if os.Getenv("TEST_UVICORN") == "" {
					s.Skip("needs TEST_UVICORN, which .ci/full sets")
				}
				s.env = append(s.env, "PYTHONPATH="+s.source("../../python")+":"+s.source(os.Getenv("TEST_UVICORN")))
				s.serve(s.python("h11"), "patient_uvicorn.py shop:asgi --lifespan off --ws none --http h11 --port "+s.port+" "+c.flags)
				s.awaitConsole(c.servers, "Started server process")
				s.load(40)
				s.checkOpenTasks(1)
				s.stop(syscall.SIGTERM, c.state)
				s.checkConsole()
				s.checkJobs(c.servers, "killed (SIGTERM)")
			})
		})
	}
}

// The reloader is off, because it ends its child with KILL.
func TestDjangoSetsUpInSettings(t *testing.T) {
	eachShop(t, "dir", func(s *shop) {
		s.serve(s.python("django"), "-m django runserver --noreload --settings shop_settings "+s.address())
		s.load(40)
		s.checkOpenTasks(2)
		s.stop(syscall.SIGINT, "exit status 0")
		s.checkConsole()
		s.checkJobs(1, "ended")
	})
}
