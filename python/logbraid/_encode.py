"""A LogRecord as the JSON object that internal/format/parse/exact.go reads."""
from __future__ import annotations

import json
import logging
import math
import numbers
import os
import traceback
from typing import Callable

_quote: Callable[[str], str] = getattr(json.encoder, "encode_basestring")

_BUILT_IN = frozenset(vars(logging.LogRecord("", 0, "", 0, "", None, None)))
_NOT_EXTRA = _BUILT_IN | {"message", "asctime"}  # the formatters of other handlers add these
_CALLER = os.environ.get("LOGBRAID_CALLER", "").lower() in ("1", "t", "true")
_MAX_DEPTH = 32


def _text(value: object) -> str:
    try:
        return str(value)
    except Exception:
        return f"<unprintable {type(value).__name__}>"


def _value(value: object, parents: tuple[int, ...] = ()) -> str:
    """Return valid JSON for anything: NaN, cycles and objects whose __str__ raises."""
    try:
        if isinstance(value, str):
            return _quote(value)
        if isinstance(value, bool):
            return "true" if value else "false"
        if isinstance(value, int):
            return int.__repr__(value)
        if isinstance(value, float):
            if math.isfinite(value):
                return float.__repr__(value)
            return '"NaN"' if math.isnan(value) else '"+Inf"' if value > 0 else '"-Inf"'
        if value is None:
            return "null"
        if isinstance(value, (dict, list, tuple, set, frozenset)):
            if id(value) in parents or len(parents) == _MAX_DEPTH:
                return '"..."'
            parents += (id(value),)
            if isinstance(value, dict):
                members = {_text(k): _value(v, parents) for k, v in value.items()}
                return "{" + ",".join([f"{_quote(k)}:{v}" for k, v in members.items()]) + "}"
            return "[" + ",".join([_value(v, parents) for v in value]) + "]"
        if isinstance(value, numbers.Real):  # NumPy's scalars
            return _value(int(value) if isinstance(value, numbers.Integral) else float(value))
    except Exception:
        pass
    return _quote(_text(value))


def _exception(record: logging.LogRecord) -> str:
    members, stack = "", record.exc_text or ""
    if record.exc_info and record.exc_info[0] is not None:
        kind, error, trace = record.exc_info
        name = kind.__qualname__
        if kind.__module__ not in ("builtins", "__main__", "__mp_main__"):
            name = f"{kind.__module__}.{name}"
        text = _text(error)
        members = f',"error_type":{_quote(name)},"error":{_quote(name + ": " + text if text else name)}'
        stack = stack or "".join(traceback.format_exception(kind, error, trace)).rstrip("\n")
    stack = "\n".join(filter(None, (stack, record.stack_info)))
    return f'{members},"stack":{_quote(stack)}'


def encode(record: logging.LogRecord) -> bytes:
    """Encode a record. Arguments that do not fit their format are kept beside it."""
    fields = []
    try:
        message = record.getMessage()
    except Exception as error:
        message = _text(record.msg)
        fields.append(f'"args":{_value(record.args)},"format_error":{_quote(_text(error))}')
    attributes = record.__dict__
    if len(attributes) > len(_BUILT_IN):
        for key in list(attributes)[len(_BUILT_IN):]:  # in the order of their creation
            if key not in _NOT_EXTRA:
                value = attributes[key]
                kind = type(value)
                if not ((kind is int or kind is float) and -1e18 < value < 1e18):  # whose text is JSON already
                    value = _quote(value) if kind is str else _value(value)
                fields.append(f"{_quote(str(key))}:{value}")
    rest = ',"fields":{' + ",".join(fields) + "}" if fields else ""
    if record.exc_info or record.exc_text or record.stack_info:
        rest += _exception(record)
    if _CALLER:
        rest += ',"caller":' + _quote(f"{record.pathname}:{record.lineno}")
    return (
        f'{{"time":{int(record.created * 1e6)},"level":{int(record.levelno or 0)},'
        f'"logger":{_quote(record.name or "")},"msg":{_quote(message)}{rest}}}'
    ).encode("utf-8", "backslashreplace")
