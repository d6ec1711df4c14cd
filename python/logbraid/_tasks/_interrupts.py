"""Tasks that Ctrl-C or a signal handler's sys.exit unwinds. They leave the table, so each gets a mark for the relay.

Whether the exception will be logged is not known yet. The relay therefore waits a moment, and the mark is removed if
the exception's record names the task. The file is described in internal/worker/ending/markers.go.
"""
from __future__ import annotations

import collections
import contextlib
import io
import logging

from .._dispatch import _handler
from .._transport._relay import system, unpatched
from ._table import Task

_time = unpatched("time")
_last = 0, ""  # the exception's id and its mark; signal handlers run in one thread
_cancelled: collections.deque[tuple[float, Task]] = collections.deque(maxlen=64)  # the latest, with their times


def mark(path: str, task: Task, error: BaseException | None = None, cancelled: float | None = None) -> None:
    """Have the relay log that a task was cut short, now or when it was cancelled. path is that of our files."""
    global _last
    name = f"{path}.{task.id}.cut{'-cancelled' if cancelled else ''}"
    with contextlib.suppress(OSError):
        with io.FileIO(name, "w") as file:
            file.write(b"+" + task.text)
        if cancelled:
            system.utime(name, (cancelled, cancelled))
    if error is not None:
        _last = id(error), name
        _handler.on_exception_sent(_note_record)


def note_cancelled(task: Task) -> None:
    _cancelled.append((_time.time(), task))


def take_cancelled() -> dict[Task, float]:
    """Return the tasks cancelled in the last second, and when. At Ctrl-C asyncio.run cancels all, and then raises.

    Only asyncio's private state tells those from tasks that the program gave up, so their records admit the doubt.
    """
    tasks = {task: at for at, task in _cancelled.copy() if _time.time() - at < 1}
    _cancelled.clear()
    return tasks


def _note_record(record: logging.LogRecord) -> None:
    """Call logged for the exception of a record that "logbraid errors" shows."""
    if record.levelno >= logging.WARNING and isinstance(record.exc_info, tuple) and len(record.exc_info) == 3:
        logged(record.exc_info[1])


def logged(error: object) -> None:
    """Remove the mark of an exception that is in the log with its task's fields."""
    if id(error) == _last[0] and isinstance(error, (KeyboardInterrupt, SystemExit)):
        with contextlib.suppress(OSError):
            system.remove(_last[1])
