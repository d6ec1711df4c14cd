"""Keeps a loguru call disabled unless a sink of the program or the log wants it.

loguru evaluates and formats each call that reaches the lowest level of its sinks. A sink's level is fixed, but the
log's depends on the module and changes at run time. So that private number is replaced by one that asks logging.
"""
from __future__ import annotations

import functools
import logging
import math
import sys
from typing import Any

from .._masking import _masks
from .._transport import _levels
from ._record import logger_for

_lowest = math.inf  # no named logger has a lower level


def install() -> None:
    plain = logging.Logger.setLevel

    @functools.wraps(plain)
    def setLevel(self: logging.Logger, level: int | str) -> None:
        plain(self, level)
        _note(self)

    setattr(logging.Logger, "setLevel", setLevel)
    for logger in _masks.loggers():
        _note(logger)


def _note(logger: logging.Logger) -> None:
    global _lowest
    if logger.level and logger is not logging.root:
        _lowest = min(_lowest, logger.level)


def update(logger: Any, our_filter: object) -> None:
    """Call this after each change of a loguru logger's sinks."""
    try:
        core = logger._core
        with core.lock:
            levels = [sink.levelno for sink in core.handlers.values() if sink._filter is not our_filter]
            if len(levels) < len(core.handlers):
                core.min_level = _MinLevel(min(levels, default=math.inf))
    except AttributeError:
        pass  # loguru has changed: our sink's level applies


class _MinLevel(float):
    """The lowest level of the program's sinks. Logger._log drops a call if its level is less."""

    def __gt__(self, level: float) -> bool:
        if self <= level:
            return False
        if level < logging.root.level and level < _lowest and _levels.ignores(level):
            return True
        try:
            depth = sys._getframe(1).f_locals["options"][1]  # of opt(depth=)
            name = sys._getframe(3 + depth).f_globals["__name__"]
        except (LookupError, TypeError, ValueError):
            return False
        return not logger_for(name or "loguru").isEnabledFor(int(level))
