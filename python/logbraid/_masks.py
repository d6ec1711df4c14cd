"""Keeps what the program's filters mask out of the log.

A mask cannot be told from any other filter, so the log gets each record as all filters on its way would leave it. That
includes filters that logging itself does not run: behind a level, behind a filter that has dropped the record, on a
handler that setup_logging has removed, or in the parent of a spawned child.
"""
from __future__ import annotations

import copy
import logging
import sys
import types
from typing import Any, Iterable, Iterator, List, Tuple

from . import _notice, _signals

Filter = Any  # an object with a filter method, or a function
Packed = List[Tuple[str, str, str, List[bytes]]]  # place, logger, description, pickles

# Where a filter stands: on a handler of a logger, on the logger, on logbraid's own handler, on one of handlers=.
HANDLER, LOGGER, OWN, LISTENER = "handler", "logger", "own", "listener"

detached: dict[str, list[Filter]] = {}  # by logger: the filters of handlers that this process does not have
of_listener: list[Filter] = []  # in a child

# Packages whose formatters only lay a record out.
_LAYOUTS = frozenset("""logging absl celery colorlog coloredlogs django gunicorn kombu optuna _pytest pythonjsonlogger
    rich structlog tornado traitlets uvicorn""".split())
layouts: set[type] = {type(None), logging.Formatter}  # formatters that are known not to mask


def keep_detached(logger: logging.Logger, handler: logging.Handler) -> None:
    """Go on applying the filters of a handler that was removed from logger."""
    for each in of_handlers([handler]):
        detached.setdefault(logger.name, []).append(each)


def keep_of_listener(handlers: list[logging.Handler]) -> None:
    """In a forked child, go on applying the filters of the parent's handlers=."""
    of_listener.extend(of_handlers(handlers))


def run(each: Filter, record: logging.LogRecord) -> Any:
    return each.filter(record) if hasattr(each, "filter") else each(record)


def apply(record: logging.LogRecord, filters: Iterable[Filter], applied: list[Filter]) -> logging.LogRecord:
    """Return the record as it is after those filters that are not in applied. Other handlers keep the original."""
    original = record
    for each in filters:
        if type(each) is logging.Filter or any(each is other for other in applied):
            continue
        applied.append(each)
        if record is original:
            record = object.__new__(type(original))
            vars(record).update(vars(original))
        try:
            result = run(each, record)
        except Exception as error:
            _signals.reraise(error)
            continue  # it counts on what its handler's level or an earlier filter would have kept from it
        if isinstance(result, logging.LogRecord):
            record = result
    return record


def missing(filters: Iterable[Filter], present: list[Filter]) -> list[Filter]:
    """Return those filters that have no equal in present. A child that imports the program makes some again."""
    return [each for each in filters if not any(_equal(each, other) for other in present)]


def _equal(a: Filter, b: Filter) -> bool:
    try:
        return a is b or type(a) is type(b) and hasattr(a, "filter") and bool(vars(a) == vars(b))
    except Exception as error:
        _signals.reraise(error)
        return False


def _name(thing: object) -> str:
    return str(getattr(thing, "__qualname__", type(thing).__qualname__))


def check(handler: logging.Handler) -> None:
    """Warn if a handler may mask by means that cannot be repeated for the log."""
    formatter = getattr(handler, "formatter", None)  # logging needs only handle and level of a handler
    if type(formatter) not in layouts and getattr(formatter, "logbraid_masks", True):
        parts = [getattr(formatter, name, None) for name in ("format", "formatMessage", "formatException")]
        modules = {getattr(part, "__module__", None) or "logging" for part in
                   parts + list(getattr(formatter, "processors", None) or ())}
        if any(module.partition(".")[0] not in _LAYOUTS for module in modules):
            _notice.once(f"the log does not pass through the formatter {_name(formatter)}. If it masks secrets, do that"
                         f" in a filter; if not, set {_name(formatter)}.logbraid_masks = False")
        elif not hasattr(formatter, "processors"):
            layouts.add(type(formatter))
    if is_queue(handler) and not getattr(getattr(handler, "queue"), "logbraid_queue", False):
        _notice.once("the log does not pass through the filters behind a QueueHandler. Give the listener's handlers to"
                     " setup_logging(handlers=...), and remove the queue")


def is_queue(handler: logging.Handler) -> bool:
    return hasattr(handler, "enqueue") and hasattr(handler, "queue")


def of_handlers(handlers: Iterable[logging.Handler]) -> Iterator[Filter]:
    for handler in handlers:
        yield from getattr(handler, "filters", ())
        target = getattr(handler, "target", None)  # of a MemoryHandler
        if isinstance(target, logging.Handler):
            yield from target.filters


def loggers() -> list[logging.Logger]:
    named = logging.root.manager.loggerDict.copy().values()
    return [logging.root, *(each for each in named if isinstance(each, logging.Logger))]


def of_loggers() -> list[Filter]:
    """Return the filters that only the records of some loggers pass, for a value that any of them could have logged."""
    found = logging.root.filters[:]
    for name, filters in detached.items():
        found += filters if name != "root" else []
    for logger in list(logging.root.manager.loggerDict.values()):
        if isinstance(logger, logging.Logger) and (logger.filters or logger.handlers):
            found += logger.filters
            found += of_handlers(logger.handlers)
    return found


def at_root(own: logging.Handler, listener: list[logging.Handler]) -> list[Filter]:
    """Return the filters that every record passes which reaches the root logger's handlers."""
    return [*of_handlers([*logging.root.handlers, own, *listener]), *detached.get("root", ()), *of_listener]


def of_fields(fields: dict[str, object], filters: list[Filter]) -> dict[str, object]:
    """Return fields as filters leave them on a record that the program has not logged."""
    if not filters:
        return fields
    record = logging.LogRecord("logbraid", logging.ERROR, "", 0, "", (), None)
    vars(record).update(fields)
    attributes = vars(apply(record, map(_copy, {id(each): each for each in filters}.values()), []))
    return {key: attributes[key] for key in fields if key in attributes}


def _copy(each: Filter) -> Filter:
    """Return a shallow copy of a filter object, so that the program's own counters do not move."""
    if hasattr(each, "__del__"):
        return each  # the copy would close what the two share
    try:
        if isinstance(each, types.MethodType):
            return types.MethodType(each.__func__, _copy(each.__self__))
        return copy.copy(each)
    except Exception as error:
        _signals.reraise(error)
        return each


def _all(own: logging.Handler, listener: list[logging.Handler]) -> list[tuple[str, str, Filter]]:
    found = [(OWN, "", each) for each in own.filters]
    found += [(LISTENER, "", each) for each in (*of_handlers(listener), *of_listener)]
    found += [(HANDLER, name, each) for name, filters in detached.items() for each in filters]
    for logger in loggers():
        found += [(LOGGER, logger.name, each) for each in logger.filters]
        found += [(HANDLER, logger.name, each) for each in of_handlers(h for h in logger.handlers if h is not own)]
    return found


def pack(own: logging.Handler, listener: list[logging.Handler]) -> Packed:
    """Pickle each filter apart, so that one that fails costs neither the others nor the start of the child."""
    import pickle

    # Where cloudpickle is in use, the child does not import the main module.
    picklers = [pickle, *filter(None, map(sys.modules.get, ("cloudpickle", "joblib.externals.cloudpickle")))]
    packed: Packed = []
    for place, logger, each in _all(own, listener):
        pickles = []
        for pickler in picklers:
            try:
                pickles.append(pickler.dumps(each))
            except Exception as error:
                _signals.reraise(error)
        packed.append((place, logger, _name(each), pickles))
    return packed


def unpack(packed: Packed, own: logging.Handler) -> None:
    """Install the parent's filters, and warn of each that neither came along nor was made here again."""
    import pickle

    made_here = {_name(each) for _, _, each in _all(own, [])}
    for place, name, description, pickles in packed:
        logger = logging.root if name in ("", "root") else logging.getLogger(name)
        for data in pickles:
            try:
                each = pickle.loads(data)
            except Exception:
                continue
            filters = {OWN: own.filters, LISTENER: of_listener, LOGGER: logger.filters}.get(place)
            filters = detached.setdefault(name, []) if filters is None else filters
            filters += missing([each], filters)
            break
        else:
            if description not in made_here:
                _notice.once(f"the filter {description} cannot be pickled, so it masks nothing in spawned children."
                             " Define it at the top level of a module")
