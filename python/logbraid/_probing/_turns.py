"""Lets a probe and a handler's own call of a custom formatter take turns.

logging calls a formatter under its handler's lock, so the formatter may reuse a buffer. A probe from another thread
would write into that buffer, and tear a line of the program's file. The probe cannot take the handler's lock, because
the logging call would then wait for the handler's output. So both take a lock that covers only the formatter's call.
Other formatters take no turns, since that call runs the repr of the arguments, which may wait for the program's locks.

A thread has at most one turn, and gives it up while it is in a logging call that the formatter has made. It therefore
never holds a turn while it waits for another turn or for a handler. It may still wait for a lock of the program, or run
a signal handler that joins the listener. So a thread that waits goes on once the holder of the turn seems to be stuck.

A formatter that logs while its buffer is in use is not protected, because that logging call probes it too.
"""
from __future__ import annotations

import sys
import threading
import traceback
from typing import Any

from .._runtime import _fork
from . import _buffers, _history

# A holder counts as stuck after a second. A pause of the whole process, as by Ctrl-Z, uses up only one of the waits.
_WAIT_SECONDS, _MAX_WAITS = 0.1, 10


class _Gate:
    """The lock of one class of formatters, whose objects may share a buffer."""

    def __init__(self) -> None:
        self._lock = threading.RLock()  # a signal handler may log before the turn is in held
        self._turns = 0  # tells a stuck holder from a series of busy ones

    def acquire(self) -> threading.RLock:
        """Wait for a turn, and return the lock to release. A stuck holder is left with a lock that no longer counts."""
        waits = 0
        while True:
            lock, turns = self._lock, self._turns
            if lock.acquire(True, _WAIT_SECONDS):
                self._turns += 1
                return lock
            waits = waits + 1 if turns == self._turns else 0
            if waits >= _MAX_WAITS:
                self._lock = threading.RLock()


_gates: dict[str, _Gate] = {}  # by the name of the class, so that no class is kept alive
held: dict[int, tuple[type, threading.RLock]] = {}  # by thread: the class whose turn it has, and the lock


def needed_by(formatter: Any) -> type | None:
    """Return the class whose turn a call of a formatter needs, or None."""
    kind = type(formatter)
    if hasattr(kind, "__slots__") or not hasattr(formatter, "__dict__"):
        return kind
    attribute_types = tuple(map(type, formatter.__dict__.values()))  # the first call may make the buffer
    return kind if _history.of(formatter).recall(attribute_types, lambda: _buffers.may_share(formatter)) else None


def switch(kind: type | None) -> type | None:
    """Give up this thread's turn, and wait for that of a class of formatters, if one is given.

    Return the class whose turn the thread had. The caller switches back to that in a finally clause.
    """
    thread = threading.get_ident()
    outer, lock = held.pop(thread, (None, None))
    if lock:
        lock.release()
    if kind is not None and not sys.is_finalizing():  # Python may have stopped the holder for good
        gate = _gates.get(kind.__qualname__) or _gates.setdefault(kind.__qualname__, _Gate())
        held[thread] = kind, gate.acquire()
    return outer


def pause() -> type | None:
    """Give up this thread's turn for a logging call. Return its class if a formatter's call is still to be finished.

    A KeyboardInterrupt can skip the switch that ends a turn. Taken again, such a turn would stall others for good.
    """
    kind = switch(None)
    callers = (frame.f_code.co_name for frame, _ in traceback.walk_stack(sys._getframe()))
    return kind if kind and not {"format", "_show"}.isdisjoint(callers) else None  # those two functions take turns


_fork.on_fork(_gates.clear)
_fork.on_fork(held.clear)
