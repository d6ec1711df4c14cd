"""The order of the module's locks, and the lock of a connection.

A thread takes locks in this order:

1. _listener._handling.
2. The locks of the program's handlers.
3. A WriteLock: that of _pipe, or that of a child's connection to the listener.
4. Those of _fork, _state, _exception_fields and _failures. Their holders take no other.

A signal handler breaks any order. It may interrupt the main thread at 3 and log, and then waits at 2 for another
thread. So every lock is reentrant, and no other thread that holds 2 waits for 3 without a time limit. The lock of
python/hook/calls.py follows the same rule.
"""
from __future__ import annotations

import collections
import functools
import threading
from typing import Any, Callable

_TIMEOUT = 0.05  # seconds; without any wait, one thread could leave calls faster than another runs them


class _Thread(threading.local):
    in_handler = False  # it holds the lock of a handler, or of a captured library's sink


thread = _Thread()


class WriteLock:
    """Runs calls one at a time, and those of each thread in order."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._left: collections.deque[Callable[[], bool]] = collections.deque()  # for the thread that holds _lock

    def call(self, function: Callable[..., bool], *args: object) -> bool:
        """Return the result of function, or True if the thread that holds the lock will call it."""
        if thread.in_handler and threading.get_ident() != threading.main_thread().ident:
            return self._call_or_leave(function, args)
        try:
            with self._lock:
                if self._left:
                    self._run_left()
                return function(*args)
        finally:
            while self._left:
                with self._lock:
                    self._run_left()

    def _call_or_leave(self, function: Callable[..., bool], args: tuple[Any, ...]) -> bool:
        call = functools.partial(function, *args)
        result = self._call_within(_TIMEOUT, call)
        if result is None:
            self._left.append(call)
        while self._left and self._call_within(0, lambda: True):  # the holder may have looked already
            pass
        return result is not False

    def _call_within(self, timeout: float, call: Callable[[], bool]) -> bool | None:
        """Return None if the lock stays taken."""
        try:
            if not self._lock.acquire(timeout=timeout):
                return None
            self._run_left()
            return call()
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
