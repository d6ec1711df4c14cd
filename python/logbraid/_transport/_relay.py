"""The client side of the relay's socket; the protocol is described in internal/worker/output/socket_unix.go.

The start-up hook loads a copy of this file into every Python process. It therefore imports no other part of the
package, and neither socket nor threading, which gevent wants to patch before anyone has them.
"""
from __future__ import annotations

import _socket
import io
import os
import stat
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

# The module behind os. pyfakefs, eventlet and mocks replace the functions of os, for the program's own files.
system: Any = sys.modules.get("posix") or sys.modules["nt"]

_OWN_STDERR = "_LOGBRAID_OWN_STDERR"  # the relay's pipe for the nearest Python ancestor
_unpatched: dict[str, Any] = {}


def unpatched(name: str) -> Any:
    """Return a private copy of time or select, which gevent, eventlet, freezegun and mocks leave alone.

    Keep the module and not its functions: freezegun replaces those among the globals of every module.
    """
    if name not in _unpatched:
        __import__(name)
        shared = sys.modules.pop(name)  # or Python 3.7 and 3.8 would reset the program's copy
        try:
            _unpatched[name] = __import__(name)
        finally:
            sys.modules[name] = shared
    return _unpatched[name]


def poll(fd: int, write: bool, wait: bool = False) -> int:
    """Return the events of a descriptor that is to be read or written, or 0 if it is not ready. Not for Windows."""
    select = unpatched("select")
    if not hasattr(select, "poll"):  # some builds for macOS; select.select refuses a descriptor above 1023
        return any(select.select([] if write else [fd], [fd] if write else [], [], None if wait else 0))
    poller = select.poll()
    poller.register(fd, select.POLLOUT if write else select.POLLIN)
    return sum(events for _, events in poller.poll(None if wait else 0))


def identity(fd: int) -> str:
    """Name the open file behind fd, the same in every process."""
    try:
        status = system.fstat(fd)
    except OSError as error:
        if error.errno is None:  # a signal handler's TimeoutError
            raise
        return "-"
    return f"{status.st_dev}:{status.st_ino}"


def _here() -> tuple[str, str, str, str]:
    """Return the kernel's boot ID, the host name, and the mount and network namespaces. What is unknown is ""."""
    boot = mounts = network = ""
    try:
        if sys.platform == "linux":  # Wine shows its host's /proc, but a wrapper's stamp has the boot ID of Windows
            with io.FileIO("/proc/sys/kernel/random/boot_id") as file:
                boot = file.read().decode().strip()
            mounts = system.readlink("/proc/self/ns/mnt")
            network = system.readlink("/proc/self/ns/net")
    except OSError:
        pass
    return boot, _socket.gethostname(), mounts, network


def export(variable: str, path: str) -> None:
    """Pass a directory to descendants, with the stamp that internal/base/origin describes."""
    os.environ[variable] = path
    os.environ[variable + "_ORIGIN"] = ",".join(["1", *_here(), path])


def is_remote(variable: str) -> bool:
    """Report whether a variable was set on another machine, or names a directory that a launcher has hidden."""
    path = os.environ.get(variable, "")
    stamp = os.environ.get(variable + "_ORIGIN", "").split(",", 5)
    other_host = other_network = False
    if len(stamp) == 6 and stamp[0] == "1" and stamp[5] == path:
        boot, host, mounts, network = _here()
        their_boot, their_host, their_mounts, their_network = stamp[1:5]
        if boot and their_boot and boot != their_boot:
            return True
        if (mounts or host) == (their_mounts or their_host):
            return False
        other_host = host != their_host
        other_network = network != their_network
    if not path or not _is_missing(path):
        return False
    # Both a sandbox and a launcher may hide the directory. A sandbox's output may be its only way to the log.
    if _has_wrappers_stderr():
        return False
    if other_network and _is_offline():
        return False
    return other_host or not (other_network or _has_reader(1) or _has_reader(2))


def _has_wrappers_stderr() -> bool:
    return identity(2) in map(os.environ.get, ("_LOGBRAID_STDERR", _OWN_STDERR))


def _is_offline() -> bool:
    """Report whether this network namespace is known to have no route beyond loopback."""
    ipv4 = read_file("/proc/self/net/route")
    if ipv4 is None or not all(line.startswith((b"Iface\t", b"lo\t")) for line in ipv4.splitlines()):
        return False
    ipv6 = read_file("/proc/self/net/ipv6_route") or b""  # missing without IPv6
    return all(line.endswith(b" lo") for line in ipv6.splitlines())


def read_file(path: str) -> bytes | None:
    """Return None if the file cannot be read. A test may have replaced open."""
    try:
        with io.FileIO(path) as file:
            return file.readall()
    except OSError:
        return None


def _is_missing(path: str) -> bool:
    try:
        system.lstat(path)
    except OSError as error:
        return isinstance(error, FileNotFoundError)
    return False


def _has_reader(fd: int) -> bool:
    """Report whether fd may lead to another process, rather than to a file or the null device."""
    if os.name != "posix":
        return True
    try:
        status = system.fstat(fd)
        return not stat.S_ISREG(status.st_mode) and status.st_rdev != system.stat(os.devnull).st_rdev
    except OSError as error:
        return isinstance(error, FileNotFoundError)  # there is no null device; otherwise fd is closed


WRAPPER = os.environ.get("_LOGBRAID_RELAY", "")  # the directory of a wrapper's relay
REMOTE = is_remote("_LOGBRAID_RELAY")  # that relay is out of reach, but a launcher may bring our output back to it
directory = "" if REMOTE else WRAPPER  # of the relay in use

_TIMEOUT = 10.0  # seconds; a relay answers at once unless it is stopped
_TIMEOUT_STEPS = 10  # a pause of this process, as by Ctrl-Z, uses up only one of them
_hooked = False
_own: dict[int, tuple[int, str]] = {}  # by descriptor: which process the hook got a pipe for, and the pipe's identity

# Records travel as frames in the process's output pipes, which keeps them in order with its prints. The kernel never
# splits a write of up to PIPE_BUF bytes, so no other writer can tear a frame. See internal/worker/output/frames.go.
_FRAME = b"\x00\xffbraid\x01%c%c%c%b"
_FIRST, _LAST, TEXT, SHOW, STDERR, FLUSH, FOLLOWER = 1, 2, 4, 8, 16, 32, 64
PAYLOAD = (4096 if sys.platform == "linux" else 512) - len(_FRAME % (0, 0, 0, b""))


def use(new_directory: str) -> None:
    """Send later requests to the relay in this directory, or with "" to a local wrapper's."""
    global directory
    directory = new_directory or ("" if REMOTE else WRAPPER)


def forget_ended_wrapper() -> None:
    """Go on without a wrapper that has removed its directory. In a sandbox, a missing directory may only be hidden."""
    global WRAPPER, directory
    if REMOTE or not WRAPPER or not _is_missing(WRAPPER) or _has_wrappers_stderr():
        return
    _, host, mounts, _ = _here()
    stamp = os.environ.get("_LOGBRAID_RELAY_ORIGIN", "").split(",", 5)
    if stamp[5:] == [WRAPPER] and (mounts or host) == (stamp[3] or stamp[2]):
        directory = "" if directory == WRAPPER else directory
        WRAPPER = ""


def trusted() -> bool:
    """Report whether directory is the relay's. After the job, another account may have made one of that name."""
    if sys.platform == "win32":
        return bool(system.access(directory, os.F_OK))  # it is in the user's profile
    try:
        owner = system.lstat(directory).st_uid
        return owner in (0, system.geteuid()) or owner == system.stat(__file__).st_uid
    except OSError:
        return False


def request(what: str, checked_directory: str = "", timeout: float = 0) -> tuple[list[str], list[int]]:
    """Return the words of the relay's answer and the descriptors that came with it, which the caller closes.

    A caller that gives the relay's directory has checked its owner.
    """
    if not (checked_directory or trusted()):
        raise FileNotFoundError("the relay is gone")
    line = f"{what} {system.getpid()} {identity(1)} {identity(2)}\n"
    connection = _socket.socket(_socket.AF_UNIX, _socket.SOCK_STREAM)
    try:
        connection.settimeout((timeout or _TIMEOUT) / _TIMEOUT_STEPS)
        connection.connect(f"{checked_directory or directory}/socket")
        connection.sendall(line.encode(), getattr(_socket, "MSG_NOSIGNAL", 0))
        words, ancillary, _, _ = _receive(connection)
    finally:
        connection.close()
    return words.decode().split(), [fd for _, _, data in ancillary for fd in memoryview(data).cast("i")]


def _receive(connection: _socket.socket) -> tuple[bytes, list[tuple[int, int, bytes]], int, object]:
    steps_left = _TIMEOUT_STEPS
    while True:
        try:
            return connection.recvmsg(64, _socket.CMSG_SPACE(8))
        except _socket.timeout as error:
            steps_left -= 1
            from_signal_handler = error.__traceback__ and error.__traceback__.tb_next
            if steps_left == 0 or from_signal_handler:
                raise


def send(pipe: int, data: bytes, kind: int = 0) -> None:
    """Write a record of the module, the TEXT of one logging call, text to SHOW and not to log, or a FOLLOWER's print.

    One thread at a time may send each of the first two kinds.
    """
    size = len(data)
    if size <= PAYLOAD:
        try:
            system.write(pipe, _FRAME % (kind | _FIRST | _LAST, size >> 8, size & 255, data))
            return
        except BlockingIOError:
            pass
    at = 0
    while at < size:
        piece = data[at:at + PAYLOAD]
        flags = kind | (_FIRST if at == 0 else 0) | (_LAST if at + PAYLOAD >= size else 0)
        try:
            system.write(pipe, _FRAME % (flags, len(piece) >> 8, len(piece) & 255, piece))
            at += PAYLOAD
        except BlockingIOError:  # asyncio or a child has made the pipe non-blocking
            poll(pipe, write=True, wait=True)


def owns(fd: int) -> bool:
    """Report whether fd is still the pipe that the hook got for this process."""
    return _own.get(fd) == (system.getpid(), identity(fd))


def _own_pipes() -> None:
    """Replace stdout and stderr by pipes of this process, where they still lead to the relay."""
    try:
        words, pipes = request("streams")
        try:
            for targets, pipe in zip(words, pipes):
                for target in map(int, targets):
                    system.dup2(pipe, target, system.get_inheritable(target))
                    _own[target] = system.getpid(), identity(target)
                    stream = sys.__stdout__ if target == 1 else sys.__stderr__
                    # A line that waits in Python's buffer would die with the process. The cost is a write per line.
                    if isinstance(stream, io.TextIOWrapper) and not _hooked:
                        stream.reconfigure(line_buffering=True)
                        _allow_reentry(stream.buffer, target)
        finally:
            for pipe in pipes:
                system.close(pipe)
        if owns(2):
            os.environ[_OWN_STDERR] = identity(2)
    except Exception:
        pass  # the inherited pipes work, only shared


def _allow_reentry(buffer: Any, fd: int) -> None:
    """Let a signal handler print while the line that it interrupted is being flushed.

    A BufferedWriter runs signal handlers after each system call, and raises RuntimeError if they use it. That is rare
    with a full buffer to each call, and likely with a line. The handler's text goes around the buffer instead.
    """
    def around(data: bytes = b"") -> int:
        rest = memoryview(data).cast("B")
        size = len(rest)
        while rest:
            rest = rest[system.write(fd, rest):]
        return size

    def guarded(method: Callable[..., Any]) -> Callable[..., Any]:
        def call(*data: bytes) -> Any:
            try:
                return method(*data)
            except BaseException as error:
                trace = error.__traceback__ and error.__traceback__.tb_next
                if trace or type(error) is not RuntimeError:  # it has no text if a second signal comes meanwhile
                    error.with_traceback(trace)  # without this frame
                    raise
            return around(*data)

        return call

    if type(buffer) is io.BufferedWriter:
        vars(buffer).update(write=guarded(buffer.write), flush=guarded(buffer.flush))


def is_hooked(fd: int) -> bool:
    """Report whether fd is a pipe that the hook got, for this process or for an ancestor that forked it."""
    return fd in _own and _own[fd][1] == identity(fd)


def install_hook() -> bool:
    """Give this process, and each that it forks, its own pipes. Report whether this call got any."""
    global _hooked
    if not directory or _hooked or os.name != "posix":
        return False
    _own_pipes()
    _hooked = True
    os.register_at_fork(after_in_child=_own_pipes)
    return bool(_own)
