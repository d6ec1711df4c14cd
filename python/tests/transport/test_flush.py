"""Handler.flush tells the relay to stop gathering, and waits only if records may be overdue."""
from __future__ import annotations

import logging
import multiprocessing
import os
import resource
import signal
import socket
import threading
import time
import weakref

import pytest

from logbraid._dispatch._handler import handler
from logbraid._endings import _child_deaths
from logbraid._tasks import _state
from logbraid._transport import _pipe, _relay

FLUSH_FRAME = b"\x00\xffbraid\x01\x2b\x00\x00"


def connect() -> tuple[int, int]:
    """Give the module a pipe, and return the relay's end and the module's."""
    relay_end, module_end = os.pipe()
    _pipe._pipe.adopt(module_end)
    return relay_end, _pipe._pipe.fd


def test_flush_and_shutdown_each_send_one_frame() -> None:
    relay_end, _ = connect()
    handler.flush()
    logging.shutdown([weakref.ref(handler)])
    assert os.read(relay_end, 100) == 2 * FLUSH_FRAME


def test_flush_works_with_a_descriptor_above_1023() -> None:
    hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if 0 <= hard_limit < 2048:
        pytest.skip("the limit of open files is too low")
    resource.setrlimit(resource.RLIMIT_NOFILE, (2048, hard_limit))
    relay_end, module_end = os.pipe()
    _pipe._pipe.own(os.dup2(module_end, 1500))
    handler.flush()
    os.set_blocking(relay_end, False)
    assert os.read(relay_end, 100) == FLUSH_FRAME


@pytest.mark.parametrize("age, want", [(0.001, []), (0.05, ["flush"])], ids=["fresh", "overdue"])
def test_flush_waits_once_for_a_record(age: float, want: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    requests: list[str] = []
    monkeypatch.setattr(_relay, "request", lambda what, timeout: requests.append(what))
    monkeypatch.setattr(_pipe._time, "monotonic", lambda: 1.0)
    monkeypatch.setattr(_pipe, "_flushed_at", 1.0)
    connect()
    _pipe.send(b"{}")
    monkeypatch.setattr(_pipe._time, "monotonic", lambda: 1.0 + age)
    handler.flush()
    handler.flush()
    assert requests == want


@pytest.mark.parametrize("interval, want", [(0.01, 1), (1.0, 5)], ids=["frequent", "rare"])
def test_rare_flush_waits_for_other_processes(interval: float, want: int, monkeypatch: pytest.MonkeyPatch) -> None:
    requests: list[str] = []
    monkeypatch.setattr(_relay, "request", lambda what, timeout: requests.append(what))
    connect()
    for step in range(5):
        monkeypatch.setattr(_pipe._time, "monotonic", lambda: 1.0 + step * interval)
        _pipe.send(b"{}")
        handler.flush()
    assert requests == want * ["flush"]


def test_flush_gives_up_on_a_stopped_relay(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_relay, "_TIMEOUT", 3600)
    monkeypatch.setattr(_pipe, "_unflushed_since", time.monotonic() - 1)
    _relay.use(".")
    relay_end, _ = connect()
    with socket.socket(socket.AF_UNIX) as relay:
        relay.bind("socket")
        relay.listen()
        signal.alarm(60)  # ends a test that hangs
        handler.flush()
        assert relay.accept()[0].recv(100).startswith(b"flush ")
    assert os.read(relay_end, 100) == FLUSH_FRAME


def test_flush_starts_no_relay(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_pipe, "_connect_locked", lambda: pytest.fail("flush has connected"))
    handler.flush()


def test_flush_does_not_wait_for_a_full_pipe_or_its_writer() -> None:
    _, module_end = connect()
    os.set_blocking(module_end, False)
    with pytest.raises(BlockingIOError):
        while True:
            os.write(module_end, b"x")
    os.set_blocking(module_end, True)
    threading.Thread(target=_pipe.send, args=(b"{}",), daemon=True).start()
    signal.alarm(60)  # ends a test that hangs
    handler.flush()


def test_flush_is_silent_if_the_relay_is_gone(capfd: pytest.CaptureFixture[str]) -> None:
    relay_end, _ = connect()
    os.close(relay_end)
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    handler.flush()
    assert not _pipe.failed and capfd.readouterr().err == ""


@pytest.mark.parametrize("is_terminated", [False, True], ids=["exits", "terminated"])
def test_join_waits_for_the_records_of_a_child(is_terminated: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    requests: list[str] = []
    monkeypatch.setattr(_relay, "request", lambda what, timeout: requests.append(what))
    monkeypatch.setattr(_state, "path", lambda pid: f"state-{pid}")
    connect()
    _child_deaths.install()
    child = multiprocessing.get_context("fork").Process(target=signal.pause if is_terminated else None)
    child.start()
    if is_terminated:
        assert child.is_alive() and requests == []
        child.terminate()
    child.join()
    child.join()
    assert requests == ["flush"]
