//go:build integration && unix

package programs

import (
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// activator is systemd's side of sd_listen_fds(3): two sockets, each with a connection that waits.
const activator = `import os, socket, sys
sockets = [socket.socket() for _ in range(2)]
for fd, s in enumerate(sockets, 3):
    s.bind(("127.0.0.1", 0))
    s.listen()
    with socket.create_connection(s.getsockname()) as client:
        client.send(b"fd%d" % fd)
    os.dup2(s.fileno(), fd)
    os.set_inheritable(fd, True)
pid = str(os.getpid())
os.execve(sys.argv[1], sys.argv[1:], {"LISTEN_PID": pid, "WATCHDOG_PID": pid, "LISTEN_FDS": "2", "odd.name": "kept", **os.environ})
`

const activatedScript = `import os, socket
seen = [os.environ[name] == str(os.getpid()) for name in ("LISTEN_PID", "WATCHDOG_PID")]
seen += [socket.socket(fileno=3 + i).accept()[0].recv(9).decode() for i in range(int(os.environ["LISTEN_FDS"]))]
with open("seen", "w") as f:
    print(*seen, os.environ["odd.name"], end="", file=f)
`

func (j *job) activate(args ...string) *harness.Process {
	return j.program(append([]string{j.python("socket"), "-c", activator}, args...)...)
}

func TestSocketActivation(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	logbraid := harness.Program(t, "logbraid")
	for name, wrapper := range map[string][]string{
		"run":               {logbraid, "run"},
		"run on a tty":      {logbraid, "run", "--tty"},
		"run nested":        {logbraid, "run", "--", logbraid, "run"},
		"run without a log": {logbraid, "run", "--best-effort", "--dir", "/dev/null/logs"},
		"embedded":          {harness.Program(t, "embedded"), "-n", "1"},
		"run elsewhere":     {logbraid, "run"},
		"exec elsewhere":    {harness.Program(t, "collector"), "exec"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t)
			if strings.HasSuffix(name, "elsewhere") {
				j.startRemoteMaster()
			}
			j.activate(slices.Concat(wrapper, []string{"--", j.python("socket"), "-c", activatedScript})...).WaitOK()
			j.equal("the command saw", j.read("seen"), "True True fd3 fd4 kept")
		})
	}
}

func TestSocketActivatedCommandStartsNormally(t *testing.T) {
	j := newJob(t)
	logbraid := harness.Program(t, "logbraid")
	j.executable("plain", `echo $((LISTEN_PID - $$)) $WATCHDOG_PID >seen\n`)
	j.activate("/usr/bin/env", "WATCHDOG_PID=1", logbraid, "run", "--", "./plain").WaitOK()
	j.equal("another process's watchdog", strings.TrimSpace(j.read("seen")), "0 1")

	j.executable("orphan", `#!/no/such/interpreter\n`)
	j.equal("exit code", j.activate(logbraid, "run", "--", "./orphan").Wait(), 126)
	j.equal("the failed start is logged", slices.ContainsFunc(j.log(), func(r record) bool {
		return r.Msg == "worker failed to start" && strings.Contains(r.Error, "./orphan: no such file")
	}), true)
}
