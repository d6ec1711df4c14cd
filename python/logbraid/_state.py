"""Keeps what this process is doing in files that outlive it: its open blocks, and the stack of a crash.

The relay reads them when the process has died. The format is described in internal/wrap/ending/state.go.
"""
from __future__ import annotations

import atexit
import functools
import itertools
import mmap
import os
import signal
import sys
from typing import Any

from . import _encode, _handler, _listener, _masks, _relay
from ._descriptor import Descriptor

_SLOT, _SLOTS = 1024, 64
_CRASHES = [getattr(signal, name) for name in "SIGSEGV SIGABRT SIGFPE SIGILL SIGBUS".split() if hasattr(signal, name)]

_path = ""  # of this process's files, without a suffix
_table: _Table | None = None
_tables: dict[str, _Table] = {}  # never freed: a mapping would close its descriptor, which may be the program's by then
_stack = Descriptor()  # faulthandler's file
_ours = False  # faulthandler is enabled for us, not for the program
_ids = itertools.count(1)


def path(pid: int) -> str:
    """Return the path of a process's files without a suffix, or "" if there is no relay that would read them."""
    directory = os.path.join(_relay.DIRECTORY, "processes")
    return os.path.join(directory, str(pid)) if _relay.DIRECTORY and os.path.isdir(directory) else ""


def keep() -> None:
    """Begin to keep the state of this process."""
    global _path, _table
    try:
        import faulthandler
    except ImportError:
        return  # a subinterpreter: the files of this pid are the main interpreter's
    new = path(os.getpid())
    if new and new != _path and _relay.trusted():
        _path, _table = new, None
        _remove(new + ".context")  # of an earlier process with this pid
        try:
            _catch_crashes(faulthandler, os.open(new + ".stack", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600))
        except (OSError, RuntimeError):
            pass  # a death is logged without a stack


def _catch_crashes(faulthandler: Any, fd: int) -> None:
    global _ours
    try:
        if _ours and _stack.intact():
            _redirect(fd)
        elif not faulthandler.is_enabled() and not _handled():
            _stack.adopt(os.dup(fd))
            _move_up()
            options = {"c_stack": False} if sys.version_info >= (3, 14) else {}  # which may hang in a broken process
            faulthandler.enable(_stack.fd, all_threads=False, **options)
            _hide(faulthandler)
            _ours = True
    finally:
        os.close(fd)


def _redirect(fd: int) -> None:
    """Give faulthandler another file. Disabling it would undo the signal handlers that the program has set since."""
    os.dup2(fd, _stack.fd, inheritable=False)
    _stack.own(_stack.fd)


def _move_up() -> None:
    """If the program closes all descriptors, a low number would soon be one of its files, and get the report."""
    if sys.platform != "win32":
        import fcntl

        try:
            high = fcntl.fcntl(_stack.fd, getattr(fcntl, "F_DUPFD_CLOEXEC", fcntl.F_DUPFD), 200)  # PyPy lacks the first
        except OSError:
            return  # the limit is lower
        os.set_inheritable(high, False)
        _stack.close()
        _stack.own(high)


def _handled() -> bool:
    """Report whether the program handles a fatal signal. A JVM does, for its null checks, which Linux can tell."""
    try:
        with open("/proc/self/status", "rb") as status:
            caught = next(int(line.split()[1], 16) for line in status if line.startswith(b"SigCgt:"))
    except (OSError, StopIteration):
        caught = 0
    return any(caught >> (each - 1) & 1 or signal.getsignal(each) != signal.SIG_DFL for each in _CRASHES)


@functools.lru_cache(None)
def _hide(faulthandler: Any) -> None:
    """Let the program find faulthandler disabled: some, such as loky, enable it only then."""
    enable, is_enabled = faulthandler.enable, faulthandler.is_enabled

    @functools.wraps(enable)
    def take_over(*args: Any, **kwargs: Any) -> None:
        global _ours
        enable(*args, **kwargs)
        _ours = False

    faulthandler.enable = take_over
    faulthandler.is_enabled = functools.wraps(is_enabled)(lambda: is_enabled() and not _ours)


class _Table:
    """The open blocks. The file is mapped, so entering and leaving a block needs no system call."""

    def __init__(self, name: str) -> None:
        self.free: list[int] = []  # offsets
        try:
            with open(name, "a+b") as file:
                if not file.tell():  # else another thread is making the table too
                    file.write(bytes(_SLOT * _SLOTS))  # not sparse: on a full disk that would end in SIGBUS
                    file.flush()
                self.slots = mmap.mmap(file.fileno(), _SLOT * _SLOTS)
            self.free += range(_SLOT * (_SLOTS - 1), -1, -_SLOT)
        except (OSError, ValueError):
            pass


class Slot:
    """The place of an open block in the table."""

    __slots__ = ("id", "_table", "_at")

    def __init__(self, table: _Table, fields: dict[str, object], outer: Slot | None) -> None:
        """Raise IndexError if the table is full."""
        self.id: int = next(_ids)
        line = b"%d %d %b\n" % (self.id, outer.id if outer else 0, _text(fields, _SLOT - 48))
        self._table, self._at = table, table.free.pop()
        table.slots[self._at + 1:self._at + 1 + len(line)] = line
        table.slots[self._at] = 43  # "+"

    def release(self) -> None:
        if self._table is _table:  # not in a forked child, which shares its parent's mapping
            self._table.slots[self._at] = 0
            self._table.free.append(self._at)


def note(fields: dict[str, object], outer: Slot | None = None) -> Slot | None:
    """Note a block until the result is released."""
    global _table
    if not _path:
        return None
    if _table is None:
        _table = _tables.setdefault(_path, _Table(_path + ".context"))  # one for all threads
    try:
        return Slot(_table, fields, outer)
    except IndexError:
        return None


def masked(fields: dict[str, object]) -> dict[str, object]:
    """Return fields as the filters of this process leave them. No filter can run once it is dead."""
    return _masks.of_fields(fields, _masks.of_loggers() + _masks.at_root(_handler.handler, _listener.handlers()))


def _text(fields: dict[str, object], most: int) -> bytes:
    """Encode fields. The longest are left out until the rest fits."""
    members = [f"{_encode._quote(key)}:{_encode._value(value)}" for key, value in masked(fields).items()]
    while True:
        text = ("{" + ",".join(members) + "}").encode("utf-8", "backslashreplace")
        if len(text) <= most:
            return text
        members.remove(max(members, key=len))


def mark_logged() -> None:
    """Tell the parent that the exception which ends this process is in the log."""
    try:
        if _path:
            open(_path + ".logged", "wb").close()
    except OSError:
        pass


def take_logged(pid: int) -> bool:
    """Report whether a child has called mark_logged."""
    return _remove(path(pid) + ".logged")


def _remove(name: str) -> bool:
    try:
        os.remove(name)
        return True
    except OSError:
        return False


def _at_exit() -> None:
    """A script that exits in order is not blamed for the blocks of its daemon threads."""
    import multiprocessing

    if _table and hasattr(_table, "slots") and multiprocessing.current_process().name == "MainProcess":
        _table.slots[::_SLOT] = bytes(_SLOTS)
    if sys.platform == "win32" and hasattr(sys, "_logbraid_master"):
        # This process waits for the relay's end, and Windows removes no file that is open or mapped.
        _forget()
        for table in _tables.values():
            if hasattr(table, "slots"):
                table.slots.close()


def _forget() -> None:
    global _path, _table
    _path, _table = "", None
    if _ours and _stack.intact():
        try:
            with open(os.devnull, "wb") as nowhere:
                _redirect(nowhere.fileno())
        except OSError:
            pass


atexit.register(_at_exit)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forget)
