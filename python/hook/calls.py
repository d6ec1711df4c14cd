"""Tells the relay where a record's text ends: in a pipe, its lines look the same as a log line with prints behind it.

A logging call or an uncaught exception of several lines goes to the relay as one piece, if it is bound for this
process's own stdout or stderr. All else is written as ever. The relay installs this file as _logbraid_calls. It does
not import logging, which would slow every Python's start and load threading before gevent can patch it.
"""
from __future__ import annotations

import _thread
import io
import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from logging import LogRecord
    from types import ModuleType, TracebackType
    from typing import Any

_relay: Any = None  # the hook's copy of logbraid/_transport/_relay.py
_frames = __import__("_logbraid_frames")  # and of logbraid/_runtime/_frames.py
_imports = __import__("_logbraid_imports")  # and of logbraid/_runtime/_imports.py
_RLock = getattr(_thread, "RLock")
_lock = _RLock()  # each handler has only its own
_LOCK_TIMEOUT = 1.0  # seconds; its holder may be in a signal handler that waits for ours, see _runtime/_locks.py


def install(relay: ModuleType) -> None:
    """Wrap sys.excepthook, and patch the logging module now or when the program imports it."""
    global _relay
    _relay = relay
    os.register_at_fork(after_in_child=_renew_lock)
    if _relay.owns(2):
        _wrap_excepthook()
    _imports.when_imported("logging", _patch_logging)


def _renew_lock() -> None:
    global _lock
    _lock = _RLock()


def _send(stream: Any, text: str) -> bool:
    """Send lines in place of writing them, unless the program has redirected the stream or taps it."""
    if type(stream) is not io.TextIOWrapper or not text.endswith("\n"):
        return False
    if "write" in vars(stream) and not getattr(stream.write, "transparent", False):  # the module's own tap
        return False
    fd = {"<stdout>": 1, "<stderr>": 2}.get(getattr(stream, "name", ""))
    if not fd or not _relay.owns(fd):
        return False
    data = text.encode(stream.encoding, stream.errors or "strict")
    stream.flush()
    lock = _lock
    try:
        if not (sys.is_finalizing() or lock.acquire(timeout=_LOCK_TIMEOUT)):
            return False
        _relay.send(fd, data, _relay.TEXT)
        return True
    finally:
        try:
            lock.release()  # a signal handler's exception may have hidden the result of acquire
        except RuntimeError:
            pass


def _patch_logging(logging: ModuleType) -> None:
    plain = logging.StreamHandler.emit

    def emit(self: Any, record: LogRecord) -> Any:
        stream = self.stream
        if stream is not sys.__stderr__ and stream is not sys.__stdout__:
            return plain(self, record)
        try:
            text = self.format(record)
            if "\n" not in text or not _send(stream, text + self.terminator):
                stream.write(text + self.terminator)
            self.flush()
        except RecursionError:
            raise
        except Exception:
            self.handleError(record)

    _frames.hide(emit)
    logging.StreamHandler.emit = emit


def _wrap_excepthook() -> None:
    default = sys.excepthook
    builtin = default is sys.__excepthook__

    def excepthook(kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
        try:
            if builtin and ("\n" in str(error) or hasattr(error, "__notes__")):
                import traceback

                if _send(sys.stderr, "".join(traceback.format_exception(kind, error, trace))):
                    return
        except Exception:
            pass
        try:
            if _relay.is_hooked(2):
                _relay.send(2, b"", _relay.TEXT)  # or the traceback would be taken for the exc_info of the line before
        except OSError:
            pass
        default(kind, error, trace)

    if builtin:  # libraries compare the two before they install their own
        setattr(sys, "__excepthook__", excepthook)
    sys.excepthook = excepthook
