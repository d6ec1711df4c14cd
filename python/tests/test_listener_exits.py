"""The listener outlives whatever a handler raises for a child's record."""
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
