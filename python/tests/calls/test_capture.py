"""capture= leaves a library's own hooks working."""
from __future__ import annotations

import sys
import warnings
from typing import Any

import logbraid


def test_own_showwarning_is_one_frame_deeper(logged: list[Any]) -> None:
    callers = []
    warnings.simplefilter("always")
    warnings.showwarning = lambda *_: callers.append(sys._getframe(3).f_code.co_filename)
    logbraid.setup_logging(capture=["warnings"])
    warnings.warn("careful")
    assert callers == [__file__]
    assert [record["msg"] for record in logged] == ["UserWarning: careful"]
