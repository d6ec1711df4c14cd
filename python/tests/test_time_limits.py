"""A signal handler's exception belongs to the program, wherever in a logging call it surfaces."""
from __future__ import annotations

import itertools
import logging
import os
import signal
import sys
from typing import Any

import pytest

import logbraid
from logbraid import _pipe, _relay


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
