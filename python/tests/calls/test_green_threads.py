"""Under gevent and eventlet the thread of handlers= is a greenlet, which survives a fork."""
import logging
import queue
import selectors
import socket
import textwrap

import pytest

from logbraid._listening import _forwarded, _listener

PATCH = {
    "gevent": "from gevent import monkey; monkey.patch_all()",
    "eventlet": "import eventlet; eventlet.monkey_patch()",
}

PRELUDE = """
import logging, logging.handlers, multiprocessing, os, queue, select, socket, sys, logbraid

handled = queue.Queue()
setup = logbraid.setup_logging(handlers=[logging.StreamHandler(sys.stdout), logging.handlers.QueueHandler(handled)])

def run_event_loop():
    ours, theirs = socket.socketpair()
    theirs.send(b".")
    for _ in range(3):
        select.select([], [], [], 0.001)
        select.select([ours], [], [])

def start(target, *args):
    child = multiprocessing.get_context("fork").Process(target=target, args=args)
    child.start()
    return child

def join(child):
    child.join()
    assert child.exitcode == 0, child.exitcode
"""


@pytest.fixture(params=PATCH)
def green_script(request, script):
    """Runs source text in a patched program with handlers=, and returns the lines of its handler."""
    def run(source):
        pytest.importorskip(request.param)
        done = script(PATCH[request.param] + PRELUDE + textwrap.dedent(source))
        assert done.stderr == ""
        return done.stdout.splitlines()

    return run


def test_children_and_grandchildren_run_their_event_loops(green_script):
    lines = green_script("""
        def work(name):
            if len(name) == 1:
                join(start(work, name + "'s child"))
            select.select([], [], [], 0.001)  # before new files take the numbers of closed ones
            for n in range(2):
                logging.info("%s %d", name, n)
                run_event_loop()

        first = start(work, "a")
        handled.get()  # the next children inherit a connection too
        for child in first, start(work, "b"), start(work, "c"):
            join(child)
    """)
    assert sorted(lines) == [f"{name}{kin} {n}" for name in "abc" for kin in ("", "'s child") for n in range(2)]


def test_child_does_not_keep_the_socket_of_a_dead_parent_open(green_script):
    lines = green_script("""
        parent = os.getpid()
        if os.fork():
            os._exit(0)
        while os.getppid() == parent:
            os.sched_yield()
        for _ in range(20):
            logging.info("x" * 100_000)  # more than a socket holds
        run_event_loop()
        print("done")
    """)
    assert lines == ["done"]


def test_connection_without_data_neither_blocks_nor_ends(monkeypatch):
    """The processes of eventlet share an epoll instance, and so get each other's events."""
    class Spurious(selectors.PollSelector):
        def select(self):
            connections = list(self.get_map().values())[2:]
            return super().select() + [(key, selectors.EVENT_READ) for key in connections]

    handled = queue.Queue()
    monkeypatch.setattr(selectors, "PollSelector", Spurious)
    server = _listener._Server(handled.put)
    clients = [socket.socket(socket.AF_UNIX) for _ in range(2)]
    for client in clients:
        client.connect(server.address)
    for client in reversed(clients):
        client.sendall(_forwarded.encode(logging.makeLogRecord({"msg": "sent"})))
        assert handled.get(timeout=60).msg == "sent"
    server.close()
