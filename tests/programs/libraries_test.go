//go:build integration && unix

package programs

import (
	"io"
	"net"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A request that is being served outlasts two reloads.
func TestGunicorn(t *testing.T) {
	long.Costly(t)
	j := newJob(t)
	j.write("web.py", `
import os, time
print("loaded")
def app(environ, start):
    print("serving")
    while not os.path.exists("go") and os.getcwd(): time.sleep(.01)
    start("200 OK", [])
    return [str(os.getpid()).encode()]
`)
	p := j.start("--", j.python("gunicorn"), "-m", "gunicorn", "-w", "2", "--timeout", "0", "-b", "127.0.0.1:0", "web:app")
	t.Cleanup(func() {
		if !p.Exited() {
			p.Signal(syscall.SIGINT)
			p.Wait()
		}
	})
	address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(j.await(1, "Listening at")[0].Msg)
	j.await(2, "loaded")
	conn, err := net.Dial("tcp", address)
	testutil.Must(t, err)
	defer conn.Close()
	_, _ = io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n")
	serving := j.await(1, "serving")[0]
	for _, workers := range []int{4, 6} {
		p.Signal(syscall.SIGHUP)
		j.await(workers, "loaded")
	}
	j.write("go", "")
	answer, _ := io.ReadAll(conn)
	_, body, _ := strings.Cut(string(answer), "\r\n\r\n")
	j.equal("answer", body, strconv.Itoa(serving.PID))
	p.Signal(syscall.SIGTERM)
	p.WaitOK()
}

func TestLoguru(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, serialize := range []string{"False", "True"} {
		t.Run("serialize="+serialize, func(t *testing.T) {
			j := newJob(t)
			j.write("main.py", `
import sys
from loguru import logger
logger.remove(); logger.add(sys.stderr, serialize=`+serialize+`)
def share(part, whole): return part / whole
logger.debug("before")
try: share(1, 0)
except Exception: logger.exception("failed")
logger.warning("after")
`)
			log := j.run("--", j.python("loguru"), "main.py")
			j.equal("records", len(log), 3)
			j.equal("levels", log[0].Level+" "+log[1].Level+" "+log[2].Level, "debug error warn")
			j.equal("exception", len(log.with("failed")) == 1 && strings.Contains(log[1].Stack, "in share"), true)
		})
	}
}

// A bar shows while it runs, and takes nobody's errors with it.
func TestTqdm(t *testing.T) {
	long.Costly(t)
	j := newJob(t)
	p := j.start("--", j.python("tqdm"), "-c", `
import logging, multiprocessing, sys, tqdm
def work(n): logging.error("order %d", n)
with multiprocessing.get_context("fork").Pool(2) as pool, tqdm.tqdm(total=10, mininterval=0, miniters=1) as bar:
    for n in range(5): work(n); bar.update()
    for n in range(5, 9): pool.apply(work, (n,)); bar.update()
    sys.stdin.read()
`)
	j.await(1, "9/10")
	p.CloseInput()
	p.WaitOK()
	orders := j.log().with("order")
	j.equal("records", len(orders), 9)
	for _, r := range orders {
		j.equal(r.Msg, r.Level, "error")
	}
}
