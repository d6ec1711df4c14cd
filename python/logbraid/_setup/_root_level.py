"""Decides the root logger's level. It also rules what the program's handlers write, so it stays if there are any."""
from __future__ import annotations

import logging
from typing import NamedTuple

from .._dispatch import _unlogged
from .._masking import _early_loggers
from .._transport import _pipe
from . import _root_handlers
from ._arguments import Arguments


class Levels(NamedTuple):
    """What a process sets, and a spawned child inherits."""

    of_loggers: dict[str, int]  # by name, with "" for the root
    given: dict[str, int]  # likewise, those that the program has passed for this log


def decide(arguments: Arguments, is_set_up: bool) -> Levels:
    """Return the levels for a call of setup_logging. is_set_up says that it is not the first."""
    given = {**_unlogged.given_levels, **arguments.levels}
    if "" in arguments.levels:
        return Levels(arguments.levels, given)
    has_dir = bool(arguments.dir) or _pipe.has_dir()
    if not _pipe.has_dir(arguments.dir):
        given.pop("", None)
    others = _root_handlers.others()
    takes_over = not has_dir and (arguments.keep_handlers or arguments.handlers)
    level = logging.root.level
    if takes_over or not (others or has_dir and is_set_up):
        level = logging.INFO
    elif others and _root_handlers.is_unconfigured() and "" not in given:
        level = min(level, logging.INFO)  # pytest's log_level may ask for more
    return Levels({**arguments.levels, "": level}, given)


def of_worker(levels: dict[str, int]) -> Levels:
    """Return the levels for a call of configure_worker, whose default in queue-based programs is INFO."""
    given = {**_unlogged.given_levels, **levels}
    return Levels(levels if "" in given else {**levels, "": min(logging.root.level, logging.INFO)}, given)


def apply(levels: Levels) -> None:
    for name, level in levels.of_loggers.items():
        _early_loggers.get(name).setLevel(level)
    _unlogged.watch_levels(levels.given)
