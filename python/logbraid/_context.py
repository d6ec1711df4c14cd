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
from ._table import Task

_ATTRIBUTE = "_logbraid_context"  # of an exception that has left a block

# The blocks of this thread or task, outermost first.
_current: contextvars.ContextVar[tuple[_Block, ...]] = contextvars.ContextVar("logbraid", default=())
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
        # Several, if the object is used by more than one with statement at a time.
        self._open: dict[_Block, contextvars.Token[tuple[_Block, ...]]] = {}

    def __enter__(self) -> None:
        install()
        outer = _current.get()
        block = _Block(self._own, outer)
        self._open[block] = _current.set((*outer, block))

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        # With generators, blocks end in any order, and in any thread or task.
        blocks = _current.get()
        block = ([each for each in blocks if each in self._open] or list(self._open))[-1]
        try:
            _current.reset(self._open.pop(block))
        except ValueError:  # it began in another thread or task, or before a fork
            block.abandoned = True
        _current.set(tuple([each for each in blocks if each is not block and not each.abandoned]))
        if block.task:
            innermost = error is not None and _ATTRIBUTE not in vars(error)
            _state.end(block.task, error if innermost else None)
        if error is not None:
            _carry(error, block.fields)


class _Block:
    """One execution of a with statement."""

    __slots__ = ("own", "fields", "abandoned", "task")

    def __init__(self, own: dict[str, object], outer: tuple[_Block, ...]) -> None:
        self.own, self.abandoned = own, False
        self.fields: dict[str, object] = {**_fields(outer), **own} if outer else own
        self.task: Task | None = _state.begin(self.fields, outer[-1].task if outer else None)


def _fields(blocks: tuple[_Block, ...]) -> dict[str, object]:
    fields: dict[str, object] = {}
    for block in blocks:
        if not block.abandoned:
            fields.update(block.own)
    return fields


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
    fields = _fields(_current.get())
    if isinstance(record.exc_info, tuple) and len(record.exc_info) == 3:
        fields.update(of_exception(record.exc_info[1]))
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
    _current = contextvars.ContextVar("logbraid", default=())


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
