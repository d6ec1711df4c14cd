"""Fields that hold for a block of code.

They become attributes of each LogRecord as it is made, like those of extra, so every filter and formatter sees them.
"""
from __future__ import annotations

import contextvars
import json
import logging
import os
from typing import Any, Callable

from . import _encode, _state

_ATTRIBUTE = "_logbraid_context"  # of an exception that has left a block

_current: contextvars.ContextVar[_Block | None] = contextvars.ContextVar("logbraid", default=None)
_installed = False

before_carrying: Callable[[], None] | None = None  # called when an exception leaves a block


class context:
    """Put fields on every record that is made in a with block, by any logger.

        with logbraid.context(trial=17):
            ...

    Blocks nest, and an asyncio task keeps those in which it was created. A child process starts without any. A call's
    own extra wins. An exception that leaves the block takes the fields along, to the record that has it as exc_info.
    """

    def __init__(self, **fields: object) -> None:
        if not _encode._NOT_EXTRA.isdisjoint(fields):
            taken = min(_encode._NOT_EXTRA.intersection(fields))
            raise ValueError(f"{taken!r} is an attribute of every LogRecord; give the field another name")
        self._own = fields
        self._open: list[_Block] = []  # several, if the object is used by more than one with statement at a time

    def __enter__(self) -> None:
        install()
        block = _Block(self._own, _current.get())
        self._open.append(block)
        _current.set(block)

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        block = _current.get()
        if block and block in self._open:
            self._open.remove(block)
            outer = block.outer
            while outer and outer.abandoned:
                outer = outer.outer
            _current.set(outer)
        else:  # a generator is closed inside a later block or by another task, or this is a forked child
            block = self._open.pop()
            block.abandoned = True
        if block.slot:
            block.slot.release()
        if error is not None:
            _carry(error, block.fields)


class _Block:
    """One execution of a with statement."""

    __slots__ = ("fields", "outer", "abandoned", "slot")

    def __init__(self, own: dict[str, object], outer: _Block | None) -> None:
        self.fields: dict[str, object] = {**outer.fields, **own} if outer else own
        self.outer, self.abandoned = outer, False
        self.slot: _state.Slot | None = _state.note(self.fields, outer.slot if outer else None)


class _Carried(dict):  # type: ignore[type-arg]
    """The fields of an exception. They are pickled as JSON, which cannot fail and needs no logbraid to load."""

    def __reduce__(self) -> tuple[Callable[[str], Any], tuple[str]]:
        return json.loads, (_encode._value(self),)


def _carry(error: BaseException, fields: dict[str, object]) -> None:
    if before_carrying:
        before_carrying()
    try:
        setattr(error, _ATTRIBUTE, _Carried({**fields, **of_exception(error)}))
    except Exception:
        pass  # its class is frozen


def of_exception(error: BaseException | None) -> dict[str, object]:
    """Return the fields of the blocks that an exception has left, or else those of its nearest cause."""
    seen = set()
    while isinstance(error, BaseException) and id(error) not in seen:
        fields: dict[str, object] | None = vars(error).get(_ATTRIBUTE)
        if fields:
            return fields
        seen.add(id(error))
        error = error.__cause__
    return {}


def apply(record: logging.LogRecord) -> None:
    """Add the fields that a record lacks. Logger.makeRecord does this; call it for a record that is made otherwise."""
    block = _current.get()
    fields = block.fields if block else {}
    if isinstance(record.exc_info, tuple) and len(record.exc_info) == 3:
        fields = {**fields, **of_exception(record.exc_info[1])}
    add = record.__dict__.setdefault
    for key, value in fields.items():
        add(key, value)


def install() -> None:
    """Wrap Logger.makeRecord. A record factory would not do: extra may not overwrite what that has set."""
    global _installed
    if _installed:
        return
    _installed = True
    plain = logging.Logger.makeRecord

    def makeRecord(self: Any, name: Any, level: Any, fn: Any, lno: Any, msg: Any, args: Any, exc_info: Any,
                   func: Any = None, extra: Any = None, sinfo: Any = None) -> logging.LogRecord:
        record = plain(self, name, level, fn, lno, msg, args, exc_info, func, extra, sinfo)  # faster than *args
        if exc_info or _current.get():
            apply(record)
        return record

    setattr(logging.Logger, "makeRecord", makeRecord)


def _after_fork() -> None:
    """A pool reuses its workers, so they must not keep the block in which the pool happened to start them."""
    global _current
    _current = contextvars.ContextVar("logbraid", default=None)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
