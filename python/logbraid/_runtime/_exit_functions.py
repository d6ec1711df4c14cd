"""Wraps the functions that end a process.

A function that was imported by name before setup_logging, as in "from os import _exit", is not wrapped. raise_signal
is reported for TERM, HUP and INT with their default action, and not on Windows.
"""
from __future__ import annotations

import builtins
import functools
import os
import signal
import sys
from typing import Any, Callable, ContextManager

from . import _exit_calls
from ._exit_status import OWNS_CLASS

_STOP_SIGNALS = () if sys.platform == "win32" else (signal.SIGTERM, signal.SIGINT, signal.SIGHUP)


@functools.lru_cache(None)
def wrap(before_exit: Callable[[int], None], around_stop_signal: Callable[[int], ContextManager[None]]) -> None:
    """Call the first function with the status of os._exit, and the second with a signal that should end the process.

    A forked worker ends with os._exit, and a daemon's parent. Programs also call it when all else hangs, so the first
    function must not wait for a pipe, as logging the records that the thread is still handling would.
    """
    setattr(os, "_exit", _Ending("_exit", before_exit))
    if _STOP_SIGNALS and hasattr(signal, "raise_signal"):  # since Python 3.8
        setattr(signal, "raise_signal", _RaiseSignal(around_stop_signal))


@functools.lru_cache(None)
def wrap_abort(before: Callable[[], None]) -> None:
    """Call a function before os.abort. absl's handler ends the process that way, once it has printed a fatal record."""
    setattr(os, "abort", _Ending("abort", before))


class _BuiltIn:
    """Wraps a built-in. Like that, and unlike a function, it does not become a method in a class."""

    def __init__(self, module: Any, name: str) -> None:
        plain = getattr(module, name)
        functools.update_wrapper(self, plain)
        self._plain = plain
        self._name = name
        self.__module__ = module.__name__  # where pickle finds it

    def __reduce__(self) -> str:
        return self._name

    def __repr__(self) -> str:
        return repr(self._plain)


class _Ending(_BuiltIn):
    """A function of os that ends the process at once. before gets its arguments first."""

    def __init__(self, name: str, before: Callable[..., None]) -> None:
        super().__init__(os, name)
        self._before = before

    def __call__(self, *args: int, **kwargs: int) -> None:
        try:
            self._before(*args, **kwargs)
        finally:
            self._plain(*args, **kwargs)


class _RaiseSignal(_BuiltIn):
    """After its shutdown, a server such as Uvicorn restores a signal's default action and raises it again."""

    def __init__(self, around: Callable[[int], ContextManager[None]]) -> None:
        super().__init__(signal, "raise_signal")
        self._around = around

    def __call__(self, number: int) -> None:
        try:
            if number in _STOP_SIGNALS and signal.getsignal(number) == signal.SIG_DFL:
                with self._around(number):
                    self._plain(number)
            else:
                self._plain(number)
        except KeyboardInterrupt as error:
            error.with_traceback(error.__traceback__ and error.__traceback__.tb_next)  # without this frame
            raise


class _SysExit(_BuiltIn):
    """Makes the SystemExit whose code _exit_status observes. Before Python 3.12, only catching it does that."""

    def __call__(self, *args: object, **kwargs: object) -> None:
        try:
            self._plain(*args, **kwargs)
        except SystemExit as error:
            if not OWNS_CLASS:
                _exit_calls.follow(error)
            error.with_traceback(error.__traceback__ and error.__traceback__.tb_next)  # without this frame
            raise


# At import, since "sys.exit(main())" looks the function up before main calls setup_logging.
if OWNS_CLASS and sys.version_info < (3, 12):
    setattr(sys, "exit", _SysExit(sys, "exit"))
elif not OWNS_CLASS and _exit_calls.COUNTS_REFERENCES:
    for _module, _name in (sys, "exit"), (builtins, "exit"), (builtins, "quit"):
        if hasattr(_module, _name):  # "python -S" has only the first
            setattr(_module, _name, _SysExit(_module, _name))
