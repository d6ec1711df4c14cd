"""Makes the frames between a logging call and the program's handlers pass for those of logging.

Handlers, filters and formatters find their caller by skipping logging's frames: loguru's bridge and stacklevel by the
file name, structlog by the global __name__. Neither can be told of more frames to skip. The price is that a traceback
shows these functions, with their own names and line numbers, under logging's file name and with its source lines.

The start-up hook loads a copy of this file, so it imports nothing that Python has not loaded by then.
"""
from __future__ import annotations

import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_CODE_3_7 = """argcount kwonlyargcount nlocals stacksize flags code consts names varnames filename name firstlineno
    lnotab freevars cellvars""".split()


def hide(*functions: Any) -> None:
    """Change functions in place. Their modules must be fully imported: a later class would get the wrong __module__."""
    file = sys.modules["logging"].Filter.filter.__code__.co_filename
    for function in functions:
        code = function.__code__
        if hasattr(code, "replace"):
            function.__code__ = code.replace(co_filename=file)
        else:
            parts = [file if name == "filename" else getattr(code, "co_" + name) for name in _CODE_3_7]
            function.__code__ = type(code)(*parts)
        function.__globals__["__name__"] = "logging"
