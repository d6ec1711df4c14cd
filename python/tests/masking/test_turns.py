"""Probes of a formatter take turns with its handler's calls, so that the program's own file stays intact."""
from __future__ import annotations

import csv
import io
import logging
import logging.handlers
import os
import queue
import signal
import sys
import threading
from pathlib import Path
from typing import Any, Callable

import pytest

import logbraid
from logbraid._probing import _turns

DEADLINE = 60  # seconds; only a deadlock reaches it


class Rows(logging.Formatter):
    """Reuses one buffer, and calls a hook while the buffer is in use."""

    def __init__(self, hook: Callable[[logging.LogRecord], object] = id) -> None:
        super().__init__()
        self.text = io.StringIO()
        self.rows = csv.writer(self.text, lineterminator="")
        self.hook = hook

    def format(self, record: logging.LogRecord) -> str:
        self.text.seek(0)
        self.text.truncate()
        self.rows.writerow([record.levelname, record.getMessage()])
        self.hook(record)
        return self.text.getvalue()


def set_up(formatter: logging.Formatter, max_waits: float = float("inf")) -> Any:
    """Return a listener that has not started. By default no thread gives up waiting, so a deadlock ends the test."""
    setattr(_turns, "_MAX_WAITS", max_waits)
    signal.alarm(DEADLINE)
    file = logging.FileHandler("rows.csv")
    file.setFormatter(formatter)
    listener = logging.handlers.QueueListener(queue.Queue(), file)
    logging.root.addHandler(logging.handlers.QueueHandler(listener.queue))
    logbraid.setup_logging("INFO", keep_handlers=True)
    return listener


def rows() -> list[str]:
    return Path("rows.csv").read_text().splitlines()


def start(function: Callable[..., object], *args: object) -> threading.Thread:
    thread = threading.Thread(target=function, args=args)
    thread.start()
    return thread


def in_main_thread() -> bool:
    return threading.current_thread() is threading.main_thread()


@pytest.mark.parametrize("behind_queue", [True, False])
def test_file_is_intact(logged: list[Any], behind_queue: bool) -> None:
    listener = set_up(Rows(lambda _: os.sched_yield()))
    if not behind_queue:
        logging.root.handlers[0] = listener.handlers[0]
    listener.start()
    sys.setswitchinterval(1e-5)
    messages = [[f"order {worker} {number}" for number in range(300)] for worker in range(3)]
    for thread in [start(list, map(logging.info, part)) for part in messages]:
        thread.join()
    listener.stop()
    want = sorted(message for part in messages for message in part)
    assert sorted(rows()) == ["INFO," + message for message in want]
    assert sorted(record["msg"] for record in logged) == want


def test_logging_call_does_not_wait_for_the_output(logged: list[Any]) -> None:
    writes, may_go_on = threading.Event(), threading.Event()
    listener = set_up(Rows())
    flush = listener.handlers[0].flush
    setattr(listener.handlers[0], "flush", lambda: (writes.set(), may_go_on.wait(), flush()))
    listener.start()
    logging.info("first")
    writes.wait()
    logging.info("second")
    may_go_on.set()
    listener.stop()
    assert rows() == ["INFO,first", "INFO,second"]


def test_formatter_logs_to_a_handler_that_is_logging_too(logged: list[Any]) -> None:
    """The listener's formatter waits for the lock of a handler, whose holder probes that formatter."""
    formats = threading.Event()
    side = logging.Handler()
    setattr(side, "emit", id)
    logging.getLogger("side").addHandler(side)

    class Logs(Rows):
        def format(self, record: logging.LogRecord) -> str:
            if record.msg == "first" and not in_main_thread():
                formats.set()
                logging.getLogger("side").info("third")
            return super().format(record)

    listener = set_up(Logs())
    logging.info("first")
    side.acquire()
    listener.start()
    formats.wait()
    logging.info("second")
    side.release()
    listener.queue.join()
    listener.stop()
    assert rows() == ["INFO,first", "INFO,second", "INFO,third"]
    assert [record["msg"] for record in logged] == ["first", "second", "third"]


def test_signal_handler_stops_the_listener_during_a_probe(logged: list[Any]) -> None:
    def interrupt(record: logging.LogRecord) -> None:
        if record.msg == "second" and in_main_thread():
            os.kill(os.getpid(), signal.SIGUSR1)

    def drain(*_: object) -> None:
        signal.signal(signal.SIGUSR1, signal.SIG_IGN)
        logging.info("stopping")
        listener.start()
        listener.stop()

    listener = set_up(Rows(interrupt), max_waits=1)
    signal.signal(signal.SIGUSR1, drain)
    logging.info("first")
    logging.info("second")
    assert rows() == ["INFO,first", "INFO,second", "INFO,stopping"]
    assert [record["msg"] for record in logged] == ["first", "stopping", "second"]


def test_fork_while_the_listener_formats(logged: list[Any]) -> None:
    formats, may_go_on = threading.Event(), threading.Event()
    listener = set_up(Rows(lambda _: in_main_thread() or (formats.set(), may_go_on.wait())))
    logging.info("parent")
    listener.start()
    formats.wait()
    child = os.fork()
    if not child:
        signal.alarm(DEADLINE)
        logging.info("child")
        os._exit(logged[-1]["msg"] != "child")
    may_go_on.set()
    listener.stop()
    assert os.waitpid(child, 0)[1] == 0
    assert rows() == ["INFO,parent"]


def test_interrupt_at_the_end_of_a_turn_does_not_block_the_listener(logged: list[Any]) -> None:
    def interrupt(frame: Any, event: str, _: object) -> None:
        if event == "call" and frame.f_code is _turns.switch.__code__ and _turns.held:
            raise KeyboardInterrupt

    listener = set_up(Rows())
    sys.setprofile(interrupt)  # the exception also removes it
    with pytest.raises(KeyboardInterrupt):
        logging.info("first")
    logging.info("second")
    listener.start()
    listener.stop()
    assert rows() == ["INFO,first", "INFO,second"]


@pytest.mark.parametrize("behind_queue", [True, False])
def test_formatter_has_its_turn_again_after_it_has_logged(logged: list[Any], behind_queue: bool) -> None:
    has_turn = []

    def log(record: logging.LogRecord) -> None:
        if record.msg == "outer":
            logging.info("inner")
            has_turn.append(threading.get_ident() in _turns.held)

    listener = set_up(Rows(log))
    if not behind_queue:
        logging.root.handlers[0] = listener.handlers[0]
    logging.info("outer")
    assert set(has_turn) == {True}


class Colour(logging.Formatter):
    COLOURS = {logging.INFO: "\x1b[32m"}

    def __init__(self) -> None:
        super().__init__()
        self.formatters = {logging.INFO: logging.Formatter("%(levelname)s %(message)s")}

    def format(self, record: logging.LogRecord) -> str:
        return self.COLOURS[record.levelno] + self.formatters[record.levelno].format(record)


def test_logging_call_does_not_wait_for_the_repr_of_another(logged: list[Any]) -> None:
    lock, shows = threading.Lock(), threading.Event()

    class Book:
        def __repr__(self) -> str:
            shows.set()
            with lock:
                return "Book()"

    console = set_up(Colour()).handlers[0]
    console.setLevel("WARNING")  # so only probes call the formatter
    logging.root.handlers[0] = console
    with lock:
        reporter = start(logging.info, "state: %r", Book())
        shows.wait()
        logging.info("order filled")
    reporter.join()
    assert [record["msg"] for record in logged] == ["order filled", "state: Book()"]


SHARED_TEXT = io.StringIO()


class InGlobal(logging.Formatter):
    def format(self, record: logging.LogRecord) -> str:
        return str(SHARED_TEXT.write(record.msg))


class InClass(logging.Formatter):
    row = {"service": "shop"}

    def format(self, record: logging.LogRecord) -> str:
        self.row["msg"] = record.msg
        return str(self.row)


class InList(Colour):
    parts: list[str] = []

    def formatMessage(self, record: logging.LogRecord) -> str:
        self.parts.append(record.msg)
        return self.parts.pop()


@pytest.mark.parametrize("kind", [Rows, InGlobal, InClass, InList])
def test_formatter_with_a_buffer_takes_turns(kind: type) -> None:
    assert _turns.needed_by(kind()) is kind


def test_formatter_takes_turns_once_it_has_made_a_buffer() -> None:
    formatter = Colour()
    assert _turns.needed_by(formatter) is None
    setattr(formatter, "text", io.StringIO())
    assert _turns.needed_by(formatter) is Colour
