"""Each test plays the part of the macOS kernel."""
import logging
import socket
import threading

from logbraid._listening import _forwarded, _listener


def test_handlers_get_what_the_socket_holds_at_the_end(monkeypatch):
    shutdown = socket.socket.shutdown

    def discarding(self, how):
        shutdown(self, how)
        while self.recv(1 << 20):
            pass

    monkeypatch.setattr(socket.socket, "shutdown", discarding)
    messages, busy, resume = [], threading.Event(), threading.Event()

    def receive(record):
        messages.append(record.msg)
        busy.set()
        resume.wait()

    server = _listener._Server(receive)
    child = socket.socket(socket.AF_UNIX)
    child.connect(server.address)
    child.sendall(_forwarded.encode(logging.makeLogRecord({"msg": "first"})))
    busy.wait()
    child.sendall(_forwarded.encode(logging.makeLogRecord({"msg": "last"})))

    join = server._thread.join
    server._thread.join = lambda: (resume.set(), join())  # the handler goes on once the end has been asked for
    server.close()
    assert messages == ["first", "last"]


def test_dead_relay_raises_no_sigpipe(script):
    """SIGPIPE goes to the process, so blocking it in the thread that writes does not protect a program with threads."""
    done = script("""
        import fcntl, signal, sys
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
        platform, sys.platform = sys.platform, "darwin"
        from logbraid._transport import _pipe

        quiet = {}
        def control(fd, command, value):
            assert command == 73, command
            quiet[fd] = value
        def write(fd, data):
            if not quiet.get(fd):
                sys.exit("SIGPIPE")
            raise BrokenPipeError
        fcntl.fcntl, sys.modules["posix"].write = control, write

        try:
            _pipe._write(b"record", 0)
        except BrokenPipeError:
            print("alive", *quiet.values())
        sys.platform = platform
    """)
    assert done.stdout == "alive 0\n"
