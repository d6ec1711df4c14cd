"""Logs structlog's events as its last processor, the renderer, gets them: after those that add fields or mask."""
from __future__ import annotations

import importlib
import logging
import sys
from typing import Any

from .._dispatch import _calls
from .._records._encode import exc_info
from .._transport import _console, _relay
from . import _loguru
from ._record import log

_LEVELS = {"trace": 5, "debug": 10, "info": 20, "warn": 30, "warning": 30, "err": 40, "error": 40, "exception": 40,
           "failure": 40, "critical": 50, "fatal": 50}

_structlog: Any = importlib.import_module("structlog")


def install() -> None:
    """Extend each bound logger's processors, which takes a private attribute.

    structlog.configure would miss loggers that are bound or cached already and those of wrap_logger, and the program's
    next call of it would end the capture.
    """
    _structlog.BoundLoggerBase._processors = property(_processors, _set_processors)


def _processors(bound: Any) -> Any:
    own, logger = vars(bound)["_processors"], getattr(bound, "_logger", None)
    if sys._getframe(1).f_code.co_name != "_process_event":  # bind, repr and the program get their own list
        return own
    # These reach the log by themselves. logging's filters expect the message that structlog has made for them.
    if isinstance(logger, (logging.Logger, logging.LoggerAdapter)) or (
            type(logger).__module__.startswith("loguru.") and _loguru.installed):
        return own
    *first, last = list(own) or [lambda logger, method, event: event]
    call = _Call()
    return [*first, call.before, last, call.after]


def _set_processors(bound: Any, processors: Any) -> None:
    vars(bound)["_processors"] = processors


class _Call:
    """Processors on both sides of the last one. A wrapper would be on the stack when that looks for its caller."""

    def before(self, logger: Any, method: str, event: Any) -> Any:
        self._fields = dict(event) if isinstance(event, dict) else None  # renderers take the event apart
        return event

    def after(self, logger: Any, method: str, result: Any) -> Any:
        fields = self._fields
        if fields is None:  # it was rendered earlier, and the last processor may have masked the text
            fields = {"event": result}
        elif isinstance(result, dict):  # no renderer: the logger takes keywords
            fields = dict(result)
        _log(method, fields)
        if _relay.WRAPPER and isinstance(result, str) and type(logger).__name__ in ("PrintLogger", "WriteLogger"):
            _console.call_muted(result, getattr(logger, method), result)
            raise _structlog.DropEvent
        return result


def _log(method: str, fields: dict[str, Any]) -> None:
    message = next((fields.pop(key) for key in ("event", "message", "msg") if key in fields), "")
    if isinstance(message, str) and _calls.passes_on(message):
        return
    if str(fields.get("level")) in _LEVELS:  # of add_log_level, and not the program's own field
        del fields["level"]
    name, text, stack = (fields.pop(key) if isinstance(fields.get(key), str) else None
                         for key in ("logger", "exception", "stack"))
    log(name or "structlog", _LEVELS.get(method, logging.INFO), message, fields,
        exc_info=exc_info(fields.pop("exc_info", None)), exc_text=text, stack_info=stack)
