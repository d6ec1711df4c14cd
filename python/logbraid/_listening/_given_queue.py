"""Reads the queue of queue=. A worker that feeds a queue of multiprocessing cannot exit until that is read.

A process that has the set-up has logged its records already, so these are discarded. Those of any other are logged.

The reader polls instead of waiting for a sentinel: a worker that a pool has terminated may hold the queue's write lock.
"""
from __future__ import annotations

import logging
import multiprocessing
import threading
import time
from typing import Any, Callable

from .._masking import _queues
from .._records._encode import SENT
from .._runtime import _processes
from .._transport import _notice
from . import _listener

_POLL = 0.1  # seconds
_TIMEOUT = 5.0  # seconds without progress; a killed worker may have left half a record
_KEY = "logbraid_queue"

_reader: threading.Thread | None = None
_emptied = threading.Event()  # clear while a flush waits
_received = 0


def start(queue: Any, receive: Callable[[logging.LogRecord], object]) -> None:
    """Read queue instead of any earlier one, unless this process, a parent or a QueueListener has it."""
    global _reader, _emptied
    has_reader = _is_given(queue) or any(each.queue is queue for each in _queues.listeners())
    if has_reader or hasattr(queue, "logbraid_queue"):
        return
    flush()
    _config()[_KEY] = _name(queue)
    _emptied = threading.Event()
    _reader = threading.Thread(target=_read, args=(queue, receive, _emptied), name="logbraid-queue", daemon=True)
    _reader.start()
    for priority in 20, -90:  # before a Manager ends, and between the children's end and that of handlers=
        _processes.after_children(flush, priority)


def release(queue: Any) -> None:
    """Stop reading queue, because a QueueListener is about to."""
    if _reader and _is_given(queue):
        del _config()[_KEY]
        _reader.join(_TIMEOUT)


def flush() -> None:
    """Wait until the queue is empty. It is still read afterwards, so that a worker that outlives this call can exit."""
    before = -1
    while before != _received and _reader and _reader.is_alive():  # it is not in a forked child
        before = _received
        _emptied.clear()
        if _emptied.wait(_TIMEOUT):
            return


def is_fed_by(handler: Any) -> bool:
    """Report whether a handler is a QueueHandler whose queue this process or a parent reads."""
    return _queues.is_queue(handler) and _is_given(handler.queue)


def _is_given(queue: Any) -> bool:
    return bool(_config().get(_KEY) == _name(queue))


def _name(queue: Any) -> str | int:
    return _queues.shared_name(queue) or id(queue)  # only a fork can pass on a queue without a name


def _config() -> Any:
    """Return the dictionary that multiprocessing copies into each child."""
    return getattr(multiprocessing.current_process(), "_config", {})


def _read(queue: Any, receive: Callable[[logging.LogRecord], object], emptied: threading.Event) -> None:
    global _received
    from queue import Empty

    while _is_given(queue):
        flushing = not emptied.is_set()
        try:
            record = queue.get(not flushing, _POLL)
            if isinstance(record, logging.LogRecord) and SENT not in vars(record):
                _listener.deliver(record, receive)
                _received += 1
            if hasattr(queue, "task_done"):
                queue.task_done()
        except Empty:
            if flushing:
                emptied.set()
        except Exception as error:
            if isinstance(error, (EOFError, OSError)) or getattr(queue, "_closed", False):
                break  # its Manager has ended, or the program has closed it
            _notice.once(f"cannot read a record from queue=: {type(error).__name__}")
            time.sleep(_POLL)
    emptied.set()
