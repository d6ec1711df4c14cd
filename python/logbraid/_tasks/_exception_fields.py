"""The fields that an exception takes along from the blocks that it leaves.

A future raises one exception object in all that wait for it. So the fields belong to a raise, not to the object.

Waiters are distinguished by fields of the same name, as in request=1 and request=2. With different names, a record
may get the fields of both. Celery 5.2 wraps a task's exception, so its "raised unexpected" record has none.
"""
from __future__ import annotations

import collections
import contextvars
import json
import sys
import weakref
from threading import RLock, get_ident
from typing import Any, NamedTuple

from .._records import _encode
from .._runtime import _fork, _locks, _signals
from ._block import Block

_ATTRIBUTE = "_logbraid_context"
_lock = RLock()  # for replacing it


class _Raise(NamedTuple):
    fields: dict[str, object]  # with those of source
    own: dict[str, object] = {}  # of the first block that it has left
    blocks: tuple[Block, ...] = ()  # that were open around it
    thread: int = 0
    source: Any = None  # the _Raise in the worker that the exception came from


class _Key:
    """Identifies the last raise of a thread or task, without keeping its values alive."""


_key = contextvars.ContextVar("logbraid raise", default=_Key())


class _Fields(dict):  # type: ignore[type-arg]
    """The fields of the last raise. It has no items, because a program may answer a client with vars(error).

    Its pickle has the fields as JSON values, which cannot fail. They are an attribute of an empty OrderedDict, which
    needs no logbraid to load.
    """

    last = _Raise({})  # stays in a copy that is made from the items, as by dataclasses.asdict
    key: _Key  # of last
    earlier: weakref.WeakKeyDictionary[_Key, _Raise] | None = None  # for other threads and tasks

    def __reduce__(self) -> tuple[Any, ...]:
        return collections.OrderedDict, (), {"fields": json.loads(_encode.fields_object(self.last.fields))}

    def __deepcopy__(self, _: object) -> _Fields:
        return self

    def __bool__(self) -> bool:
        return bool(self.last.fields)


def add(error: BaseException, block: Block, blocks: tuple[Block, ...]) -> bool:
    """Note that error leaves block, one of blocks. Report whether that is the first which this raise leaves."""
    marked = _ATTRIBUTE in vars(error)
    inner = _find(error, block) if marked or _origin(error) is not None else None
    fields, own, source = block.fields, block.fields, inner
    if inner:
        fields = {**fields, **inner.fields}
        if block in inner.blocks or own.keys() == inner.own.keys():  # the latter bounds the chain of sources
            own, source = inner.own, inner.source
    attached = _Fields()
    attached.last, attached.key = _Raise(fields, own, blocks, get_ident(), source), _Key()
    _key.set(attached.key)
    try:
        with _locks.unless_finalizing(_lock):
            previous = vars(error).get(_ATTRIBUTE)
            if isinstance(previous, _Fields):
                attached.earlier = previous.earlier or weakref.WeakKeyDictionary()
                attached.earlier[previous.key] = previous.last
            setattr(error, _ATTRIBUTE, attached)
    except Exception as failure:
        _signals.reraise(failure)  # else its class is frozen
    return not (inner and marked)


def of_exception(error: BaseException | None, raised_in: Block | None = None) -> dict[str, object]:
    """Return the fields of the blocks that an exception has left, or else those of its nearest cause."""
    found = _find(error, raised_in)
    return found.fields if found else {}


def _origin(error: BaseException) -> BaseException | None:
    """Return the cause. The only member of a group counts as one."""
    if sys.version_info >= (3, 11) and isinstance(error, BaseExceptionGroup):
        if error.__cause__ is None and len(error.exceptions) == 1:
            return error.exceptions[0]
    return error.__cause__


def _attached(error: BaseException | None) -> Any:
    """Return the _Fields of an exception, or the fields themselves if it was unpickled."""
    attached = vars(error).get(_ATTRIBUTE) if isinstance(error, BaseException) else None
    return getattr(attached, "fields", attached)


def _find(error: BaseException | None, block: Block | None) -> _Raise | None:
    """Return the last raise of error or of its nearest cause. With a block, skip those that have not led to it."""
    effects = set()
    while isinstance(error, BaseException) and id(error) not in effects and not _attached(error):
        effects.add(id(error))
        error = _origin(error)
    attached = _attached(error)
    if not isinstance(attached, _Fields):
        return _Raise(attached) if attached else None  # unpickled
    key = _key.get()
    mine = attached.last if key is attached.key else None
    if attached.earlier:
        mine = attached.earlier.get(key, mine)
    found = mine or attached.last
    if not block or block.handling == id(error):
        return found
    while found and block not in found.blocks:
        raised_again = found is mine and not effects
        if not (raised_again or _contradicts(found, block.fields)):
            break
        found = found.source
    return found


def _contradicts(other: _Raise, fields: dict[str, object]) -> bool:
    """Report whether a raise was that of another waiter. A pool's thread inherits no block, and may reuse a name."""
    if other.thread != get_ident() and other.own.keys() != fields.keys():
        return False
    shared = other.own.keys() & fields.keys()
    try:
        return [other.own[key] for key in shared] != [fields[key] for key in shared]
    except Exception as error:
        _signals.reraise(error)
        return True  # arrays


def _after_fork() -> None:
    global _lock
    _lock = RLock()


_fork.on_fork(_after_fork)
