"""Turns a call of a captured library into a record.

A bound field that a LogRecord has too, such as name, gets the prefix "fields.".
"""
from __future__ import annotations

import logging
from typing import Any, Mapping

from .._dispatch import _calls
from . import _factory

_SAMPLE = _factory.make(logging.getLogRecordFactory(), "logbraid", logging.NOTSET, "")
_ATTRIBUTES = frozenset([*dir(_SAMPLE), "message", "asctime"])


def log(name: str, level: int, message: object, fields: Mapping[str, object], exc_info: Any = None,
        **attributes: Any) -> None:
    """Log a library's call with the level and the filters of logging's logger of that name, but not to its handlers."""
    logger = logger_for(name)
    if logger.isEnabledFor(level):
        record = _factory.make(logger.makeRecord, name, level, message, exc_info=exc_info,
                               pathname=attributes.get("pathname", ""), lineno=attributes.get("lineno", 0))
        vars(record).update(attributes)
        for key, value in fields.items():
            vars(record)[f"fields.{key}" if key in _ATTRIBUTES else key] = value
        _calls.log_only(record, logger)


def logger_for(name: str) -> logging.Logger:
    """Return a logger like getLogger(name), without registering it: dictConfig would disable it."""
    logger, known = logging.Logger(name), logging.root.manager.loggerDict
    logger.parent, nearest = logging.root, name
    while nearest:
        found = known.get(nearest)
        if isinstance(found, logging.Logger):
            logger.parent, logger.filters = found, found.filters if nearest == name else []
            break
        nearest = nearest.rpartition(".")[0]
    return logger
