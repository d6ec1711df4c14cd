"""The order of the module's locks, and the lock of a connection.

A thread takes locks in this order:

1. _listener._handling.
2. The locks of the program's handlers.
3. A WriteLock: that of _pipe, or that of a child's connection to the listener.
4. Those of _fork, _state, _exception_fields and _handler_failures. Their holders take no other.

A signal handler breaks any order. It may interrupt the main thread at 3 and log, and then waits at 2 for another
thread. So every lock is reentrant, and no other thread that holds 2 waits for 3 without a time limit. The lock of
python/hook/calls.py follows the same rule. A formatter's turn is outside this order; see _probing/_turns.py.

After the exit handlers Python stops daemon threads wherever they are, and their locks stay taken. Destructors may
still log then. They run in the only thread that is left, so they take no lock: see unless_finalizing.
"""
from __future__ import annotations

import collections
import contextlib
import functools
import logging
import sys
import threading
import traceback
from typing import Any, Callable, ContextManager

_TIMEOUT = 0.05  # seconds; without any wait, one thread could leave calls faster than another runs them
_handler_checks: list[Callable[[], bool]] = []


def unless_finalizing(lock: ContextManager[Any]) -> ContextManager[Any]:
    """Return what a with statement takes in place of a lock, whose holder Python may have stopped for good."""
    return contextlib.nullcontext() if sys.is_finalizing() else lock


class WriteLock:
    """Runs calls one at a time, and those of each thread in order."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._main_thread = threading.main_thread().ident
        self._left: collections.deque[Callable[[], bool]] = collections.deque()  # for the thread that holds _lock

    def call(self, function: Callable[..., bool], *args: object) -> bool:
        """Return the result of function, or True if the thread that holds the lock will call it."""
        if sys.is_finalizing():
            self._run_left()
            return function(*args)
        try:
            if threading.get_ident() != self._main_thread:
                result = self._call_within(_TIMEOUT, function, args)
                if result is not None:
                    return result
                if _is_in_handler():
                    self._left.append(functools.partial(function, *args))
                    return True
            with self._lock:
                if self._left:
                    self._run_left()
                return function(*args)
        finally:
            while self._left and self._call_within(0, lambda: True, ()):  # else the next holder runs them
                pass

    def _call_within(self, timeout: float, function: Callable[..., bool], args: tuple[Any, ...]) -> bool | None:
        """Return None if the lock stays taken."""
        try:
            if not self._lock.acquire(True, timeout):
                return None
            if self._left:
                self._run_left()
            return function(*args)
        finally:
            try:
                self._lock.release()  # an asynchronous exception may have hidden the result of acquire
            except RuntimeError:
                pass

    def _run_left(self) -> None:
        while True:
            try:
                call = self._left.popleft()
            except IndexError:
                return
            call()


def count_as_handler(check: Callable[[], bool]) -> None:
    """Treat a thread as inside a handler while check is true for it, since it may hold a lock of the program."""
    _handler_checks.append(check)


def _is_in_handler() -> bool:
    """Report whether this thread is inside a handler of the program, or a captured library's output."""
    kinds = [type(frame.f_locals.get("self")) for frame, _ in traceback.walk_stack(sys._getframe())
             if frame.f_code.co_varnames[:1] == ("self",)]
    in_handler = any(issubclass(kind, logging.Handler) and not hasattr(kind, "_logbraid_own") for kind in kinds)
    return in_handler or any(check() for check in _handler_checks)
