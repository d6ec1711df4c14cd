"""Recognizes the formatters that cannot mask, because only the code of logging or of a known library gets the record.

A program may replace a method at any time: on logging.Formatter, on a subclass or on one object. So a verdict on a
class holds only while the members of that class and of its bases are unchanged.
"""
from __future__ import annotations

import logging
from types import FunctionType
from typing import Any, NamedTuple

# Packages whose formatters only lay a record out.
STOCK = frozenset("""builtins logging absl celery colorlog coloredlogs dill django gunicorn kombu optuna _pytest
    pythonjsonlogger rich structlog tornado traitlets uvicorn""".split())
METHODS = frozenset(["format", "formatMessage", "formatException", "formatStack"])
_HARMLESS_METHODS = frozenset(["converter", "formatTime"])  # they never get a record's text
_MAX_CLASSES = 256


class _Verdict(NamedTuple):
    members: list[Any]  # a live view for the class and for each base
    snapshot: list[dict[str, Any]]  # of those views
    methods: frozenset[str]  # the names that an object must not have as attributes


_layouts: dict[type, _Verdict] = {}


def or_default(formatter: Any) -> Any:
    return getattr(logging, "_defaultFormatter") if formatter is None else formatter


def is_layout(formatter: Any) -> bool:
    """Report whether a formatter is known not to mask. Each log call asks this, so it examines no new class."""
    if formatter is None:
        formatter = logging._defaultFormatter  # type: ignore[attr-defined]
    verdict = _layouts.get(type(formatter))
    if verdict is None:
        return False
    members, snapshot, methods = verdict
    return members == snapshot and methods.isdisjoint(formatter.__dict__)


def is_custom(formatter: Any) -> bool:
    """Report whether the program's code may get a record's text in a formatter."""
    kind = type(formatter)
    if "format" in kind.__dict__ and not is_stock(kind):  # the usual case
        return True
    if any(map(_has_custom_method, kind.__mro__[:-1])):
        return True
    if not issubclass(kind, logging.Formatter):
        return not is_stock(kind)
    members = [vars(each) for each in kind.__mro__[:-1]]
    methods = frozenset(name for each in members for name, value in each.items() if _is_method(name, value))
    if not methods.isdisjoint(vars(formatter)):
        return True
    if hasattr(formatter, "processors"):  # structlog's
        return not all(map(is_stock, [*formatter.processors, *(getattr(formatter, "foreign_pre_chain", None) or ())]))
    if len(_layouts) >= _MAX_CLASSES:
        _layouts.clear()
    _layouts[kind] = _Verdict(members, [each.copy() for each in members], methods)
    return False


def replaced_methods(kind: type) -> dict[str, Any]:
    """Return the functions that the program has assigned to a library's class in place of its methods."""
    methods = {name: value for name, value in vars(kind).items() if name in METHODS and is_stock(kind)}
    return {name: value for name, value in methods.items() if not _is_stock_method(name, value)}


def is_stock(thing: object) -> bool:
    return (getattr(thing, "__module__", None) or "").partition(".")[0] in STOCK


def _is_method(name: str, value: object) -> bool:
    if name in METHODS or name == "__getattr__":
        return True
    return hasattr(value, "__get__") and not name.startswith("__") and name not in _HARMLESS_METHODS


def _has_custom_method(kind: type) -> bool:
    stock = is_stock(kind)
    for name, value in vars(kind).copy().items():
        if _is_method(name, value) and not (stock and _is_stock_method(name, value)):
            return True
    return False


def _is_stock_method(name: str, value: object) -> bool:
    """A function's globals tell where it was written. Its __module__ does not, because functools.wraps sets that."""
    if type(value) is not FunctionType:
        return name not in METHODS
    return str(value.__globals__.get("__name__")).partition(".")[0] in STOCK


is_custom(logging.Formatter())  # so that the first record takes the short path too
