"""The client side of the relay's socket; the protocol is described in internal/worker/output/socket_unix.go.

The start-up hook loads a copy of this file into every Python process. It therefore imports no other part of the
package, and neither socket nor threading, which gevent wants to patch before anyone has them.
"""
from __future__ import annotations

import _socket
import io
import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import TracebackType

DIRECTORY = os.environ.get("_LOGBRAID_RELAY", "") if os.name == "posix" else ""

_TIMEOUT = 10.0  # seconds; a relay answers at once unless it is stopped
_hooked = False
_stderr = ""  # identity of this process's own pipe


def identity(fd: int) -> str:
    """Name the open file behind fd, the same in every process."""
    try:
        status = os.fstat(fd)
    except OSError:
        return "-"
    return f"{status.st_dev}:{status.st_ino}"


def request(what: str) -> tuple[list[str], list[int]]:
    """Return the words of the relay's answer and the descriptors that came with it, which the caller closes."""
    line = f"{what} {os.getpid()} {identity(1)} {identity(2)}\n"
    connection = _socket.socket(_socket.AF_UNIX, _socket.SOCK_STREAM)
    try:
        connection.settimeout(_TIMEOUT)
        connection.connect(os.path.join(DIRECTORY, "socket"))
        connection.sendall(line.encode(), getattr(_socket, "MSG_NOSIGNAL", 0))
        words, ancillary, _, _ = connection.recvmsg(64, _socket.CMSG_SPACE(8))
    finally:
        connection.close()
    return words.decode().split(), [fd for _, _, data in ancillary for fd in memoryview(data).cast("i")]


def _own_pipes() -> None:
    """Replace stdout and stderr by pipes of this process, where they still lead to the relay."""
    global _stderr
    try:
        words, pipes = request("streams")
        try:
            for targets, pipe in zip(words, pipes):
                for target in map(int, targets):
                    os.dup2(pipe, target, os.get_inheritable(target))
                    if target == 2:
                        _stderr = identity(2)
                    stream = sys.__stdout__ if target == 1 else sys.__stderr__
                    # A line that waits in Python's buffer would die with the process.
                    if isinstance(stream, io.TextIOWrapper) and not _hooked:
                        stream.reconfigure(line_buffering=True)
        finally:
            for pipe in pipes:
                os.close(pipe)
    except Exception:
        pass  # the inherited pipes work, only shared


def _mark_crashes() -> None:
    """Print an empty line before an uncaught traceback, so that it is not taken for the exc_info of the line before."""
    default = sys.excepthook

    def excepthook(kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
        try:
            if identity(2) == _stderr:
                os.write(2, b"\n")
        except OSError:
            pass
        default(kind, error, trace)

    if default is sys.__excepthook__:  # libraries compare the two before they install their own
        setattr(sys, "__excepthook__", excepthook)
    sys.excepthook = excepthook


def install_hook() -> None:
    """Give this process, and each that it forks, its own pipes."""
    global _hooked
    if DIRECTORY and not _hooked:
        _own_pipes()
        _hooked = True
        if _stderr:
            _mark_crashes()
        os.register_at_fork(after_in_child=_own_pipes)
