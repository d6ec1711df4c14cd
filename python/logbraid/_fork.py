"""Resets the state that a forked process must not share with its parent.

Python's hook does not run after a fork in C, such as uWSGI's. So each way into the module calls check first.
"""
from __future__ import annotations

import os
import threading
from typing import Callable

from ._relay import system

pid: int = system.getpid()  # of the process that the module's state belongs to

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
    if system.getpid() != pid:
        _reset()


def _reset() -> None:
    global pid, _progress
    own = system.getpid()
    progress = _progress.setdefault(own, _Progress())
    _progress = {own: progress}  # a descendant may get the pid of an ancestor that has ended
    with progress.lock:
        for reset in _resets:
            if reset not in progress.done:
                reset()  # if a signal handler raises or logs meanwhile, the next check repeats it
                progress.done.append(reset)
        pid = own


def _after_fork() -> None:
    _progress.clear()  # in a new PID namespace, a child may have its parent's pid
    _reset()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
