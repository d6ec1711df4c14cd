"""Observes the exit status of the program, by replacing the attribute "code" of the built-in class SystemExit.

Python gives the status to no hook or exit handler. But it reads that attribute in order to exit, and only then is
there no Python code running. Replacing it relies on how CPython stores a class's attributes, so it is done only on the
tested versions, and undone unless it works. The status is unknown then, and for a subclass which defines its own
"code". Before Python 3.12 it is also unknown if the program has looked up sys.exit before it imported logbraid.

Where the class must be left alone, _exit_calls observes the calls of sys.exit instead.
"""
from __future__ import annotations

import _signal  # type: ignore[import]  # libraries replace signal.signal
import atexit
import functools
import gc
import os
import sys
from types import MemberDescriptorType
from typing import Any

from . import _exit_calls, _signals

_IS_TESTED_PYTHON = (sys.implementation.name == "cpython" and (3, 7) <= sys.version_info[:2] <= (3, 14)
                     and "free-threading" not in sys.version)

# A development server exits with this status to be started again. Its module sets the variable in that process.
_RELOAD_STATUS = 3
_RELOADERS = ("django.utils.autoreload", "RUN_MAIN"), ("werkzeug._reloader", "WERKZEUG_RUN_MAIN")


class _Code:
    """Stands in for the built-in descriptor. It uses no global, since the class outlives the names of modules.

    A property would not do: SystemExit.code would return it, which a dataclass takes for a default value. Python 3.12
    also calls a property's function through a cache that only a change of the class's version would clear.
    """

    def __init__(self) -> None:
        self.plain: Any = vars(SystemExit).get("code")
        self.was_read = False
        self.at_exit: object = None
        self._getframe = sys._getframe

    def __get__(self, error: SystemExit | None, kind: type | None = None) -> object:
        value = self.plain.__get__(error, kind)
        self.was_read = True
        if self._getframe().f_back is None:
            self.at_exit = value
        return value

    def __set__(self, error: SystemExit, value: object) -> None:
        self.plain.__set__(error, value)

    def __delete__(self, error: SystemExit) -> None:
        self.plain.__delete__(error)


def _in_main_thread_of_main_interpreter() -> bool:
    """Only there does signal.signal go on to check the handler. Python 3.7 asks for the thread alone."""
    try:
        _signal.signal(_signal.SIGINT, None)
    except (TypeError, ValueError) as error:
        return isinstance(error, TypeError)
    return False


_code = _Code()
# Before Python 3.12 all interpreters of a process share the class, so it is left to the main one. In 3.10 and 3.11
# each has its own cache, which would point to the descriptor of an interpreter that has ended.
OWNS_CLASS = _IS_TESTED_PYTHON and (sys.version_info >= (3, 12) or _in_main_thread_of_main_interpreter())


def code() -> object:
    """Return the code of the SystemExit that is ending the program, or None."""
    return _code.at_exit if OWNS_CLASS else _exit_calls.code


def status() -> int:
    """Return the exit status that code stands for. It is 0 if unknown, and for the reload of a development server."""
    value = code()
    if not isinstance(value, int):
        return int(value is not None)
    reloads = any(module in sys.modules and os.environ.get(variable) == "true" for module, variable in _RELOADERS)
    return 0 if reloads and value == _RELOAD_STATUS else value


@functools.lru_cache(None)
def watch() -> None:
    """Replace the attribute until the exit handlers run, if that works."""
    if not OWNS_CLASS or type(_code.plain) is not MemberDescriptorType:
        return
    try:
        clear_caches = getattr(sys, "_clear_internal_caches", None) or sys._clear_type_cache
        members, = gc.get_referents(vars(SystemExit))  # the dict behind the read-only view
    except Exception as error:  # an audit hook may refuse
        _signals.reraise(error)
        return
    if type(members) is not dict or members.get("code") is not _code.plain:
        return

    def install(descriptor: object) -> None:
        members["code"] = descriptor
        clear_caches()

    atexit.register(install, _code.plain)  # the class may outlive this interpreter
    install(_code)
    if not _works():
        install(_code.plain)


def _works() -> bool:
    """Report whether reading the attribute reaches our descriptor, and whether it behaves as the built-in one does."""
    probe: Any = SystemExit(3)
    try:
        values = [probe.code]
        probe.code = 4
        values.append(probe.code)
        del probe.code
        values.append(probe.code)
    except Exception as error:
        _signals.reraise(error)
        return False
    return _code.was_read and values == [3, 4, None] and not vars(probe)
