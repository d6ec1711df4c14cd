"""Records that no call of logging has made. They too pass the program's record factory, which may mask.

So a factory is also called for uncaught exceptions and captured calls, again in the main process when a child's
record reaches handlers=, and once when logbraid is imported.
"""
from __future__ import annotations

import logging
from typing import Any, Callable

from .._listening._forwarded import NO_PATH
from .._runtime import _signals
from .._tasks import _context


def make(factory: Callable[..., logging.LogRecord], name: str, level: int, message: object, *, exc_info: Any = None,
         pathname: str = "", lineno: int = 0) -> logging.LogRecord:
    """Call a record factory or a logger's makeRecord. If that fails, return a plain record."""
    arguments = name, level, pathname or NO_PATH, lineno, message, (), exc_info, None, None
    try:
        record = factory(*arguments)
    except Exception as error:  # it may need the state of a logging call, such as a request
        _signals.reraise(error)
        record = logging.LogRecord(*arguments)
        _context.add_fields(record, None)
    if not pathname:
        record.pathname = record.filename = record.module = ""
    return record
