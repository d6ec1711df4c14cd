"""Loggers that logbraid creates for a level or a filter, before the program has asked for them.

A library such as astropy calls setLoggerClass and then getLogger, and counts on getting its class. So the program's
first getLogger of such a name claims the logger, which gets the class that a new one would have.

A class that adds __slots__ is not applied. In a spawned child, a filter that the class adds runs once if its
attributes equal those of the parent's filter. Otherwise both run.
"""
from __future__ import annotations

import logging
from typing import Any, NamedTuple

from . import _filters


class _Defaults(NamedTuple):
    """What a logger has from its provisional class, and loses with it."""

    handlers: list[logging.Handler]
    propagate: bool


_unclaimed: dict[str, _Defaults] = {}


def get(name: str = "") -> logging.Logger:
    """Like getLogger, but the program's first getLogger of that name still decides the class."""
    manager = logging.root.manager
    with _registry_lock():
        known = manager.loggerDict.get(name) if name else logging.root
        if isinstance(known, logging.Logger):
            return known
        logger = logging.getLogger(name)
        _unclaimed[name] = _Defaults(logger.handlers[:], logger.propagate)
        vars(manager).setdefault("getLogger", _claim)
        return logger


def _registry_lock() -> Any:
    """Return logging's lock. One of ours could deadlock with it: dictConfig holds it around getLogger.

    Without a lock, another thread would get a half-initialized logger and lose its records.
    """
    return getattr(logging, "_lock")


def _claim(name: str) -> logging.Logger:
    manager = logging.root.manager
    with _registry_lock():
        logger = type(manager).getLogger(manager, name)
        defaults = _unclaimed.pop(name, None)
        if defaults:
            logger.disabled = False  # dictConfig and fileConfig disable the loggers that exist already
            _change_class(logger, manager.loggerClass or logging.getLoggerClass(), defaults)
        return logger


def _change_class(logger: logging.Logger, kind: type[logging.Logger], defaults: _Defaults) -> None:
    """Initialize a logger again, and keep its configuration. It stays the same object, since others refer to it."""
    if type(logger) is kind:
        return
    early = vars(logger).copy()
    try:
        logger.__class__ = kind
    except TypeError:  # the class has slots
        return
    try:
        kind.__init__(logger, logger.name)
    finally:
        logger.parent = early["parent"]
        if early["propagate"] != defaults.propagate:
            logger.propagate = early["propagate"]
        logger.handlers += [each for each in early["handlers"] if each not in defaults.handlers + logger.handlers]
        logger.filters += _filters.missing(early["filters"], logger.filters)
        logger.setLevel(early["level"] or logger.level)
