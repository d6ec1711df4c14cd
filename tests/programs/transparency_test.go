//go:build integration && unix

package programs

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A sample is a program that must do under logbraid run what it does alone.
type sample struct {
	name       string
	args       []string // "python" stands for one that has the module
	needs      string   // a tool, or with Python a module
	files      map[string]string
	readsStdin bool // standard input
	steps      []step
	flags      []string

	status string // "": exit status 0
	log    string // its messages; "": the lines of the output
	costly bool
}

const words = "pear\napple\nfig\napple\n"

func sh(script string) []string { return []string{"sh", "-c", script} }

func py(script string) []string { return []string{"python", "-c", script} }

// countSignals records each signal in a file, and ends with USR2.
const countSignals = `
import os, signal
wanted = {signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGTERM, signal.SIGUSR1, signal.SIGUSR2}
signal.pthread_sigmask(signal.SIG_BLOCK, wanted)
os.write(1, b"ready\n")
while True:
    name = signal.Signals(signal.sigwait(wanted)).name
    open("signals", "a").write(name + " ")
    os.write(1, f"got {name}\n".encode())
    if name == "SIGUSR2": break
`

const binaryNote = "binary output is passed on and not logged"

var plain = []string{"--no-parse"}

var samples = []sample{
	{name: "true", args: []string{"true"}},
	{name: "sort", args: []string{"sort"}, readsStdin: true},
	{name: "sort into a file", args: []string{"sort", "-u", "-o", "sorted", "words"}},
	{name: "grep without a match", args: []string{"grep", "plum", "words"}, status: "exit status 1"},
	{name: "awk", args: []string{"awk", `{n[$1]++} END {print n["apple"]; print "counted" >"/dev/stderr"}`}, readsStdin: true},
	{name: "seq", args: []string{"seq", "30000"}},
	{name: "no newline", args: []string{"printf", `a,b\r\nlast`}},
	{name: "gzip", args: []string{"gzip", "-cnf"}, readsStdin: true, log: binaryNote},
	{name: "tar", args: sh(`seq 20000 >n; touch -t 200001010000 n; tar cf - n | cat`), log: binaryNote},
	{name: "garbage between lines", args: sh(`echo before; head -c 300 /dev/zero; echo; echo a line of text after it`), log: "before\n" + binaryNote + "\na line of text after it"},
	{name: "data that is left out", args: sh(`cat words; echo done >&2`), flags: []string{"--no-log-stdout"}, log: "done"},
	{name: "make", args: []string{"make", "-s", "-j2"}, status: "exit status 2", flags: plain,
		files: map[string]string{"Makefile": "b: a\n\techo second; false\na:\n\techo first | tee a\n"}},
	{name: "git", needs: "git", flags: plain, args: sh(`export GIT_AUTHOR_DATE='2001-01-01 00:00Z' GIT_COMMITTER_DATE='2001-01-01 00:00Z'
		git init -q -b main --template= . && git add words && git -c user.name=t -c user.email=t@example.com commit -m words && git --no-pager log --stat`)},
	{name: "sqlite3", args: []string{"sqlite3", "db", "create table t(w)", ".import words t", "select w, count(*) from t group by w"}},
	{name: "xargs", args: []string{"xargs", "-n1", "echo", "item"}, readsStdin: true},
	{name: "inherited state", args: sh(`umask; ulimit -n; pwd; exec 3>three; echo x >&3; echo "$0 $#"`)},
	{name: "killed", args: sh(`echo last; kill -KILL $$`), status: "signal: killed"},
	{name: "segmentation fault", args: sh(`ulimit -c 0; kill -SEGV $$`), status: "signal: segmentation fault"},
	{name: "csv", args: py(`import csv, sys; csv.writer(sys.stdout).writerows(enumerate(sys.stdin.read().split()))`), readsStdin: true},
	{name: "traceback", args: py(`print("a"); raise KeyError("k")`), status: "exit status 1", flags: plain},
	{name: "logging", args: py(`import logging; logging.warning("one"); logging.error("two\nlines")`), flags: plain},
	{name: "Python between shell lines", args: sh(`for i in 1 2; do echo head $i; "$PYTHON" -c 'print("body")'; echo foot $i; done`), needs: "sys"},
	{name: "pool", costly: true, args: py(`
import multiprocessing as m
with m.Pool(2) as p: print(p.map(abs, range(-3, 0)))`)},
	{name: "tqdm", needs: "tqdm", costly: true, log: "3/3", args: py(`
import tqdm
for _ in tqdm.tqdm(range(3), mininterval=0, miniters=1, bar_format="{n}/{total}"): pass`)},
	{name: "pytest", needs: "pytest", costly: true, flags: plain, status: "exit status 1",
		args:  []string{"python", "-m", "pytest", "-qq", "--tb=short", "-p", "no:cacheprovider"},
		files: map[string]string{"test_it.py": "def test_good(capfd):\n    print('x'); assert capfd.readouterr().out == 'x\\n'\ndef test_bad():\n    assert 1 == 2\n"}},
	{name: "gunicorn", needs: "gunicorn", costly: true,
		args:  []string{"python", "-m", "gunicorn", "--bind", "unix:socket", "--log-level", "error", "app:app"},
		files: map[string]string{"app.py": "app = print\n", "gunicorn.conf.py": "def post_worker_init(w): print('up', flush=True)\ndef on_exit(s): open('ended', 'w')\n"},
		steps: []step{{after: "up", signal: syscall.SIGHUP}, {after: "up", signal: syscall.SIGTERM}}},
	{name: "signals to the process", args: py(countSignals), steps: []step{
		{after: "ready", signal: syscall.SIGINT}, {after: "SIGINT", signal: syscall.SIGINT}, {after: "SIGINT", signal: syscall.SIGTERM},
		{after: "SIGTERM", signal: syscall.SIGHUP}, {after: "SIGHUP", signal: syscall.SIGUSR2}}},
	{name: "signals to the group", args: py(countSignals), steps: []step{
		{after: "ready", signal: syscall.SIGTERM, group: true}, {after: "SIGTERM", signal: syscall.SIGHUP, group: true},
		{after: "SIGHUP", signal: syscall.SIGINT, group: true}, {after: "SIGINT", signal: syscall.SIGUSR1}, {after: "SIGUSR1", signal: syscall.SIGUSR2}}},
	{name: "terminated", args: sh(`echo ready; exec sleep 600`), steps: []step{{after: "ready", signal: syscall.SIGTERM}}, status: "signal: terminated"},

	// These have keys, and run on a terminal only.
	{name: "Ctrl-C and Ctrl-\\", args: py(countSignals), log: "ready\ngot SIGINT\ngot SIGQUIT\ngot SIGUSR2", steps: []step{
		{after: "ready\r\n", keys: "\x03"}, {after: "SIGINT\r\n", keys: "\x1c"}, {after: "SIGQUIT\r\n", signal: syscall.SIGUSR2}}},
	{name: "interrupted", args: sh(`echo ready; exec sleep 600`), steps: []step{{after: "ready\r\n", keys: "\x03"}}, status: "signal: interrupt", log: "ready"},
	{name: "input", args: py(`print("hello", input("name? "))`), steps: []step{{after: "name? ", keys: "you\n"}}, log: "name? hello you"},
	{name: "getpass", args: py(`import getpass; print(len(getpass.getpass()))`), steps: []step{{after: "Password: ", keys: "secret\n"}}, log: "6"},
	{name: "/dev/tty", args: sh(`printf 'sure? ' >/dev/tty; read a </dev/tty; echo "$a"`), steps: []step{{after: "sure? ", keys: "yes\n"}}, log: "yes"},
	{name: "pdb", costly: true, args: py("x = 41\nbreakpoint()\nprint('end')"), flags: plain, log: "> <string>(3)<module>()\n(Pdb) 42\n(Pdb) end",
		steps: []step{{after: "(Pdb) ", keys: "p x + 1\n"}, {after: "(Pdb) ", keys: "c\n"}}},
	{name: "keys and size with --tty", args: sh(`stty size; read a; test -t 1 && echo "$a on a terminal"`), flags: []string{"--tty"},
		steps: []step{{after: "40 130\r\n", keys: "typed\n"}}, log: "40 130\ntyped\ntyped on a terminal"},
}

func (s sample) hasKeys() bool {
	return slices.ContainsFunc(s.steps, func(s step) bool { return s.keys != "" })
}

// By default each program has one stdioKind. With CI=true it has all. If the test is root's, those run as another user, and
// with TEST_FULL also as root.
func TestRunIsTransparent(t *testing.T) {
	t.Parallel()
	wirings, thorough := []stdioKind{pipes, files, terminal}, long.Thorough()
	users := map[string]*syscall.Credential{"self": nil}
	program := harness.Program(t, "logbraid")
	if thorough && os.Geteuid() == 0 {
		users["nobody"], program = &syscall.Credential{Uid: 65534, Gid: 65534}, publicCopy(t, program)
	}
	for i, s := range samples {
		for k, w := range wirings {
			if s.hasKeys() && w != terminal || !s.hasKeys() && !thorough && k != i%len(wirings) {
				continue
			}
			for name, user := range users {
				t.Run(s.name+"/"+string(w)+"/"+name, func(t *testing.T) {
					if s.costly {
						long.Costly(t)
					}
					if user == nil && len(users) > 1 {
						long.Full(t)
					}
					compare(sampleRunner{newJob(t), s, w, user}, program)
				})
			}
		}
	}
}

// publicCopy copies a program to where every user can run it.
func publicCopy(t *testing.T, program string) string {
	dir := t.TempDir()
	text, err := os.ReadFile(program)
	if err == nil {
		program = filepath.Join(dir, filepath.Base(program))
		syscall.ForkLock.RLock() // a child that had the file open would make it "text file busy"
		err = os.WriteFile(program, text, 0o755)
		syscall.ForkLock.RUnlock()
	}
	if err == nil {
		err = os.Chmod(filepath.Dir(dir), 0o755)
	}
	testutil.Must(t, err)
	return program
}

func compare(s sampleRunner, program string) {
	if s.status == "signal: segmentation fault" {
		needs.Linux(s, "a way for a Go program to die of SIGSEGV in silence")
	}
	s.args = slices.Clone(s.args)
	switch {
	case s.args[0] == "python" && s.needs == "":
		s.args[0] = s.python("sys")
	case s.args[0] == "python":
		s.args[0] = s.python(s.needs)
	case s.needs == "sys":
		s.env = append(s.env, "PYTHON="+s.python("sys"))
	case s.needs != "":
		s.tool(s.needs)
	}
	s.tool(s.args[0])
	wrapper := append([]string{program, "run", "--quiet", "--strict", "--dir", s.path("logs")}, s.flags...)
	if s.stdio == terminal && !s.hasKeys() && !slices.Contains(s.flags, "--no-log-stdout") {
		wrapper = append(wrapper, "--tty")
	}
	alone, wrapped := s.execute(), s.execute(append(wrapper, "--")...)
	if s.stdio == terminal && slices.Contains(s.flags, "--no-log-stdout") {
		alone.stdout, wrapped.stdout = sortedLines(alone.stdout), sortedLines(wrapped.stdout) // two ways to one terminal
	}
	if s.status == "" {
		s.status = "exit status 0"
	}
	if alone.status != s.status {
		s.Fatalf("alone: %.600q", alone)
	}
	if wrapped != alone {
		alone.stdout, wrapped.stdout = trimCommonPrefix(alone.stdout, wrapped.stdout)
		s.Fatalf("\nalone:   %.600q\nwrapped: %.600q", alone, wrapped)
	}
	var logged strings.Builder
	for _, r := range s.job.log() {
		if r.Logger != "logbraid" || r.Msg == binaryNote {
			logged.WriteString(r.Msg + "\n")
		}
	}
	want := s.sample.log
	if want == "" {
		want = alone.stdout + "\n" + alone.stderr
	}
	if sortedLines(logged.String()) != sortedLines(want) {
		s.Fatalf("\nlogged: %.600q\nwant:   %.600q", logged.String(), want)
	}
}

// trimCommonPrefix cuts off most of what two texts begin with.
func trimCommonPrefix(a, b string) (string, string) {
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}
	from := max(0, same-100)
	return a[from:], b[from:]
}
