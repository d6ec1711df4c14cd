"""Logs loguru's calls through a sink of its own, which stays the last one.

That sink takes an ID, so a program must remove its own sinks by the IDs that add returns.
"""
from __future__ import annotations

import contextlib
import functools
import importlib
import logging
import threading
from typing import Any, Callable

from .._dispatch import _calls
from .._transport import _console
from . import _loguru_level
from ._record import log

installed = False
_last = threading.local()  # the time object of the call that a thread has logged last


def install() -> None:
    global installed
    installed = True
    logger = importlib.import_module("loguru").logger
    add, remove = type(logger).add, type(logger).remove

    def attach(logger: Any) -> None:
        """Programs remove all sinks to replace the default one, and may mask in the filter of a new one."""
        level = min(logging.DEBUG, logging.root.level)
        ids = _core_vars(logger).setdefault("logbraid_sinks", [])
        ids.append(add(logger, _discard, level=level, filter=_log, format="", colorize=False, enqueue=False))
        while len(ids) > 1:
            with contextlib.suppress(ValueError):  # the program has removed it
                remove(logger, ids.pop(0))
        for handler in list(_core_vars(logger).get("handlers", {}).values()):
            with contextlib.suppress(AttributeError):
                handler._sink.logbraid_captured = True
        _loguru_level.update(logger, _log)

    def then_attach(plain: Callable[..., Any]) -> Callable[..., Any]:
        @functools.wraps(plain)
        def method(*args: Any, **kwargs: Any) -> Any:
            try:
                return plain(*args, **kwargs)
            finally:
                core = _core_vars(args[0])
                if core is _core_vars(logger) or "logbraid_sinks" in core:  # the global logger or a copy of it
                    attach(args[0])

        return method

    _loguru_level.install()
    attach(logger)
    type(logger).add, type(logger).remove = then_attach(add), then_attach(remove)

    # What the other sinks print under a wrapper, or pass to logging, would be a second record. loguru has no public
    # way to run code around a sink. If these names change, the calls are still logged.
    sinks = getattr(importlib.import_module("loguru"), "_simple_sinks", None)
    for name in "StreamSink", "StandardSink", "CallableSink":
        sink = getattr(sinks, name, None)
        if sink:
            sink.write = _muted(sink.write)


def _core_vars(logger: Any) -> dict[str, Any]:
    """Return the attributes of the object that holds a logger's sinks: bind shares it, and a copy has its own."""
    core: object = getattr(logger, "_core", logger)
    return core.__dict__


def _muted(plain: Callable[[Any, Any], None]) -> Callable[[Any, Any], None]:
    def write(self: Any, message: Any) -> None:
        if getattr(self, "logbraid_captured", False):
            _console.call_muted(message.record["message"], plain, self, message)
        else:  # of a separate instance, so this is the only way in which its record can reach the log
            plain(self, message)

    return write


def _discard(message: object) -> None:
    pass


def _log(call: dict[str, Any]) -> bool:
    """Do the sink's work in its filter, so that loguru neither formats the record nor holds a lock."""
    again = getattr(_last, "time", None) is call["time"]  # attach has two sinks for a moment
    _last.time = call["time"]
    if not (again or _calls.passes_on(call["message"])):
        log(call["name"] or "loguru", call["level"].no, call["message"], call["extra"],
            exc_info=call["exception"] and tuple(call["exception"]), created=call["time"].timestamp(),
            pathname=call["file"].path, lineno=call["line"], funcName=call["function"])
    return False
