"""Process-safe logging for programs that run under `embedded` or `collector exec`.

    import logging, logbraid
    logbraid.setup_logging(level=logging.INFO)
"""
from __future__ import annotations

import logging
import multiprocessing
import os
from typing import Callable

from . import _levels, _relay
from ._handler import Handler, is_console

__all__ = ["setup_logging"]

_handler: Handler | None = None


def setup_logging(level: int | str = logging.INFO, *, keep_handlers: bool = False) -> None:
    """Make each logging call of this process and its multiprocessing children one logbraid record.

    Without logbraid, records go to stderr as text. Calling it again changes the level and adds no second handler.

    level is the root logger's, as a number or a name. The root logger's other handlers are removed unless
    keep_handlers is true. Under logbraid, those that write to stdout or stderr are always removed: their lines would
    put every record into the log a second time.
    """
    global _handler
    root = logging.getLogger()
    root.setLevel(level.upper() if isinstance(level, str) else level)
    if _handler is None:
        _handler = Handler()
        if _relay.DIRECTORY:
            _levels.follow(_relay.DIRECTORY)
            os.register_at_fork(after_in_child=_handler.disconnect)
    _handler.acquire()
    try:
        relayed = _handler.connect()
    finally:
        _handler.release()
    root.addHandler(_handler)
    for other in root.handlers[:]:
        if other is not _handler and (not keep_handlers or relayed and is_console(other)):
            root.removeHandler(other)
    # multiprocessing copies this dictionary into each Process and pickles it for spawn, forkserver and joblib. An
    # environment variable would miss a fork server that runs already, and reach unrelated Python programs.
    getattr(multiprocessing.current_process(), "_config", {})["logbraid"] = _Inherited(keep_handlers)


class _Inherited:
    """Sets up logging in the process that unpickles it."""

    def __init__(self, keep_handlers: bool) -> None:
        self.keep_handlers = keep_handlers

    def __reduce__(self) -> tuple[Callable[..., _Inherited], tuple[int, dict[str, int], bool]]:
        loggers = logging.root.manager.loggerDict.copy().values()
        levels = {each.name: each.level for each in loggers if isinstance(each, logging.Logger) and each.level}
        return _inherit, (logging.root.level, levels, self.keep_handlers)


def _inherit(level: int, levels: dict[str, int], keep_handlers: bool) -> _Inherited:
    # If importing the main module has set up logging already, the handlers that it added afterwards stay.
    setup_logging(level, keep_handlers=keep_handlers or _handler is not None)
    for name, own in levels.items():
        logging.getLogger(name).setLevel(own)
    return _Inherited(keep_handlers)
