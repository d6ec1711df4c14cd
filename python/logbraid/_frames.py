"""Makes the frames between a logging call and the program's handlers pass for those of logging.

Handlers, filters and formatters find their caller by skipping logging's frames: loguru's bridge and stacklevel by the
file name, structlog by the global __name__. Neither can be told of more frames to skip. The price is that a traceback
shows these functions under logging's file name. Their line numbers are moved past its end, so it shows no source line.

The start-up hook loads a copy of this file, so it imports nothing that Python has not loaded by then.
"""
from __future__ import annotations

import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_CODE_3_7 = """argcount kwonlyargcount nlocals stacksize flags code consts names varnames filename name firstlineno
    lnotab freevars cellvars""".split()
_LINE_OFFSET = 100_000  # line 100079 of logging is line 79 of the function's own file


def hide(*functions: Any) -> None:
    """Change functions in place. Their modules must be fully imported: a later class would get the wrong __module__."""
    file = sys.modules["logging"].Filter.filter.__code__.co_filename
    for function in functions:
        code = function.__code__
        changes: dict[str, Any] = {"co_filename": file}
        if sys.version_info >= (3, 9, 1):
            changes["co_firstlineno"] = _LINE_OFFSET + code.co_firstlineno
        else:  # inspect.stack raises IndexError for a function that begins past the end
            changes["co_lnotab"] = bytes([0, 100]) * (_LINE_OFFSET // 100) + code.co_lnotab
        if hasattr(code, "replace"):
            function.__code__ = code.replace(**changes)
        else:
            parts = [changes.get("co_" + name, getattr(code, "co_" + name)) for name in _CODE_3_7]
            function.__code__ = type(code)(*parts)
        function.__globals__["__name__"] = "logging"
