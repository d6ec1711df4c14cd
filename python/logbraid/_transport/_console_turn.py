"""Lets the processes of a program take turns on a console that is a pipe or socket, which keeps only 4 KiB whole.

A turn is a record lock on the pipe itself, so it needs no file, and the kernel frees it when its holder dies.
internal/base/turns takes the same turns, and describes the lock. Only Linux can lock a pipe.
"""
from __future__ import annotations

import _thread
import os
import stat
import struct
import sys
from typing import Any, Callable

from .._runtime import _fork, _processes, _signals
from . import _relay

if sys.platform != "win32":
    import fcntl

_time = _relay.unpatched("time")
_RLock = getattr(_thread, "RLock")  # not gevent's: a signal handler that the event loop runs cannot wait for that
_FLOCK = struct.Struct("hhqqi4x")  # type, whence, start, length, pid
_END = 1 << 62  # beyond any turn
_STEP = 0.001  # seconds between two attempts
_PATIENCE = 2000  # attempts for which a holder may leave the console idle, as in a signal handler that waits for us
_STOPPED = 40  # an attempt counts this much if the holder is stopped. After Ctrl-Z, it continues just after us


class _Turn:
    """This process's turn on one pipe. A record lock belongs to the whole process, so threads need a lock too."""

    def __init__(self) -> None:
        self.threads = _RLock()
        self.is_taken = False  # by the holder of threads
        self.left: list[tuple[Callable[..., None], tuple[Any, ...]]] = []  # by signal handlers, for that holder


is_shared = False  # the program has other processes
_turns: dict[int, _Turn] = {}  # by the pipe's inode
_floor = 0  # turns that began before this time are passed


def share() -> None:
    """Take turns from now on."""
    global is_shared
    is_shared = sys.platform == "linux"


def share_if_child() -> None:
    """Recognize a child whose parent has no set-up, such as a worker of Gunicorn."""
    flags = _status("self")[6:7]
    is_forked = flags and int(flags[0]) & 0x40  # PF_FORKNOEXEC
    if is_forked or _processes.is_child():
        share()


def write(stream: Any, text: str, has_turn: bool = False) -> None:
    """Write and flush text, in turn if the program has other processes."""
    _fork.check()
    if is_shared and not has_turn:
        return call(stream, write, stream, text, True)
    stream.write(text)
    if hasattr(stream, "flush"):
        stream.flush()


def call(stream: Any, output: Callable[..., None], *args: Any) -> None:
    """Call output, which writes to stream, while no other thread or process does. A signal handler may call it too."""
    global _floor
    fd, inode = _pipe_of(stream)
    if fd < 0:
        return output(*args)
    idle = 0
    holder = None
    while True:
        turn = _turns.get(inode) or _turns.setdefault(inode, _Turn())
        try:
            if turn.threads.acquire(True, _STEP):
                is_nested, turn.is_taken = turn.is_taken, True
                try:
                    began = _time.time_ns()
                    if _lock(fd, began):
                        _run(turn, output, args, is_nested)
                        break
                finally:
                    turn.is_taken = is_nested
                    if not is_nested:
                        _unlock(fd)
        finally:
            try:
                turn.threads.release()  # a signal handler's exception may have hidden the result of acquire
            except RuntimeError:
                pass
        last, holder = holder, _holder(fd)
        start, length, pid = holder
        if holder == last and _status(pid)[:1] in ([b"T"], [b"t"]):
            idle += _STOPPED
        else:
            idle = idle + 1 if holder == last and _relay.poll(fd, write=True) else 0
        if not length and (pid or idle > _PATIENCE):  # the program's own lock, or the turn of a thread that is stuck
            _turns.pop(inode, None)  # later lines do not wait for that thread
            return output(*args)
        if idle > _PATIENCE:
            _floor = start + length
        _time.sleep(_STEP)
    if _time.time_ns() - began > _STEP * 1e9:  # the reader is slow, and this process would always be the next
        _time.sleep(_STEP)


def _run(turn: _Turn, output: Callable[..., None], args: tuple[Any, ...], is_nested: bool) -> None:
    """A buffered stream refuses a signal handler that has interrupted a write. Its text then follows that write."""
    try:
        output(*args)
    except RuntimeError as error:
        if not is_nested or _signals.from_handler(error):
            raise
        turn.left.append((output, args))
    finally:
        while turn.left and not is_nested:
            output, args = turn.left.pop(0)
            output(*args)


def _pipe_of(stream: Any) -> tuple[int, int]:
    """Return a stream's descriptor and inode. The descriptor is -1 for a file or terminal, which needs no turns."""
    try:
        fd: int = stream.fileno()
        status = _relay.system.fstat(fd)
    except Exception as error:  # a replacement of sys.stderr may have no descriptor
        _signals.reraise(error)
        return -1, 0
    is_pipe = stat.S_IFMT(status.st_mode) in (stat.S_IFIFO, stat.S_IFSOCK)
    return (fd if is_pipe and sys.platform == "linux" and not sys.is_finalizing() else -1), status.st_ino


def _lock(fd: int, now: int) -> bool:
    """Report False if another process has the turn. Where the system has no such lock, each process has it."""
    try:
        fcntl.lockf(fd, fcntl.LOCK_EX | fcntl.LOCK_NB, max(now - _floor, 1), _floor)
    except OSError as error:
        _signals.reraise(error)
        return not isinstance(error, BlockingIOError)
    return True


def _unlock(fd: int) -> None:
    try:
        fcntl.lockf(fd, fcntl.LOCK_UN, _END)
    except OSError as error:
        _signals.reraise(error)


def _holder(fd: int) -> tuple[int, ...]:
    """Return the start, length and pid of another process's lock. Without one, the last two are 0."""
    try:
        return _FLOCK.unpack(fcntl.fcntl(fd, fcntl.F_GETLK, _FLOCK.pack(fcntl.F_WRLCK, 0, _floor, 0, 0)))[2:]
    except OSError as error:
        _signals.reraise(error)
        return 0, 0, 0


def _status(pid: int | str) -> list[bytes]:
    """Return the fields of proc_pid_stat(5) that follow the command's name."""
    return (_relay.read_file(f"/proc/{pid}/stat") or b"").rpartition(b")")[2].split()


_fork.on_fork(_turns.clear)
_fork.on_fork(share)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=share)
