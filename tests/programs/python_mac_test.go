//go:build unix

package programs

import (
	"strings"
	"testing"
)

// The script gives shutdown the meaning that it has on macOS, where it discards what a socket has received.
func TestHandlersGetWhatTheSocketHoldsAtTheEnd(t *testing.T) {
	j := newScript(t)
	p := j.script(`
import socket, threading
from logbraid import _listener

shutdown = socket.socket.shutdown
def discarding(self, how):
    shutdown(self, how)
    while self.recv(1 << 20):
        pass
socket.socket.shutdown = discarding

busy, resume = threading.Event(), threading.Event()
def receive(record):
    print(record.msg)
    busy.set()
    resume.wait()

server = _listener._Server(receive)
child = socket.socket(socket.AF_UNIX)
child.connect(server.address)
child.sendall(b'{"msg": "first"}\n')
busy.wait()
child.sendall(b'{"msg": "last"}\n')

join = server._thread.join
server._thread.join = lambda: (resume.set(), join())  # the handler goes on once the end has been asked for
server.close()
`)
	j.equal("records", strings.Join(strings.Fields(p.Stdout()), " "), "first last")
}

// macOS sends SIGPIPE to the process, so blocking it in the thread that writes does not protect a program with threads.
// The script plays that kernel.
func TestDeadRelayRaisesNoSIGPIPEOnMacOS(t *testing.T) {
	j := newScript(t)
	p := j.script(`
import fcntl, os, sys
platform, sys.platform = sys.platform, "darwin"
from logbraid import _pipe

quiet = {}
def control(fd, command, value):
    assert command == 73, command
    quiet[fd] = value
def write(fd, data):
    if not quiet.get(fd):
        sys.exit("SIGPIPE")
    raise BrokenPipeError
fcntl.fcntl, os.write = control, write

try:
    _pipe._send_without_sigpipe(b"record", 0)
except BrokenPipeError:
    print("alive", *quiet.values())
sys.platform = platform
`)
	j.equal("stdout", strings.TrimSpace(p.Stdout()), "alive 0")
}
