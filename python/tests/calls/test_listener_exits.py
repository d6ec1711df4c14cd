"""The listener outlives whatever a handler raises, and stops all the same."""
from __future__ import annotations

import asyncio
import logging
import multiprocessing
from typing import Any
from unittest import mock

import pytest

import logbraid


@pytest.mark.parametrize("kind", [SystemExit, KeyboardInterrupt, asyncio.CancelledError])
def test_exception_is_reported_and_the_listener_goes_on(capfd: Any, kind: type[BaseException]) -> None:
    failing, other = logging.Handler(), logging.Handler()
    failing.emit = mock.Mock(side_effect=[kind("gone"), None, None])
    other.emit = mock.Mock()
    with logbraid.setup_logging(handlers=[failing, other]):
        child = multiprocessing.get_context("fork").Process(target=lambda: [logging.info("row") for _ in range(3)])
        child.start()
        child.join()
    assert (failing.emit.call_count, other.emit.call_count) == (3, 3)
    assert capfd.readouterr().err == f"logbraid: the Handler of handlers= has raised {kind.__name__}: gone\n"


def test_stop_is_whole_if_a_flush_raises() -> None:
    failing, other = logging.Handler(), logging.Handler()
    failing.flush = mock.Mock(side_effect=BrokenPipeError)
    other.flush = mock.Mock()
    setup = logbraid.setup_logging(handlers=[failing, other])
    with mock.patch("logbraid._transport._pipe.flush") as flush_log, pytest.raises(BrokenPipeError):
        setup.stop()
    assert (other.flush.call_count, flush_log.call_count, setup.handlers) == (1, 1, ())


def test_failed_flush_keeps_the_exception_of_the_block() -> None:
    failing = logging.Handler()
    failing.flush = mock.Mock(side_effect=BrokenPipeError)
    with pytest.raises(BrokenPipeError) as raised, logbraid.setup_logging(handlers=[failing]):
        raise KeyError
    assert isinstance(raised.value.__context__, KeyError)
