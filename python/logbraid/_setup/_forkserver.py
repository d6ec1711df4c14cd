"""The fork server of multiprocessing, which imports the script and its preloaded modules, and so may set up logging.

It outlives the script. While it had a pipe the log would stay open, and the end of a container would cut it off.
"""
from __future__ import annotations

import os
import sys
import traceback

from .._runtime import _processes
from .._transport import _pipe

_MODULES = [f"{package}.forkserver" for package in _processes.PACKAGES]


def is_caller() -> bool:
    """Report whether the caller runs in a fork server itself, and not in one of its children."""
    frames = traceback.walk_stack(sys._getframe())
    functions = {frame.f_code.co_name for frame, _ in frames if frame.f_globals.get("__name__") in _MODULES}
    return "main" in functions and "_serve_one" not in functions


def release_pipe() -> None:
    """Give up the pipe now, and after each fork, since the rest of the imports may log."""
    server = os.getpid()

    def release() -> None:
        if os.getpid() == server:
            _pipe.disconnect()

    release()
    os.register_at_fork(after_in_parent=release)
