"""Notices in the log about calls that do not reach it. Each is logged once for a job, and is not printed."""
from __future__ import annotations

import logging
import sys
from typing import Any

from . import _levels, _notice, _pipe, _relay
from ._encode import encode

kept_level = 0  # the root logger's level, if setup_logging has left it above INFO for want of the argument


def watch_level(level: int) -> None:
    """Log a notice when the root logger first refuses a call at this level that INFO would let through. 0 ends that."""
    global kept_level
    kept_level = level if level > logging.INFO else 0
    _levels.refused = _refused if kept_level else None


def _refused(logger: logging.Logger) -> None:
    root: Any = logger
    while not root.level and root.parent:
        root = root.parent
    if root is logging.root and root.level == kept_level:  # otherwise the program has set a level that would win
        _levels.refused = None
        _log("calls below the root logger's level are not logged", root_level=logging.getLevelName(kept_level),
             of_logger=logger.name, hint='the root logger had handlers, so it kept its level: pass level="INFO" to'
             " setup_logging")


def check_loguru() -> None:
    if "loguru" in sys.modules:
        _not_captured("loguru")


def check_structlog() -> None:
    """Call this at the end: by then the program may have configured structlog to use logging."""
    structlog: Any = sys.modules.get("structlog")
    if hasattr(structlog, "get_config") and type(structlog.get_config()["logger_factory"]).__name__ in (
            "PrintLoggerFactory", "WriteLoggerFactory", "BytesLoggerFactory"):
        _not_captured("structlog")


def _not_captured(library: str) -> None:
    _log(f"{library} is not captured",
         hint=f'pass capture=["{library}"] to setup_logging to log its calls, or capture=[] to leave them out')


def _log(message: str, **fields: str) -> None:
    if _pipe.expected() and _pipe.connect() and _notice.first(f"{_relay.DIRECTORY} {message}"):
        record = logging.LogRecord("logbraid", logging.WARNING, "", 0, message, (), None)
        vars(record).update(fields)
        _pipe.send(encode(record))
