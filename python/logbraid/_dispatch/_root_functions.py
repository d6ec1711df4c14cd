"""logbraid.info and its kin. They log to the root logger, but unlike those of logging they never call basicConfig."""
from __future__ import annotations

import logging
import sys
import traceback
from typing import Any, Callable

from .._runtime import _frames


def _root_function(name: str) -> Callable[..., None]:
    def log_to_root(*args: Any, **kwargs: Any) -> None:
        getattr(logging.root, name)(*args, **kwargs)

    _frames.hide(log_to_root)
    log_to_root.__module__ = "logbraid"  # pickle finds it there
    log_to_root.__name__ = log_to_root.__qualname__ = name
    log_to_root.__doc__ = f"Call the root logger's method {name}. This configures nothing."
    return log_to_root


debug, info, warning, error, critical, exception, log = map(
    _root_function, ["debug", "info", "warning", "error", "critical", "exception", "log"])


def is_caller() -> bool:
    """Report whether the call is one of these functions, or one of logging's that would call basicConfig."""
    functions = [logging.warning, logging.error, logging.critical, logging.log, info]
    codes = [getattr(each, "__code__", None) for each in functions]
    return any(frame.f_code in codes for frame, _ in traceback.walk_stack(sys._getframe()))
