"""Encodes a list or dict of plain data with the json module, which takes half the time of _encode's own loop.

json would print the content of a subclass that hides a secret, and has no limit on size or depth. So a value is checked
first, without running any code of the program. The result is the text that _encode would make.
"""
from __future__ import annotations

import json
from typing import Any

from .._runtime import _signals

# These also bound the work that is wasted on a value with a cycle.
_MAX_DEPTH = 8
_MAX_SIZE = 100_000  # elements and characters

_SCALARS = float, int, bool, type(None)
_STORED_AS_TEXT = ("datetime", "datetime"), ("datetime", "date"), ("decimal", "Decimal"), ("uuid", "UUID")
_encoder = json.JSONEncoder(ensure_ascii=False, check_circular=False, allow_nan=False, separators=(",", ":"),
                            default=str)


def encode(value: object, room: int) -> str | None:
    """Return None unless a value is plain data, and fits into room characters."""
    if not _is_plain(value):
        return None
    try:
        text = _encoder.encode(value)
    except ValueError as error:  # NaN, infinity, or an integer with too many digits
        _signals.reraise(error)
        return None
    return text if len(text) <= room else None


def _is_plain(value: object) -> bool:
    size = 0
    level: list[Any] = [value]
    for _ in range(_MAX_DEPTH):
        inner: list[Any] = []
        for each in level:
            kind = type(each)
            if kind is str:
                size += len(each)
            elif kind is dict or kind is list or kind is tuple:
                size += len(each)
                if size > _MAX_SIZE:
                    return False
                if kind is dict:
                    for key in each:
                        if type(key) is not str:
                            return False
                        size += len(key)
                inner += each.values() if kind is dict else each
            elif kind not in _SCALARS and (kind.__module__, kind.__qualname__) not in _STORED_AS_TEXT:
                return False
        if not inner:
            return size <= _MAX_SIZE
        level = inner
    return False
