"""The processes of a program take turns on a console that is a pipe. tests/programs covers dir= and the wrappers."""
from __future__ import annotations

import contextlib
import fcntl
import os
import re
import signal
import socket
import subprocess
import sys
import textwrap
from pathlib import Path
from typing import Any, Iterator

import pytest

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux can lock a pipe")

F_SETPIPE_SZ = 1031
PRELUDE = """
import logging, multiprocessing, os, signal, sys, threading, logbraid
from logbraid._transport import _console_turn

def log(letter, size=20000):
    logging.getLogger("job").warning("<%s>", letter * size)

def work(letter):
    for _ in range(10):
        log(letter)
        log(letter, 10)

def start(target, *args, method="fork"):
    child = multiprocessing.get_context(method).Process(target=target, args=args)
    child.start()
    return child

def join(*children):
    for child in children:
        child.join()
        assert child.exitcode == 0
"""


class Program:
    """A script whose stderr holds one page, so that a long line stays in mid-write until the test reads it."""

    def __init__(self, process: subprocess.Popen[str], console: int) -> None:
        self.process, self.console, self.text = process, console, b""

    def await_write(self) -> None:
        self.text += os.read(self.console, 1)

    def hear(self) -> str:
        assert self.process.stdout
        return self.process.stdout.readline().strip()

    def go_on(self) -> None:
        print(file=self.process.stdin, flush=True)

    def finish(self) -> dict[str, int]:
        """Read the console in small pieces, and count the whole records of each letter."""
        self.text += b"".join(iter(lambda: os.read(self.console, 1000), b""))
        assert self.process.wait() == 0, self.text[-2000:]
        letters = [text[:1].decode() for text in re.findall(rb"<(\w+)>\n", self.text)
                   if len(set(text)) == 1 and len(text) in (10, 20000)]
        return {letter: letters.count(letter) for letter in letters}


@contextlib.contextmanager
def running(main: str, first: str = "", is_socket: bool = False) -> Iterator[Program]:
    body = textwrap.indent(textwrap.dedent(main), "    ")
    Path("main.py").write_text(f"{first}\n{PRELUDE}\nif __name__ == '__main__':\n{body}")
    if is_socket:
        pair = socket.socketpair()
        pair[1].setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4096)
        ours, theirs = (each.detach() for each in pair)
    else:
        ours, theirs = os.pipe()
        fcntl.fcntl(theirs, F_SETPIPE_SZ, 4096)
    process = subprocess.Popen([sys.executable, "main.py"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                               stderr=theirs, text=True, start_new_session=True)
    os.close(theirs)
    signal.signal(signal.SIGALRM, lambda *_: pytest.fail("the program hangs"))
    signal.alarm(120)
    try:
        yield Program(process, ours)
    finally:
        signal.alarm(0)
        if process.returncode is None:
            os.killpg(process.pid, signal.SIGKILL)


ALL = {"a": 20, "b": 20, "c": 20}


@pytest.mark.parametrize("method", ["fork", "spawn", "forkserver"])
@pytest.mark.parametrize("before", ["", "logging.basicConfig(level='INFO')"], ids=["our console", "parent's console"])
def test_pool_and_its_parent_print_whole_lines(method: str, before: str) -> None:
    with running(f"""
        {before}
        with logbraid.setup_logging() as config:
            with multiprocessing.get_context("{method}").Pool(2, logbraid.configure_worker, [config.queue]) as pool:
                done = pool.map_async(work, "ab", 1)
                work("c")
                done.get()
    """) as program:
        assert program.finish() == ALL
        assert len(program.text.splitlines()) == 60


def test_socket_keeps_whole_lines() -> None:
    with running("logbraid.setup_logging(); join(*[start(work, each) for each in 'abc'])", is_socket=True) as program:
        assert program.finish() == ALL


def test_workers_that_import_the_module_after_a_fork_take_turns() -> None:
    with running("logbraid.setup_logging(); work(letter)", first="""
import os
letter = "a" if os.fork() else "b" if os.fork() else "c"
if letter == "a":
    os._exit(0)
""") as program:
        assert program.finish() == {"b": 20, "c": 20}


@pytest.mark.parametrize("library, patch", [
    ("threading", ""),
    ("gevent", "from gevent import monkey; monkey.patch_all()"),
    ("eventlet", "import eventlet; eventlet.monkey_patch()"),
])
def test_threads_of_several_processes_print_whole_lines(library: str, patch: str) -> None:
    pytest.importorskip(library)
    with running("""
        def in_threads(letters):
            threads = [threading.Thread(target=work, args=[each]) for each in letters]
            for each in threads:
                each.start()
            for each in threads:
                each.join()

        logbraid.setup_logging()
        join(start(in_threads, "ab"), start(in_threads, "cd"))
    """, first=patch) as program:
        assert program.finish() == {**ALL, "d": 20}


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGSTOP])
def test_holder_that_is_killed_or_stopped_is_passed_and_the_others_still_take_turns(number: int) -> None:
    with running("""
        from logbraid._transport import _relay
        _relay.poll = lambda *_, **__: 0  # so that only its state shows that the holder is stuck
        logbraid.setup_logging()
        holder = start(log, "h")
        print(holder.pid, flush=True)
        input()
        join(*[start(work, each) for each in "abc"])
        holder.kill()
    """) as program:
        holder = int(program.hear())
        program.await_write()
        os.kill(holder, number)
        program.go_on()
        assert program.finish() == ALL


def test_stopped_holder_takes_turns_again_once_it_continues() -> None:
    with running("""
        logbraid.setup_logging()
        resumed = multiprocessing.Event()
        holder = start(lambda: (log("h"), resumed.set(), work("a")))
        print(holder.pid, flush=True)
        input()
        log("p")
        os.kill(holder.pid, signal.SIGCONT)
        resumed.wait()
        other = start(work, "b")
        work("c")
        join(holder, other)
    """) as program:
        holder = int(program.hear())
        program.await_write()
        os.kill(holder, signal.SIGSTOP)
        program.go_on()
        counts = program.finish()
        assert {letter: counts.get(letter) for letter in "pabc"} == {"p": 1, **ALL}


def test_short_line_waits_for_a_running_holder_however_slow_the_reader_is() -> None:
    with running("""
        def sleep(seconds):
            '''Virtual time, until the reader has been idle for much longer than a stuck holder gets.'''
            if next(attempts) > 10 * _console_turn._PATIENCE:
                _console_turn._time.sleep = real_sleep
                print("waited", flush=True)

        logbraid.setup_logging()
        holder = start(log, "h")
        input()
        attempts, real_sleep = iter(range(10**9)), _console_turn._time.sleep
        _console_turn._time.sleep = sleep
        log("s", 10)
        join(holder)
    """) as program:
        program.await_write()
        program.go_on()
        assert program.hear() == "waited"
        assert program.finish() == {"h": 1, "s": 1}


def test_process_that_never_pauses_lets_another_print() -> None:
    with running("""
        def flood():
            while not done.is_set():
                log("f")

        logbraid.setup_logging()
        done = multiprocessing.Event()
        child = start(flood)
        input()
        work("a")
        done.set()
        join(child)
    """) as program:
        program.await_write()
        program.go_on()
        assert program.finish()["a"] == 20


def interrupt_in_mid_write(program: Program) -> None:
    program.await_write()
    program.process.send_signal(signal.SIGUSR1)
    assert program.hear() == "handled"


def test_signal_handler_logs_in_the_middle_of_a_line() -> None:
    with running("""
        logbraid.setup_logging()
        join(start(int))
        signal.signal(signal.SIGUSR1, lambda *_: (log("s", 10), print("handled", flush=True)))
        log("h")
    """) as program:
        interrupt_in_mid_write(program)
        assert program.finish() == {"h": 1, "s": 1}


def test_signal_handler_that_waits_for_a_child_does_not_block_it() -> None:
    with running("""
        _console_turn._PATIENCE = 50
        logbraid.setup_logging()
        stop = multiprocessing.Event()
        child = start(lambda: (stop.wait(), work("a")))
        signal.signal(signal.SIGUSR1, lambda *_: (print("handled", flush=True), stop.set(), join(child)))
        log("h")
    """) as program:
        interrupt_in_mid_write(program)
        assert program.finish()["a"] == 20


def test_exception_of_a_signal_handler_ends_the_turn() -> None:
    with running("""
        def expire(*_):
            print("handled", flush=True)
            raise TimeoutError

        _console_turn._PATIENCE = 10**9
        logbraid.setup_logging()
        join(start(int))
        signal.signal(signal.SIGUSR1, expire)
        try:
            log("h")
        except TimeoutError:
            join(start(work, "a"))
    """) as program:
        interrupt_in_mid_write(program)
        assert program.finish()["a"] == 20


def test_program_may_lock_its_console_itself() -> None:
    with running("""
        import fcntl
        _console_turn._PATIENCE = 10**9
        logbraid.setup_logging()
        fcntl.lockf(2, fcntl.LOCK_EX)
        join(start(work, "a"))
    """) as program:
        assert program.finish() == {"a": 20}


def test_lines_are_printed_where_a_pipe_cannot_be_locked() -> None:
    with running("""
        import errno, fcntl

        def refuse(*_):
            raise OSError(errno.ENOLCK, "no locks")

        fcntl.lockf = fcntl.fcntl = refuse
        logbraid.setup_logging()
        join(start(work, "a"))
    """) as program:
        assert program.finish() == {"a": 20}


def test_program_without_children_takes_no_turns(script: Any) -> None:
    done = script("""
        import fcntl, logbraid
        fcntl.lockf = print
        logbraid.setup_logging()
        logbraid.info("row")
    """)
    assert (done.stdout, done.stderr.split()[-1]) == ("", "row")


def test_thread_that_waits_for_one_pipe_does_not_delay_another() -> None:
    with running("""
        _console_turn._PATIENCE = 10**9
        logbraid.setup_logging()
        join(start(int))
        other = logging.getLogger("other")
        other.propagate = False
        other.addHandler(logging.StreamHandler(sys.stdout))
        threading.Thread(target=log, args="h").start()
        sys.stdin.readline()  # input would flush stderr, and so wait for the thread
        other.warning("printed")
    """) as program:
        program.await_write()
        program.go_on()
        assert program.hear() == "printed"
        assert program.finish() == {"h": 1}


def test_stuck_thread_delays_only_one_line() -> None:
    with running("""
        def wait_for_thread():
            '''As a signal handler may, in the middle of the main thread's turn.'''
            thread = threading.Thread(target=log_twice)
            thread.start()
            thread.join()

        def log_twice():
            for patience in 5, 10**9:
                _console_turn._PATIENCE = patience
                log("a", 10)

        logbraid.setup_logging()
        join(start(int))
        _console_turn.call(sys.stderr, wait_for_thread)
    """) as program:
        assert program.finish() == {"a": 2}
