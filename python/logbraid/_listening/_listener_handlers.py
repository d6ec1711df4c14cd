"""Recognizes the handlers of handlers= where they are on a logger too. Only the main process's listener runs them.

A child can distinguish two handlers of the same class and file only if the program has set their names.
"""
from __future__ import annotations

import logging
import os

from .._masking import _filters, _masks, _queues
from . import _listener

_handlers: list[logging.Handler] = []  # a forked child keeps them
_inherited: list[str] = []  # the result of keys in the parent of a child, which may have made its own copies


def remember() -> None:
    """Note the handlers that the listener has started with. In a child it has none, and the parent's stay."""
    global _handlers
    _handlers = _listener.handlers() or _handlers
    # They must live as long as logging: freeing one earlier in the shutdown takes its lock, which fails under gevent.
    setattr(logging.root, "_logbraid_handlers", _handlers)


def inherit(parent_keys: list[str]) -> None:
    _inherited[:] = parent_keys


def has(handler: logging.Handler) -> bool:
    return _listener.active and (handler in _handlers or bool(_inherited) and _key(handler) in _inherited)


def filters(handlers: list[logging.Handler]) -> list[_masks.Filter]:
    """Return the filters of handlers=, including the masks of stopped handlers.

    handlers are those of a record's loggers, where a child may have its copies, also behind a queue.
    """
    if not (_listener.active or _masks.of_listener or _masks.stopped):
        return []
    handlers = _with_queued(handlers) if _inherited else handlers
    current = list(_masks.of_handlers([*_listener.handlers(), *filter(has, handlers)]))
    if _masks.of_listener:
        current += _filters.missing(_masks.of_listener, current)
    return current + _masks.of_stopped(current)


def keys() -> list[str]:
    """Describe those that a logger leads to, unless a child could not tell them from another handler."""
    configured = [each for logger in _masks.loggers() for each in logger.handlers] if _listener.active else []
    configured = _with_queued(configured)
    passed = {_key(each) for each in configured if has(each)}
    return sorted(passed.union(_inherited) - {_key(each) for each in configured if not has(each)})


def _with_queued(handlers: list[logging.Handler]) -> list[logging.Handler]:
    listeners = [listener for each in handlers for listener in _queues.behind(each)]
    return handlers + [each for listener in listeners for each in listener.handlers]


def _key(handler: logging.Handler) -> str:
    place = getattr(handler, "baseFilename", None) or getattr(getattr(handler, "stream", None), "name", None)
    return f"{type(handler).__qualname__} {getattr(handler, 'name', None)} {place}"


def _after_fork() -> None:
    inherit(keys())


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
