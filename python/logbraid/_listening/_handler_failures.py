"""Reports the exceptions of the handlers of handlers=."""
from __future__ import annotations

import logging
import threading

from .._masking import _filters, _masks
from .._records._encode import safe_str
from .._runtime import _fork, _locks, _signals
from .._transport import _notice, _relay

_time = _relay.unpatched("time")
_INTERVAL = 60.0  # seconds between two reports of a kind


class _Thread(threading.local):
    reporting = False  # a replacement of sys.stderr may log the report, and the handler then fails on that too


class _Kind:
    """The exceptions of one type from one class of handler."""

    def __init__(self, text: str) -> None:
        self.text = text
        self.lock = threading.RLock()
        self.unreported = 0
        self.reported_at = _time.monotonic()

    def report_count(self) -> None:
        with _locks.unless_finalizing(self.lock):
            count, self.unreported = self.unreported, 0
            self.reported_at = _time.monotonic()
        if count:
            report(f"{self.text} for {count} more record{'s' if count > 1 else ''}")


_thread = _Thread()
_kinds: dict[str, _Kind] = {}


def note(source: str, error: BaseException, record: logging.LogRecord, handlers: list[logging.Handler]) -> None:
    """Report that one of handlers has failed: the first time with the masked text, later as a count."""
    if _thread.reporting:
        return
    new = _Kind(f"{source} of handlers= has raised {type(error).__name__}")
    kind = _kinds.setdefault(new.text, new)
    if kind is new:
        # A filter's exception may quote what it has failed to mask.
        text = None if _filters.has_raised(error) else _masks.of_text(safe_str(error), record, handlers)
        return report(kind.text if text is None else f"{kind.text}: {text}")
    with _locks.unless_finalizing(kind.lock):
        kind.unreported += 1
    if _time.monotonic() - kind.reported_at >= _INTERVAL:
        kind.report_count()


def flush() -> None:
    """Report the remaining counts."""
    for kind in list(_kinds.values()):
        kind.report_count()


def report(text: str) -> None:
    """Write a notice. If sys.stderr logs it, a handler that fails on it is not reported."""
    try:
        _thread.reporting = True
        _notice.write(text)
    except Exception as error:  # from the handler again, if sys.stderr logs
        _signals.reraise(error)
    finally:
        _thread.reporting = False


_fork.on_fork(_kinds.clear)
