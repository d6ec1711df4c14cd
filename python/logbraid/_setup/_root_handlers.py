"""What a set-up without dir does to the program's handlers on the root logger."""
from __future__ import annotations

import logging
from typing import Iterable

from .._dispatch import _handler, _own_files
from .._listening import _listener_handlers
from .._masking import _masks, _queues
from .._transport import _console

spared: list[logging.Handler] = []  # those that replace has left there; configure_worker removes them


def others() -> list[logging.Handler]:
    """Return the root logger's handlers, except logbraid's."""
    return [each for each in logging.root.handlers if each is not _handler.handler]


def besides_consoles() -> list[logging.Handler]:
    """Return those that logbraid's handler does not replace by printing to stderr."""
    return [each for each in others() if not _console.is_console(_own_files.target_of(each))]


def replace(keep: list[logging.Handler]) -> None:
    """Leave only logbraid's handler and those in keep."""
    spared[:] = keep
    remove(each for each in others() if each not in keep)


def remove(handlers: Iterable[logging.Handler]) -> None:
    """Take handlers off the root logger. Their filters still mask the log."""
    for each in handlers:
        if each in logging.root.handlers:
            logging.root.removeHandler(each)
            _masks.keep_detached(logging.root, each)


def need_level(handlers: list[logging.Handler]) -> bool:
    """Report whether INFO as the root logger's level would harm one of its handlers.

    It would take debug records from any handler. A file can bear more records, but another handler may page somebody.
    """
    level = logging.root.level
    affected = [each for each in handlers if each.level < max(level, logging.INFO)]
    ends = [each for each in _listener_handlers.with_queued(affected)
            if not (_queues.behind(each) or isinstance(each, (logging.NullHandler, _handler.Handler)))]
    if level <= logging.INFO:
        return level < logging.INFO and bool(ends)
    return any(not (_own_files.file_of(each) or _console.is_console(each)) for each in ends)
