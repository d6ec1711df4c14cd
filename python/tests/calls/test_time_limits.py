"""A signal handler's exception belongs to the program, wherever in a logging call it surfaces."""
from __future__ import annotations

import itertools
import logging
import os
import signal
import sys
import warnings
from typing import Any, Callable

import pytest

import logbraid
from logbraid._transport import _console, _pipe, _relay


def expire(number: int, frame: object) -> None:
    raise TimeoutError


def test_limit_after_each_builtin_of_a_call() -> None:
    logbraid.setup_logging()
    _relay.directory = "relay"
    _pipe._pipe.adopt(os.open("pipe", os.O_CREAT | os.O_WRONLY))

    def profile(frame: Any, event: str, argument: object) -> None:
        """Like a signal handler, it gets the frame that it interrupts."""
        nonlocal left
        if event == "c_return" and frame.f_globals.get("__package__") == "logbraid":
            left -= 1
            if not left:
                raise TimeoutError

    for nth in itertools.count(1):
        left = nth
        sys.setprofile(profile)
        try:
            logging.info("step", extra={"shape": [[1, 2], {"a": 0.5}]})
        except TimeoutError:
            continue
        finally:
            sys.setprofile(None)
        break
    assert left > 0, f"limit {nth} vanished"
    with open("pipe", "rb") as pipe:
        written = pipe.read()
    assert written.count(b'"shape":[[1,2],{"a":0.5}]') == written.count(b'"step"') > 0


@pytest.mark.parametrize("place", ["argument", "field"])
def test_limit_inside_a_value(place: str) -> None:
    class Slow:
        def __str__(self) -> str:
            os.kill(os.getpid(), signal.SIGALRM)
            return str(len("slow"))

    logbraid.setup_logging()
    _relay.directory = "relay"
    _pipe._pipe.adopt(os.open(os.devnull, os.O_WRONLY))
    signal.signal(signal.SIGALRM, expire)
    values = {"argument": None, "field": None, place: Slow()}
    with pytest.raises(TimeoutError):
        logging.info("%s", values["argument"], extra={"field": [values["field"]]})


def call_with_console_output(library: str) -> Callable[[str], object]:
    """Set up a library whose output is muted under a wrapper, and return its logging call."""
    if library in ("loguru", "structlog"):
        module = pytest.importorskip(library)
        logbraid.setup_logging(capture=[library])
        return module.logger.info if library == "loguru" else module.get_logger().info
    if library == "warnings":
        warnings.simplefilter("always")
        logbraid.setup_logging(capture=[library])
        return warnings.warn
    if library == "colorama":
        pytest.importorskip(library).init(strip=True)
    else:
        plain = logging.Handler.handle
        setattr(logging.Handler, "handle", lambda self, record: plain(self, record))
    logging.root.handlers = [logging.StreamHandler()]
    logbraid.setup_logging(keep_handlers=True)
    return logging.info


@pytest.mark.parametrize("library", ["patched logging", "colorama", "loguru", "structlog", "warnings"])
def test_limit_on_entering_any_function_mutes_nothing_later(library: str, logged: list[Any]) -> None:
    class Limit(BaseException):
        pass

    sys.stderr = sys.__stderr__
    _relay.WRAPPER = "wrapper"
    _console._logged = lambda stream: stream is sys.__stderr__
    call = call_with_console_output(library)
    was_muted = False

    def profile(frame: Any, event: str, argument: object) -> None:
        nonlocal left, was_muted
        was_muted |= _console.is_muted()
        if event == "call" and frame.f_globals.get("__package__") == "logbraid":
            left -= 1
            if not left:
                raise Limit

    for nth in itertools.count(1):
        left = nth
        sys.setprofile(profile)
        try:
            call("step")
        except Limit:
            pass
        finally:
            sys.setprofile(None)
        assert not _console.is_muted(), f"limit {nth} left the thread muted"
        logging.error("step %d failed", nth)
        assert logged[-1]["msg"] == f"step {nth} failed"
        if left > 0:
            break
    assert was_muted, "the call muted no output"
