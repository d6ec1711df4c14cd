"""What a set-up without dir does to the program's handlers on the root logger."""
from __future__ import annotations

import logging
from typing import Iterable

from .._dispatch import _floors, _handler, _own_files
from .._masking import _masks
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


def is_pytests(handler: logging.Handler) -> bool:
    """Report whether a handler is one of pytest's, which are to capture what the program logs."""
    return type(handler).__module__.startswith("_pytest.")


def set_default_level(staying: list[logging.Handler]) -> None:
    """Give the log the calls from INFO up, and the handlers that stay those that they get now; see _floors.py."""
    level, info = logging.root.level, logging.INFO
    if staying and isinstance(level, _floors._Default):
        return
    affected = [each for each in staying if each.level < max(level, info)
                and not isinstance(each, (logging.NullHandler, _handler.Handler))]
    if level > info:
        affected = [each for each in affected if not is_pytests(each)]
        for each in affected:
            each.addFilter(_floors.Floor(level, of_log=False))
    elif affected and level < info and all(each.level >= info for each in others() if each not in staying):
        _handler.handler.addFilter(_floors.Floor(info, of_log=True))  # no console that it replaces has shown more
    logging.root.setLevel(_floors._Default(min(level, info)) if affected else info)
