"""Exceptions of the program's signal handlers, such as a time limit. They can surface on any line of ours.

Python's own LogRecord discards one that is raised while it looks up the process name, which it does once
multiprocessing is imported. logging.logMultiprocessing = False turns that lookup off.
"""
from __future__ import annotations

import traceback


def from_handler(error: BaseException) -> bool:
    """A handler is called with the frame that it interrupts. It may have unregistered itself since."""
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    for caller, frame in zip(frames, frames[1:]):
        for value in list(frame.f_locals.values()):
            last_argument = value[-1] if type(value) is tuple and value else value
            if last_argument is caller:
                return True
    return False


def is_interrupt(error: BaseException) -> bool:
    return isinstance(error, KeyboardInterrupt) or isinstance(error, SystemExit) and from_handler(error)


def reraise(error: BaseException) -> None:
    """Begin an except clause with this, also one for OSError: that includes TimeoutError."""
    if from_handler(error):
        raise error
