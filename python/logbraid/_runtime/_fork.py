"""Resets the state that a forked process must not share with its parent.

Python's hook does not run after a fork in C, such as uWSGI's. So each way into the module calls check first.

Until its first logging call or block, a crash of such a process is attributed to its parent. Under a wrapper, its
prints keep the parent's pid.
"""
from __future__ import annotations

import mmap
import os
import sys
import threading
from typing import Callable

from . import _locks
from ._descriptor import system

_MADV_WIPEONFORK = 18  # of <sys/mman.h>, since Linux 4.14


def _advise(page: mmap.mmap, advice: int) -> bool:
    try:
        page.madvise(advice)
        return True
    except OSError:
        return False


def _byte_that_forks_clear() -> mmap.mmap | None:
    has_madvise = sys.implementation.name == "cpython" and sys.version_info >= (3, 8)  # PyPy's cannot report an error
    if sys.platform != "linux" or not has_madvise:
        return None
    page = mmap.mmap(-1, 1, flags=mmap.MAP_PRIVATE)
    ignores_advice = _advise(page, -1)  # an emulator may accept anything
    if ignores_advice or not _advise(page, _MADV_WIPEONFORK):
        return None
    page[0] = 1
    return page


pid: int = system.getpid()  # of the process that the module's state belongs to
# While this byte is set, pid is current. Asking for the pid can double the cost of a block.
current: mmap.mmap | bytes = _byte_that_forks_clear() or b"\0"

_resets: list[Callable[[], None]] = []


class _Progress:
    """The resets that a process has run. Several of its threads may notice the fork at once."""

    def __init__(self) -> None:
        self.lock = threading.RLock()
        self.done: list[Callable[[], None]] = []


_progress: dict[int, _Progress] = {}  # by pid


def on_fork(reset: Callable[[], None]) -> None:
    """Have each forked process call a function, which must neither log nor take a lock."""
    _resets.append(reset)


def check() -> None:
    """Run the resets if the pid has changed."""
    if not current[0] and system.getpid() != pid:
        _reset()


def _reset() -> None:
    global pid, _progress
    own = system.getpid()
    progress = _progress.setdefault(own, _Progress())
    _progress = {own: progress}  # a descendant may get the pid of an ancestor that has ended
    with _locks.unless_finalizing(progress.lock):
        for reset in _resets:
            if reset not in progress.done:
                reset()  # if a signal handler raises or logs meanwhile, the next check repeats it
                progress.done.append(reset)
        pid = own
        if not isinstance(current, bytes):
            current[0] = 1


def _after_fork() -> None:
    _progress.clear()  # in a new PID namespace, a child may have its parent's pid
    _reset()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
