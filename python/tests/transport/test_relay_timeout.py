"""The wait for the relay's answer does not count a pause of the process, and still ends."""
from __future__ import annotations

import itertools
import signal
import socket
import sys
import threading

import pytest

from logbraid._transport import _relay


@pytest.fixture
def relay(monkeypatch: pytest.MonkeyPatch) -> socket.socket:
    monkeypatch.setattr(_relay, "_TIMEOUT", 0.1)
    listener = socket.socket(socket.AF_UNIX)
    listener.bind("socket")
    listener.listen()
    return listener


def interrupt_request(relay: socket.socket, connections: list[socket.socket]) -> None:
    connections.append(relay.accept()[0])
    connections[0].recv(256)
    signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGALRM)


def test_answer_after_an_expired_wait_is_read(relay: socket.socket) -> None:
    """To a process that continues, the wait in progress has expired, and the answer comes a moment later."""
    def answer_the_second_wait(frame: object, event: str, function: object) -> None:
        if event == "c_call" and getattr(function, "__name__", "") == "recvmsg" and next(waits) == 2:
            with relay.accept()[0] as connection:
                connection.recv(256)
                connection.sendall(b"stdout")

    waits = itertools.count(1)
    sys.setprofile(answer_the_second_wait)
    with relay:
        assert _relay.request("records", ".") == (["stdout"], [])


def test_relay_that_never_answers(relay: socket.socket) -> None:
    with relay, pytest.raises(socket.timeout):
        _relay.request("records", ".")


def test_timeout_of_a_signal_handler_reaches_the_program(relay: socket.socket, monkeypatch: pytest.MonkeyPatch) -> None:
    def expire(number: int, frame: object) -> None:
        raise socket.timeout("the program's")

    connections: list[socket.socket] = []
    monkeypatch.setattr(_relay, "_TIMEOUT", 120.0)
    signal.signal(signal.SIGALRM, expire)
    threading.Thread(target=interrupt_request, args=(relay, connections)).start()
    with relay, pytest.raises(socket.timeout, match="the program's"):
        _relay.request("records", ".")
