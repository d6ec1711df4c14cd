//go:build linux

package parse

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A program is a real executable that the tests below run, if it is installed.
type program struct {
	*exec.Cmd
	t        *testing.T
	onRecord func(record.Record) // called with each record, if not nil
}

func start(t *testing.T, name string, args ...string) *program {
	t.Helper()
	path := needs.Program(t, name)
	p := &program{Cmd: exec.Command(path, args...), t: t}
	p.Dir = t.TempDir()
	return p
}

// file writes a file into the program's directory.
func (p *program) file(name, text string) {
	testutil.Must(p.t, os.WriteFile(filepath.Join(p.Dir, name), []byte(text), 0o644))
}

// want runs the program to completion. Its records must include the given ones, each as "level message", in this order. A
// prefix of the message is enough.
func (p *program) want(want ...string) []record.Record {
	p.t.Helper()
	r, w, err := os.Pipe()
	testutil.Must(p.t, err)
	p.Stderr = w
	if p.Stdout == nil {
		p.Stdout = w
	}
	testutil.Must(p.t, p.Start())
	w.Close()
	var all []record.Record
	o := Options{MaxRecord: 256 << 10}
	if p.onRecord == nil {
		o.TraceWait = time.Hour // a scheduling pause must not end a trace
	}
	err = Read(context.Background(), r, o, func(l *encode.Line) {
		rec, err := record.Parse(append(append([]byte(nil), l.Finish(1<<20)...), '}'))
		if err != nil {
			p.t.Error(err)
		}
		l.Free()
		all = append(all, rec)
		if p.onRecord != nil {
			p.onRecord(rec)
		}
	})
	if err != nil {
		p.t.Error(err)
	}
	_ = p.Wait() // most are meant to fail
	n := 0
	for _, rec := range all {
		if n < len(want) && strings.HasPrefix(fmt.Sprintf("%v %s", rec.Level, rec.Msg), want[n]) {
			n++
		}
	}
	if n < len(want) {
		p.t.Errorf("%q is missing in", want[n])
		for _, rec := range all {
			p.t.Logf("  %v %.150s", rec.Level, rec.Msg)
		}
	}
	return all
}

func TestPythonOutputIsParsed(t *testing.T) {
	p := start(t, "python3", "x.py")
	p.file("x.py", `
import logging, multiprocessing
from concurrent.futures import ProcessPoolExecutor
def work(row):
    return 1 / row
if __name__ == "__main__":
    logging.basicConfig(level=logging.DEBUG)
    log = logging.getLogger("etl.load")
    log.debug("begin")
    try:
        work(0)
    except ZeroDivisionError:
        log.exception("row 0 is bad")
    p = multiprocessing.Process(target=work, args=(0,), name="loader")
    p.start()
    p.join()
    log.warning("exit code %d", p.exitcode)
    with ProcessPoolExecutor(1) as pool:
        list(pool.map(work, [1, 0]))
`)
	all := p.want("debug DEBUG:etl.load:begin", "error ERROR:etl.load:row 0 is bad", "error ZeroDivisionError: division by zero",
		"warn WARNING:etl.load:exit code 1", "error ZeroDivisionError: division by zero")
	if len(all) != 5 || !strings.Contains(all[1].Stack, "line 5, in work") || !strings.HasPrefix(all[2].Stack, "Process loader:") || all[0].Logger != "etl.load" {
		t.Errorf("%d records: %v", len(all), all)
	}
}

func TestJavaOutputIsParsed(t *testing.T) {
	long.Costly(t)
	p := start(t, "java", "-Xshare:auto", "-Duser.language=en", "-Duser.country=US", "X.java")
	p.file("X.java", `
import java.util.logging.*;
class X {
  static void load() { throw new IllegalStateException("bad row\nof two lines", new java.io.IOException("disk full")); }
  public static void main(String[] a) {
    Logger log = Logger.getLogger("app");
    log.info("begin");
    try { load(); } catch (RuntimeException e) { log.log(Level.SEVERE, "cannot load", e); }
    System.out.println("goes on");
    load();
  }
}`)
	all := p.want("info ", "error ", "info goes on", `error Exception in thread "main" java.lang.IllegalStateException: bad row`)
	if len(all) != 4 || !strings.Contains(all[3].Stack, "Caused by: java.io.IOException: disk full") || !strings.HasSuffix(all[1].Msg, "SEVERE: cannot load") {
		t.Errorf("%d records: %v", len(all), all)
	}
}

func TestNodeJSOutputIsParsed(t *testing.T) {
	p := start(t, "node", "my script.js")
	p.file("my script.js", `
console.log('begin');
function load() { throw new TypeError('bad row', { cause: new Error('disk full') }); }
try { load(); } catch (e) { console.error('cannot load:', e); }
console.log(JSON.stringify({ level: 40, msg: 'from pino' }));
load();
`)
	if all := p.want("info begin", "error cannot load: TypeError: bad row", "warn from pino", "error TypeError: bad row"); len(all) != 4 {
		t.Errorf("%d records: %v", len(all), all)
	}
}

func TestGoPanicWithManyGoroutines(t *testing.T) {
	p := start(t, os.Args[0], "-test.run=^TestPanicHelperProcess$")
	p.Env = append(os.Environ(), "LINES_TEST_PANIC=1", "GOTRACEBACK=all")
	all := p.want("fatal panic: bad row")
	var dump strings.Builder
	for i, r := range all {
		// On a busy machine the program may pause while it prints. The output after the pause is then a separate record.
		later := i > 0 && strings.HasPrefix(r.Msg, "goroutine ")
		if r.Level != record.Fatal && !later {
			t.Fatalf("record %d: %v %.200s", i, r.Level, r.Msg)
		}
		if later {
			dump.WriteString("\n" + r.Msg + "\n")
		}
		dump.WriteString(r.Stack + "\n")
	}
	if n := strings.Count(dump.String(), "\ngoroutine "); n < 3000 {
		t.Errorf("%d goroutines in %d parts", n, len(all))
	}
}

// TestPanicHelperProcess is the child process of the previous test.
func TestPanicHelperProcess(t *testing.T) {
	if os.Getenv("LINES_TEST_PANIC") == "" {
		return
	}
	for range 3000 {
		go func() { select {} }()
	}
	done := make(chan bool)
	go func() { panic("bad row") }()
	<-done
}

func TestNginxOutputIsParsed(t *testing.T) {
	p := start(t, "nginx", "-e", "stderr", "-c", "nginx.conf")
	p.Args = append(p.Args, "-p", p.Dir)
	p.file("nginx.conf", "daemon off; master_process off; pid x.pid; error_log stderr info; events {}\n"+
		"http { access_log off; server { listen unix:"+p.Dir+"/socket; root none; } }")
	client := http.Client{Transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("unix", p.Dir+"/socket")
	}}}
	p.onRecord = func(r record.Record) {
		if strings.Contains(r.Msg, "getrlimit") { // its last message before it serves, so the socket exists
			go func() {
				if resp, err := client.Get("http://nginx/missing"); err != nil {
					t.Error(err)
				} else {
					resp.Body.Close()
				}
				_ = p.Process.Signal(syscall.SIGQUIT)
			}()
		}
	}
	year := time.Now().Format("2006/")
	p.want("info "+year, "error "+year)
}

func TestRedisOutputIsParsed(t *testing.T) {
	p := start(t, "redis-server", "--port", "0", "--unixsocket", "s", "--save", "", "--maxclients", "1000000")
	p.onRecord = func(r record.Record) {
		if strings.Contains(r.Msg, "Ready to accept") || strings.Contains(r.Msg, "ready to accept") {
			_ = p.Process.Signal(syscall.SIGTERM)
		}
	}
	p.want("warn ", "info ")
}

func TestPostgresOutputIsParsed(t *testing.T) {
	long.Costly(t)
	p := start(t, "postgres", "--single", "-D", "data", "postgres")
	initdb := start(t, "initdb", "-N", "-D", "data")
	initdb.Dir = p.Dir
	if os.Getuid() == 0 { // which PostgreSQL refuses
		u, err := user.Lookup("postgres")
		if err != nil {
			t.Skip("no user postgres on this machine")
		}
		uid, _ := strconv.Atoi(u.Uid)
		gid, _ := strconv.Atoi(u.Gid)
		as := &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
		p.SysProcAttr, initdb.SysProcAttr = as, as
		p.Dir = testutil.PublicTempDir(t)
		initdb.Dir = p.Dir
		testutil.Must(t, os.Chown(p.Dir, uid, gid))
	}
	if out, err := initdb.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	p.Stdin, p.Stdout = strings.NewReader("selec 1\n"), io.Discard // where the prompt is
	year := time.Now().UTC().Format("2006-")
	p.want("error " + year)
}
