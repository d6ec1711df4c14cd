"""capture=: logs the calls of libraries that do not go through logging. Each also does what it does alone."""
from __future__ import annotations

import importlib
import logging
import warnings
from typing import Iterable

from .._dispatch import _unlogged
from .._transport import _console
from ._record import log

_NAMES = ("loguru", "structlog", "warnings")

active: list[str] | None = None  # None until the program has given capture=


def checked(names: Iterable[str]) -> list[str]:
    """Return the argument capture as a list, or raise if one of its libraries cannot be captured."""
    names = [names] if isinstance(names, str) else list(names)
    for name in names:
        if name not in _NAMES:
            raise ValueError(f"cannot capture {name!r}; capture takes a list of {', '.join(map(repr, _NAMES))}")
        importlib.import_module(name)
    return names


def install(names: list[str] | None) -> None:
    """Capture these libraries, in addition to earlier ones."""
    global active
    if names is None:
        return
    earlier = active or []
    new = [name for name in _NAMES if name in names and name not in earlier]
    active = earlier + new
    if active:
        _console.allow_muting()
    if "loguru" in new:
        from . import _loguru

        _loguru.install()
    if "structlog" in new:
        from . import _structlog

        _structlog.install()
    # Also if it is not new: catch_warnings restores the old function.
    if "warnings" in active and not isinstance(warnings.showwarning, _console.ShowWarning):
        warnings.showwarning = _console.ShowWarning(warnings.showwarning, _log_warning)


def check_uncaptured() -> None:
    """Log a notice for each library that the program uses and has not decided on."""
    if active is None:
        _unlogged.check_loguru()
        _unlogged.check_structlog()


def _log_warning(message: Warning | str, category: type[Warning], filename: str, lineno: int) -> None:
    log("py.warnings", logging.WARNING, f"{category.__name__}: {message}",
        {"category": category.__name__, "file": filename, "line": lineno}, pathname=filename, lineno=lineno)
