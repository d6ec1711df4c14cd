"""Logs uncaught exceptions, which Python goes on to print as ever. Under a wrapper, that print is the record."""
from __future__ import annotations

import logging
import multiprocessing.process
import sys
import threading
from types import TracebackType
from typing import Any, Callable

from . import _calls, _handler, _listener, _pipe

_installed = False


def install() -> None:
    global _installed
    if _installed:
        return
    _installed = True
    of_process = sys.excepthook
    of_thread: Any = getattr(threading, "excepthook", None)

    def excepthook(kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
        _after(lambda: of_process(kind, error, trace), error, "uncaught exception")

    sys.excepthook = excepthook
    if of_thread:  # since Python 3.8
        setattr(threading, "excepthook", lambda args: _after(
            lambda: of_thread(args), args.exc_value, "uncaught exception in a thread"))
    base = multiprocessing.process.BaseProcess
    setattr(base, "_bootstrap", _wrap_bootstrap(getattr(base, "_bootstrap")))


def _after(hook: Callable[[], object], error: BaseException | None, message: str) -> None:
    _calls.last_error = 0
    try:
        hook()
    finally:
        if error is not None and _calls.last_error != id(error):  # the program's own hook may have logged it
            _log(error, message)


def _wrap_bootstrap(plain: Callable[..., int]) -> Callable[..., int]:
    """A child of multiprocessing prints its exception without calling a hook."""
    def bootstrap(self: Any, *args: Any, **kwargs: Any) -> int:
        own = self.run

        def run() -> None:
            try:
                own()
            except BaseException as error:
                error.__traceback__ = error.__traceback__ and error.__traceback__.tb_next  # without this frame
                _log(error, "uncaught exception in a child process")
                raise

        self.run = run
        return plain(self, *args, **kwargs)

    return bootstrap


def _log(error: BaseException, message: str) -> None:
    if isinstance(error, SystemExit) or _pipe.wrapped() or not _pipe.connect():
        return
    level = logging.WARNING if isinstance(error, KeyboardInterrupt) else logging.ERROR
    record = logging.root.makeRecord(
        _listener.UNCAUGHT, level, "", 0, message, (), (type(error), error, error.__traceback__))
    _handler.handler.handle(record)
