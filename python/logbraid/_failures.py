"""Reports the exceptions of the program's filters, and of the handlers of handlers=."""
from __future__ import annotations

import logging
import threading
from time import monotonic

from . import _filters, _fork, _mark, _masks, _notice, _pipe, _relay, _signals
from ._encode import BUILT_IN, encode, safe_str

_INTERVAL = 60.0  # seconds between two reports of a kind


class _Thread(threading.local):
    reporting = False  # a replacement of sys.stderr may log the report, and the handler then fails on that too


class _Kind:
    """The exceptions of one type from one class of handler."""

    def __init__(self, text: str) -> None:
        self.text = text
        self.lock = threading.RLock()
        self.unreported = 0
        self.reported_at = monotonic()

    def report_count(self) -> None:
        with self.lock:
            count, self.unreported = self.unreported, 0
            self.reported_at = monotonic()
        if count:
            _report(f"{self.text} for {count} more record{'s' if count > 1 else ''}")


_thread = _Thread()
_kinds: dict[str, _Kind] = {}
_warned: dict[tuple[str, str], object] = {}  # by relay and filter


def withhold(record: logging.LogRecord, failures: list[_masks.Failure]) -> logging.LogRecord:
    """Return what the log gets in place of a record that filters have failed to mask."""
    for failure in failures:
        _warn(record, failure)
    bare = object.__new__(logging.LogRecord)
    vars(bare).update({name: getattr(record, name, None) for name in BUILT_IN})
    vars(bare).update(msg=f"record withheld: {failures[0]}", args=(), exc_info=None, exc_text=None, stack_info=None)
    return bare


def _warn(record: logging.LogRecord, failure: _masks.Failure) -> None:
    """Warn of a filter in the log once for each process, and on stderr once for the job."""
    key = _mark.key(failure.filter)
    mine = object()
    _fork.check()
    if _warned.setdefault((_relay.directory, key), mine) is not mine:
        return
    cause = f"the filter {_mark.describe(failure.filter)} has raised {failure.error.__name__}"
    call = f"{record.pathname}:{record.lineno}"
    advice = f"the filter never hides secrets, {_mark.advice(failure.filter)}"
    warning = logging.LogRecord("logbraid", logging.WARNING, "", 0, f"records are withheld: {cause}", (), None)
    vars(warning).update(logbraid_call=call, hint=f"if {advice}")
    try:
        _pipe.send(encode(warning))
    except OSError as error:  # the handler reports it when it sends the record
        _signals.reraise(error)
    if _notice.first(f"{key} has raised"):
        _report(f"{cause} for the call at {call}. Such records are logged without their text and fields. If {advice}")


def note(source: str, error: Exception, record: logging.LogRecord, handlers: list[logging.Handler]) -> None:
    """Report that one of handlers has failed: the first time with the masked text, later as a count."""
    if _thread.reporting:
        return
    new = _Kind(f"{source} of handlers= has raised {type(error).__name__}")
    kind = _kinds.setdefault(new.text, new)
    if kind is new:
        # A filter's exception may quote what it has failed to mask.
        text = None if _filters.has_raised(error) else _masks.of_text(safe_str(error), record, handlers)
        return _report(kind.text if text is None else f"{kind.text}: {text}")
    with kind.lock:
        kind.unreported += 1
    if monotonic() - kind.reported_at >= _INTERVAL:
        kind.report_count()


def flush() -> None:
    """Report the remaining counts."""
    for kind in list(_kinds.values()):
        kind.report_count()


def _report(text: str) -> None:
    try:
        _thread.reporting = True
        _notice.write(text)
    except Exception as error:  # from the handler again, if sys.stderr logs
        _signals.reraise(error)
    finally:
        _thread.reporting = False


_fork.on_fork(_kinds.clear)
_fork.on_fork(_warned.clear)
