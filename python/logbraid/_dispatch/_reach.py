"""Decides whether the records of a logger belong in the log."""
from __future__ import annotations

import logging

from .._listening import _listener_handlers
from .._transport import _console
from ._handler import Handler, wraps_ours


def reaches_log(loggers: list[logging.Logger], handlers: list[logging.Handler]) -> bool:
    """A logger that neither propagates to the root nor writes to the console may be kept apart on purpose."""
    return loggers[-1] is logging.root or not handlers or any(map(_leads_to_log, handlers))


def _leads_to_log(each: logging.Handler) -> bool:
    ours = isinstance(each, Handler) or wraps_ours(each) or hasattr(getattr(each, "queue", None), "logbraid_queue")
    return ours or _console.is_console(each) or _listener_handlers.has(each)
