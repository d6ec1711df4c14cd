"""Makes the frames between a logging call and the program's handlers pass for those of logging.

Handlers, filters and formatters find their caller by skipping logging's frames: loguru's bridge and stacklevel by the
file name, structlog by the global __name__. Neither can be told of more frames to skip. The price is that a traceback
shows these functions under logging's file name. All their code is placed on one def line there: any other line would
look as if it had run, and traceback viewers fail on a line that the file does not have.

The start-up hook loads a copy of this file, so it imports nothing that Python has not loaded by then.
"""
from __future__ import annotations

import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import CodeType
    from typing import Any

_CODE_3_7 = """argcount kwonlyargcount nlocals stacksize flags code consts names varnames filename name firstlineno
    lnotab freevars cellvars""".split()
_NO_COLUMNS = 0x80 | 13 << 3  # begins an entry for one code unit; see Objects/locations.md of CPython 3.11


def hide(*functions: Any) -> None:
    """Change functions in place. Their modules must be fully imported: a later class would get the wrong __module__."""
    logging = sys.modules["logging"]
    # Profilers tell functions apart by file, line and name, so this one has a name that none of ours has.
    anchor = logging.Logger.log
    if getattr(anchor, "__globals__", None) is not vars(logging):  # the program has replaced it
        anchor = logging.Filter.filter
    for function in functions:
        code = function.__code__
        changes = {"co_filename": anchor.__code__.co_filename, **_on_one_line(code, anchor.__code__.co_firstlineno)}
        if hasattr(code, "replace"):
            function.__code__ = code.replace(**changes)
        else:
            parts = [changes.get("co_" + name, getattr(code, "co_" + name)) for name in _CODE_3_7]
            function.__code__ = type(code)(*parts)
        function.__globals__["__name__"] = "logging"


def _on_one_line(code: CodeType, line: int) -> dict[str, Any]:
    """Return the attributes of a code object that put each of its instructions on that line."""
    if sys.version_info < (3, 10):
        return {"co_firstlineno": line, "co_lnotab": b""}
    if sys.implementation.name != "cpython":
        return {}  # its table has a format of its own; logging's file is longer than any of ours
    # An entry covers two bytes of code, and adds 0 to the line.
    entry = bytes([_NO_COLUMNS if sys.version_info >= (3, 11) else 2, 0])
    return {"co_firstlineno": line, "co_linetable": entry * (len(code.co_code) // 2)}
