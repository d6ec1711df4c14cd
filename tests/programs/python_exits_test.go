//go:build unix

package programs

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestExceptionIsLoggedOnceWhereverStderrLeads(t *testing.T) {
	t.Parallel()
	j := newScript(t)
	j.write("main.py", `
import io, logbraid, multiprocessing, os, sys, threading
logbraid.setup_logging()
redirect, where = sys.argv[1:]
if redirect == "file": sys.stderr = open("file." + where, "w", buffering=1)
if redirect == "dup2": os.dup2(os.open("dup2." + where, os.O_WRONLY | os.O_CREAT), 2)
if redirect == "none": sys.stderr = None
if redirect == "tee": sys.stderr = type("Tee", (), {"write": sys.stderr.write, "flush": sys.stderr.flush})()
def fail(): raise ValueError("from %s %s." % (redirect, where))
def in_task():
    with logbraid.context(trial=17): fail()
if where == "main": fail()
if where == "task": in_task()
if where == "thread" and hasattr(threading, "excepthook"): threading.Thread(target=fail).start()
elif where in ("thread", "child"): multiprocessing.get_context("fork").Process(target=in_task).start()
`)
	suffixes := map[string]string{
		"plain task": "", "plain thread": "", "merged task": "2>&1", "tee task": "",
		"shell task": ">shell.task 2>&1", "piped task": "2>&1 | cat >piped.task",
		"file main": "", "file task": "", "file thread": "", "file child": "", "dup2 main": "", "none main": "",
	}
	script := ""
	for arguments, suffix := range suffixes {
		script += fmt.Sprintf(`"$0" main.py %s %s; `, arguments, suffix)
	}
	j.program(j.logbraid("run", "--", "sh", "-c", script+"true", j.python("sys"))...).WaitOK()
	log := j.log()
	for arguments := range suffixes {
		text := "ValueError: from " + arguments + "."
		found := slices.DeleteFunc(slices.Clone(log), func(r record) bool { return !r.has(text) })
		if len(found) != 1 || strings.HasSuffix(arguments, "task") && !found[0].has(`"trial":17`) {
			t.Errorf("%s: got %v, want one record of the exception, with its task if it has one", arguments, found)
		}
		if file := strings.ReplaceAll(arguments, " ", "."); j.exists(file) {
			j.equal("prints in "+file, strings.Count(j.read(file), text), 1)
		}
	}
}

// The wrapper closes the program's stderr once the reader of its own output has gone.
func TestExceptionIsLoggedAfterTheOutputsReaderHasExited(t *testing.T) {
	t.Parallel()
	j := newScript(t)
	j.write("main.py", `
import logbraid, os
logbraid.setup_logging()
try:
    while True: os.write(2, b"working\n")
except BrokenPipeError:
    pass
raise ValueError("bad " + "row")
`)
	run := j.logbraid("run", "--", j.python("sys"), "main.py")
	j.program(append([]string{"sh", "-c", `"$@" 2>&1 | head -1`, "sh"}, run...)...).WaitOK()
	found := slices.DeleteFunc(j.log(), func(r record) bool { return !r.has("ValueError: bad row") })
	j.equal("records of the exception", len(found), 1)
}
