"""Keeps what this process is doing in files that outlive it: its open blocks, and the stack of a crash.

The relay reads them when the process has died. The files are described in internal/worker/ending/state.go.

An array of more than about 1,000 elements is left out of a block's fields there. On Linux, the files need a TMPDIR on
ext4, XFS or tmpfs, or else a mounted /proc. In a very large pool they may need a higher "ulimit -Hn".

sys.exit(0) inside a block does not name its task. Outside a child of multiprocessing, neither does os._exit(0), nor
sys.exit with any status unless a signal handler calls it. With dir=, the tasks of a subprocess that outlives the job
are not named either.

A task that asyncio cancels is named only if an uncaught Ctrl-C follows within a second. The tasks of a daemon that
closes all descriptors after setup_logging are never named.

A crash has no stack if the program uses faulthandler itself, or handles that signal. If native code such as a JVM
handles any fatal signal, no crash has a stack. On Windows a Python handler has that effect too.
"""
from __future__ import annotations

import atexit
import contextlib
import functools
import io
import multiprocessing
import os
import signal
import sys
import threading
from typing import Any, Callable, Iterator

from .._dispatch import _handler
from .._listening import _listener
from .._masking import _masks
from .._records import _encode
from .._runtime import _exit_functions, _fork, _locks, _processes, _signals
from .._runtime._descriptor import Descriptor, release, system
from .._transport import _notice, _pipe, _relay
from . import _interrupts, _kept_table
from ._block import Block
from ._table import MOST_TEXT, Table, Task

WATCHER = "_LOGBRAID_WATCHER"  # the directory of the files, for a descendant that does not call setup_logging
_EXITS = SystemExit, KeyboardInterrupt
_CRASHES = [getattr(signal, name) for name in "SIGSEGV SIGABRT SIGFPE SIGILL SIGBUS".split() if hasattr(signal, name)]

_set_up = False  # in this process, or in one that has forked it
_path = ""  # of this process's files, without a suffix
_table: Table | None = None
_tried = False  # to make _table
_lock = threading.RLock()  # for that
_exiting_thread = 0  # once set, only its blocks are noted
_unwound: Task | None = None  # the innermost task that the last SystemExit or KeyboardInterrupt has left
_stack = Descriptor()  # faulthandler's file
_ours = False  # faulthandler is enabled for us, not for the program
_programs: set[int] = set()  # the fatal signals that the program has handled or ignored


def path(pid: int) -> str:
    """Return the path of a process's files without a suffix, or "" if there is no relay that would read them."""
    directory = f"{_relay.directory}{os.sep}processes"
    return f"{directory}{os.sep}{pid}" if _relay.directory and _exists(directory) else ""


def _exists(name: str) -> bool:
    return bool(system.access(name, os.F_OK))


def keep() -> None:
    """Begin to keep the state of this process. Descendants do so when they open a block."""
    global _set_up
    new = path(system.getpid())
    _set_up = True
    if new and new != _path and _relay.trusted():
        _relay.export(WATCHER, os.path.dirname(new))
        _keep_in(new)


def _keep_in(new: str) -> None:
    global _path, _table, _tried
    try:
        import faulthandler
    except ImportError:
        return  # a subinterpreter: the files of this pid are the main interpreter's
    for task in _table.tasks() if _table else ():  # the previous relay would not see them end
        end(task, None)
    if _table:
        release(_table.slots)
    _path = new
    _table = None
    _tried = False
    _exit_functions.wrap(_before_os_exit, _raising)
    _kept_table.remove(new + ".context")
    for suffix in ".context", ".asked", ".signal":  # of an earlier process with this pid
        _remove(new + suffix)
    try:
        _catch_crashes(faulthandler, system.open(new + ".stack", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600))
    except (OSError, RuntimeError):
        pass  # a death is logged without a stack


def _path_from_ancestor() -> str:
    """Return the path for a process that multiprocessing has not started, or "" if no ancestor keeps its state."""
    directory = os.environ.get(WATCHER, "")
    if not directory:
        return ""
    # After the job the directory is gone, or another account may have made one of that name.
    if sys.platform != "win32" and system.lstat(os.path.dirname(directory)).st_uid != system.geteuid():
        raise PermissionError
    if _set_up:
        _pipe.connect()  # so that the relay stays for this process, and sees its end at once
    return path(system.getpid()) or os.path.join(directory, str(system.getpid()))


def _catch_crashes(faulthandler: Any, fd: int) -> None:
    global _ours
    try:
        if _ours and _stack.intact():
            _redirect(fd)
        elif not faulthandler.is_enabled() and not _handled_natively():
            _stack.adopt(system.dup(fd))
            _move_up()
            options = {"c_stack": False} if sys.version_info >= (3, 14) else {}  # which may hang in a broken process
            _ours = _keep_handlers(lambda: faulthandler.enable(_stack.fd, all_threads=False, **options))
            if _ours:
                _hide(faulthandler)
    finally:
        system.close(fd)


def _redirect(fd: int) -> None:
    """Give faulthandler another file. Disabling it would undo the signal handlers that the program has set since."""
    system.dup2(fd, _stack.fd, inheritable=False)
    _stack.own(_stack.fd)


def _discard_survived_report() -> None:
    """PID 1 survives a fatal signal that is sent to it, after faulthandler has reported it.

    Call this at an orderly exit: a relay outside the PID namespace cannot tell that from a death.
    """
    if _path and system.getpid() == 1:
        _touch(_path + ".stack")


def _move_up() -> None:
    """If the program closes all descriptors, a low number would soon be one of its files, and get the report."""
    if sys.platform != "win32":
        import fcntl

        try:
            high = fcntl.fcntl(_stack.fd, getattr(fcntl, "F_DUPFD_CLOEXEC", fcntl.F_DUPFD), 200)  # PyPy lacks the first
        except OSError:
            return  # the limit is lower
        system.set_inheritable(high, False)
        _stack.close()
        _stack.own(high)


def _handled_natively() -> bool:
    """Report whether native code handles a fatal signal. A JVM does, for its null checks, which Linux can tell."""
    status = _relay.read_file("/proc/self/status") or b""
    caught = next((int(line.split()[1], 16) for line in status.splitlines() if line.startswith(b"SigCgt:")), 0)
    handlers = {each: signal.getsignal(each) for each in _CRASHES}
    return any(it is None or it == signal.SIG_DFL and caught >> (each - 1) & 1 for each, it in handlers.items())


def _handled() -> bool:
    _programs.update(each for each in _CRASHES if signal.getsignal(each) != signal.SIG_DFL)
    return bool(_programs)


def _keep_handlers(switch: Callable[[], object]) -> bool:
    """Switch faulthandler on or off, which replaces all fatal signals' handlers, and put the program's back.

    If they cannot be put back, return False and do not switch. signal.signal would lose their flags.
    """
    saved = {}
    if _handled():
        try:
            import ctypes

            sigaction = ctypes.CDLL(None).sigaction
        except (ImportError, OSError, AttributeError, TypeError):  # as on Windows
            return False
        for each in _programs:
            saved[each] = ctypes.create_string_buffer(512)  # more than any system's struct sigaction
            sigaction(each, None, saved[each])
    switch()
    for each, action in saved.items():
        sigaction(each, action, None)
    return True


@functools.lru_cache(None)
def _hide(faulthandler: Any) -> None:
    """Let the program find faulthandler disabled: some, such as loky, enable it only then."""
    enable, is_enabled = faulthandler.enable, faulthandler.is_enabled

    @functools.wraps(enable)
    def take_over(*args: Any, **kwargs: Any) -> None:
        global _ours
        shared = _ours and not (args or kwargs) and _share_with_parent()
        if shared:
            enable(_stack.fd)
        else:
            enable(*args, **kwargs)
            if _ours and _handled() and _keep_handlers(faulthandler.disable):
                enable(*args, **kwargs)  # only a fresh one takes the program's signals too
            _ours = False

    faulthandler.enable = take_over
    faulthandler.is_enabled = functools.wraps(is_enabled)(lambda: is_enabled() and (not _ours or _shared()))


def _share_with_parent() -> bool:
    """Have the parent print the report of a crash, and return whether it will.

    joblib 1.5 enables faulthandler in each worker, for stderr, and faulthandler writes to only one file.
    """
    in_joblib = type(multiprocessing.current_process()).__module__.endswith("loky.backend.process")
    if not (in_joblib and _path and _stack.intact()) or sys.stderr is not sys.__stderr__:
        return False
    try:
        system.link(_path + ".stack", _path + ".print")  # the relay may remove the first name before the parent looks
    except OSError:
        pass
    return _shared()


def _shared() -> bool:
    return bool(_path) and _exists(_path + ".print")


def take_report(pid: int) -> str:
    """Return what faulthandler would have printed in a child that has called _share_with_parent."""
    name = path(pid) + ".print"
    try:
        with io.open(name, encoding="ascii", errors="replace") as file:
            report = file.read()
    except OSError:
        return ""
    _remove(name)
    return report


class _NoFile(Exception):
    """The relay has no descriptor left for a file in memory."""


def _table_file() -> str | int:
    """On a full copy-on-write disk a store to a mapping ends in SIGBUS. There the relay has a file in memory."""
    directory = os.path.dirname(os.path.dirname(_path))
    if not _exists(os.path.join(directory, "copy-on-write")):
        _remove(_path + ".context")
        return _path + ".context"
    files = _relay.request("tasks", directory)[1]
    if not files:
        raise _NoFile
    return files[0]


def _make_table() -> Table | None:
    global _table, _tried
    try:
        own = _path or _path_from_ancestor()
        with _locks.unless_finalizing(_lock):
            if own and not _tried:
                if not _path:
                    _keep_in(own)
                _table = _kept_table.create(_path + ".context") or Table(_table_file())
            _tried = True
    except PermissionError:
        _notice.once("the tasks of a process that runs under another account are not watched")
    except _NoFile:
        _notice.once("the tasks of some processes are not watched: cannot open a file for them")
    except (OSError, ValueError):
        pass  # the relay is gone, or its disk is full
    _tried = True
    return _table


def begin(block: Block, outer: Task | None) -> None:
    """Give a block a task, which is noted until end is called, if anything watches this process."""
    table = _table if _tried else _make_table()
    if table is None:
        return
    block.task = task = Task(_encode.bounded(masked(block.fields), MOST_TEXT), outer)
    if not _exiting_thread or task.thread == _exiting_thread:
        table.add(task)


def end(task: Task, error: BaseException | None) -> None:
    """error is an exception for which this is the innermost block."""
    global _unwound
    table = _table
    if table is None:
        return
    if error is not None and (task in table.overflow or task in table.open):
        if _signals.is_interrupt(error):
            _interrupts.mark(_path, task, error)
        if isinstance(error, _EXITS):
            _unwound = task
        elif type(error).__name__ == "CancelledError":  # without importing asyncio
            _interrupts.note_cancelled(task)
    table.remove(task)


def blame(error: BaseException, fields: dict[str, object]) -> None:
    """Leave the task of an exception in the table, for the record of this process's death."""
    if _table:
        unwound = _unwound if isinstance(error, _EXITS) else None
        task = unwound or Task(_encode.bounded(masked(fields), MOST_TEXT), None)
        _table.add(task)
        _table.open.pop(task, None)  # so that nothing removes it


def exiting(uncaught: BaseException | None) -> None:
    """Empty the table: daemon threads are not to blame for an exit. After an uncaught exception they are cut short."""
    global _exiting_thread
    _fork.check()
    _exiting_thread = threading.get_ident()
    if _table is None:
        return
    cancelled = _interrupts.take_cancelled() if isinstance(uncaught, KeyboardInterrupt) else {}
    tasks = [*_table.tasks(), *cancelled]
    enclosing = {task.outer for task in tasks}
    for task in tasks:
        if uncaught is not None and task.id not in enclosing:
            _interrupts.mark(_path, task, cancelled=cancelled.get(task))
        _table.remove(task)


def _before_os_exit(status: int) -> None:
    _fork.check()
    _discard_survived_report()
    if status == 0:
        _end_as_at_exit()
    if isinstance(status, int) and hasattr(sys, "_logbraid_master"):
        getattr(sys, "_logbraid_master").announce_exit(status)


@contextlib.contextmanager
def _raising(number: int) -> Iterator[None]:
    """Tell the relay that this process ends itself with a signal.

    It survives if the signal is blocked or handled by native code, or if it is PID 1. The mark is then removed.
    """
    _fork.check()
    mark = _path and _path + ".signal"
    try:
        with contextlib.suppress(OSError), io.FileIO(mark, "w") as file:
            file.write(b"%d" % number)
        yield
    finally:
        _remove(mark)


def _end_as_at_exit() -> None:
    """End the tasks that sys.exit would not cut short. A pool's worker keeps its own, whose result is now missing."""
    global _exiting_thread
    _exiting_thread = threading.get_ident()
    threads = {thread.ident for thread in threading.enumerate() if thread.daemon} - {_exiting_thread}
    for task in _table.tasks() if _table else ():
        if task.thread in threads or task.thread == _exiting_thread and not _processes.is_child():
            end(task, None)


def masked(fields: dict[str, object]) -> dict[str, object]:
    """Return fields as the filters of this process leave them. No filter can run once it is dead."""
    return _masks.of_fields(fields, _masks.of_loggers() + _masks.at_root(_handler.handler, _listener.handlers()))


def mark_logged() -> None:
    """Tell the parent that the exception which ends this process is in the log."""
    if _path:
        _touch(_path + ".raised")


def mark_asked(pid: int) -> None:
    """Tell the relay that a child is being ended on purpose, in case it is never reaped."""
    child = path(pid)
    if child and _exists(child + ".stack"):
        _touch(child + ".asked")


def _touch(name: str) -> None:
    """Create a file, or empty it."""
    try:
        io.FileIO(name, "w").close()
    except OSError:
        pass


def take_logged(pid: int) -> bool:
    """Report whether a child has called mark_logged."""
    return _remove(path(pid) + ".raised")


def _remove(name: str) -> bool:
    try:
        system.remove(name)
        return True
    except OSError:
        return False


def _at_exit() -> None:
    global _tried
    _fork.check()
    _discard_survived_report()
    # A child of multiprocessing may run exit handlers before it has joined its threads.
    if not threading.main_thread().is_alive() or not _processes.is_child():
        exiting(getattr(sys, "last_value", None) if _pipe.ends_by_exception() else None)
    if sys.platform == "win32" and hasattr(sys, "_logbraid_master"):
        # This process waits for the relay's end, and Windows removes no file that is open or mapped.
        table = _table
        _forget()
        _tried = True
        if table:
            table.slots.close()


def _forget() -> None:
    """A forked child shares its parent's mapping, and must not write to it."""
    global _path, _table, _tried, _lock, _exiting_thread, _unwound
    _lock = threading.RLock()
    _path = ""
    _table = None
    _tried = False
    _exiting_thread = 0
    _unwound = None
    _interrupts.take_cancelled()
    if _ours and _stack.intact():
        try:
            with io.FileIO(os.devnull, "w") as nowhere:
                _redirect(nowhere.fileno())
        except OSError:
            pass


atexit.register(_at_exit)
_fork.on_fork(_forget)
