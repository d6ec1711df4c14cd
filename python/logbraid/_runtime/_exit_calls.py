"""Observes the exit status that a call of sys.exit gives, where _exit_status must leave the class SystemExit alone.

If no Python code is running when the call's exception is freed, the program has not caught it. The status stays unknown
after "raise SystemExit", and if something keeps the exception, as asyncio.run does. If an except block changes the
status without another call, the status of the call is reported.
"""
from __future__ import annotations

import sys
import threading
from typing import Any, Dict

COUNTS_REFERENCES = sys.implementation.name == "cpython"  # PyPy frees the exception too late

code: object = None  # the argument of the call that is ending the program
_call_count = 0


def follow(error: SystemExit) -> None:
    """Set code if this new exception ends the program."""
    global _call_count
    main = threading.main_thread()
    if threading.get_ident() == main.ident and main.is_alive():  # an exit handler cannot set the status
        _call_count += 1
        error.__dict__ = _Attributes(_call_count, error.code)


class _Attributes(Dict[str, Any]):
    """Holds the attributes of a SystemExit, and so is freed with it. An exception cannot have a weak reference."""

    def __init__(self, call: int, argument: object) -> None:
        self._call = call
        self._argument = argument

    def __del__(self, getframe: Any = sys._getframe) -> None:  # the names of modules may be gone
        global code
        # Only the last call counts, since a caught exception may be the __context__ of the one that ends the program.
        if self._call == _call_count and getframe().f_back is None:
            code = self._argument

    def __reduce__(self) -> tuple[object, ...]:
        return dict, (dict(self),)  # a copy of the exception ends nothing
