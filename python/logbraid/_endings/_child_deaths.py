"""Tells the relay how each child of multiprocessing has ended. The relay logs a death, with the child's state.

All pools start a BaseProcess, and learn its exit code from its Popen, which has a class for each start method.

terminate() and kill() are not deaths: each open task gets the warning "task cut short". The level is info for a
daemon that still runs at a normal exit, unless a join on it has timed out. A program with another time limit, such as
queue.get(timeout=3), gets the warning by calling terminate().
"""
from __future__ import annotations

import contextlib
import functools
import json
import signal
import sys
from typing import Any, Callable

from .._runtime import _processes, _signals
from .._tasks import _state
from .._transport import _console, _pipe, _relay

_ASKED, _DAEMON, _REPORTED = "_logbraid_asked", "_logbraid_daemon", "_logbraid_reported"  # of a Popen
_JOINED = "_logbraid_joined"  # a join is over, so if the child still runs, its parent has waited in vain
_REQUESTS = {getattr(signal, name, None) for name in ("SIGTERM", "SIGKILL", "SIGINT")}

# joblib's loky kills the other workers of a broken pool by their pids, with one of these functions.
_LOKY = "loky.process_executor", "joblib.externals.loky.process_executor"
_LOKY_KILLS = "kill_process_tree", "recursive_terminate"


def install() -> None:
    _processes.for_each_package(_wrap_start)


@functools.lru_cache(None)
def _wrap_start(process_module: Any) -> None:
    plain = process_module.BaseProcess.start

    @functools.wraps(plain)
    def start(self: Any) -> None:
        plain(self)
        popen = self._popen
        for name in "poll", "wait":
            _wrap(type(popen), name, _reporting)
        for name in "terminate", "kill", "interrupt":
            _wrap(type(popen), name, _asking)
        for module in filter(None, map(sys.modules.get, _LOKY)):
            for name in _LOKY_KILLS:
                _wrap(module, name, _asking)
        _report(popen)  # another thread may have reaped it already

    process_module.BaseProcess.start = start


def _wrap(owner: object, name: str, wrapper: Callable[[Any], Any]) -> None:
    plain = getattr(owner, name, None)
    if plain and not hasattr(plain, "_logbraid"):
        wrapped = functools.wraps(plain)(wrapper(plain))
        setattr(wrapped, "_logbraid", True)
        setattr(owner, name, wrapped)


def _reporting(plain: Callable[..., Any]) -> Callable[..., Any]:
    def reap(popen: Any, *args: Any, **kwargs: Any) -> Any:
        try:
            code = plain(popen, *args, **kwargs)
        finally:  # an alarm ends a join with an exception
            if sys._getframe(1).f_code.co_name == "join":  # on Windows, poll calls wait too
                setattr(popen, _JOINED, True)
        _report(popen)
        return code

    return reap


def _asking(plain: Callable[..., Any]) -> Callable[..., Any]:
    def end(process: Any, *args: Any, **kwargs: Any) -> Any:
        popen = getattr(process, "_popen", process)
        if popen is not None:
            _reap_if_dying(popen)
            setattr(popen, _ASKED, True)
            # That function ends the daemons. A busy pool's workers are ended earlier, by the pool's finalizer.
            at_normal_exit = sys._getframe(1).f_code.co_name == "_exit_function" and not _pipe.ends_by_exception()
            if at_normal_exit and not hasattr(popen, _JOINED):
                setattr(popen, _DAEMON, True)
            if getattr(popen, "returncode", 0) is None:
                _state.mark_asked(popen.pid)
        return plain(process, *args, **kwargs)

    return end


def _reap_if_dying(popen: Any) -> None:
    """A broken pool also terminates the worker whose death has broken it, often before that can be reaped.

    The wait is short, since a child that has called exec has closed its sentinel too.
    """
    try:
        if popen.returncode is None and hasattr(popen, "sentinel") and _is_closed(popen.sentinel):
            for _ in range(50):
                if popen.poll() is not None:
                    return
                _relay.unpatched("time").sleep(0.005)
    except (OSError, ValueError) as error:
        _signals.reraise(error)  # else the program has closed the sentinel


def _is_closed(sentinel: int) -> bool:
    """Under gevent and eventlet, multiprocessing's wait raises in a signal handler."""
    from multiprocessing.connection import wait

    return bool(wait([sentinel], 0) if sys.platform == "win32" else _relay.poll(sentinel, write=False))


def _report(popen: Any) -> None:
    code, mine = getattr(popen, "returncode", None), object()
    if not isinstance(code, int) or vars(popen).setdefault(_REPORTED, mine) is not mine or not _state.path(popen.pid):
        return
    report = _state.take_report(popen.pid)
    if report:
        with contextlib.suppress(OSError, ValueError):  # stderr is closed
            _console.write(report)
    asked = hasattr(popen, _ASKED) and (code >= 0 or -code in _REQUESTS)
    logged = code == 1 and _state.take_logged(popen.pid)
    how = {"pid": popen.pid, "code": code, "expected": asked or logged, "daemon": hasattr(popen, _DAEMON)}
    _pipe.send(json.dumps({"exit": how}).encode())
    _pipe.await_gathered()  # a child ends without logging.shutdown, and the program may read its records next
