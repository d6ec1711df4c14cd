"""Handlers that write to the console. A wrapper logs what it reads there, so their text is shown by another way.

That text bypasses a function assigned to sys.stdout.write or sys.stderr.write, so a library that copies the console
this way lacks those lines. A call may become two records if its handler writes to a tee, or if a captured structlog
writes bytes.

A print from inside a console handler, or from a signal handler that interrupts it, may be missing from the log after
colorama.init(), or if a library has wrapped Handler.handle before setup_logging. That includes the report of a logging
error, whose arguments no later filter has masked yet.
"""
from __future__ import annotations

import functools
import io
import logging
import os
import stat
import sys
import threading
import weakref
from typing import Any, Callable, TypeVar

from .._runtime import _fork, _locks, _signals
from . import _console_turn, _pipe, _relay

if sys.platform == "win32":
    from .._runtime import _windows

_T = TypeVar("_T")

PASSED_ON = os.environ.get("_LOGBRAID_TEE") == "1" and not _relay.REMOTE  # the wrapper shows the program's output


class _Thread(threading.local):
    muted: str | None = None  # the message of a captured library's call
    streams_muted = False  # a handler is writing a record that the log gets by itself
    log_instead: Callable[[], object] | None = None  # see call_print_muted
    writing = ""  # the text that write is giving to a replacement of sys.stderr


thread = _Thread()
_locks.count_as_handler(lambda: thread.muted is not None)
muting = False  # whether any thread may be muted
followers: dict[object, int] = {}  # the thread of each read that follows a log
_fork.on_fork(followers.clear)
_intercepted: list[io.TextIOWrapper] = []  # the standard streams, and a handler's stream once for each running call
_shown_with_bom: weakref.WeakSet[io.TextIOWrapper] = weakref.WeakSet()


def call_muted(message: str, output: Callable[..., _T], *args: Any) -> _T:
    """Let a library output a call that the log gets by itself: its text is not logged.

    Nor is a record with its message, which the library may pass to logging. This is no context manager, since a signal
    handler can raise on entry to __exit__, which would leave the thread muted.
    """
    outer = thread.muted
    try:
        thread.muted = message
        return output(*args)
    finally:
        thread.muted = outer


def call_handler_muted(handler: logging.Handler, output: Callable[..., _T], *args: Any) -> _T:
    """Let a console handler output a record that the log gets by itself. What the handler logs meanwhile is logged.

    Both standard streams are muted, since a handler need not use its own: tqdm.write prints to stdout. Its own stream
    is intercepted only during the call: that makes a reference cycle, in which a dropped stream would not be flushed.
    """
    stream = stream_of(handler)
    stream = _behind_colorama(stream) or stream
    allow_muting()
    is_plain = _fd(stream) and _only_encodes(stream)
    if is_plain:
        _intercept(stream)
    outer = thread.streams_muted
    try:
        thread.streams_muted = True
        return output(*args)
    finally:
        thread.streams_muted = outer
        if is_plain:
            _release(stream)


def call_print_muted(output: Callable[[], object], log: Callable[[], object]) -> None:
    """Let a function print without logging its text. Call log once: before the first write, or else afterwards.

    So the record is not lost if the function ends the process, or the process is killed.
    """
    try:
        thread.log_instead = log
        call_handler_muted(logging.StreamHandler(), output)
    finally:
        _log_instead()


def _log_instead() -> None:
    log, thread.log_instead = thread.log_instead, None
    if log:
        log()


def mute_thread() -> None:
    """Keep what this thread prints out of the log, until streams_muted is cleared."""
    allow_muting()
    stream: Any = sys.stderr
    if _fd(stream) and _only_encodes(stream):
        _intercept(stream)
    thread.streams_muted = True


def is_muted() -> bool:
    """Report whether what this thread writes to the console is kept out of the log."""
    return thread.muted is not None or thread.streams_muted


class ShowWarning:
    """Replaces warnings.showwarning: it logs a warning, and then lets the plain function show it, muted.

    As with logging.captureWarnings, the console loses the line about tracemalloc.
    """

    def __init__(self, plain: Any, log: Callable[[Warning | str, type[Warning], str, int], None]) -> None:
        self._plain, self._log = plain, log

    def __call__(self, message: Warning | str, category: type[Warning], filename: str, lineno: int,
                 file: Any = None, line: str | None = None) -> None:
        # With a file the program only formats a warning. After logging.captureWarnings it reaches the log by itself.
        if file is not None or getattr(self._plain, "__module__", None) == "logging":
            self._plain(message, category, filename, lineno, file, line)
            return
        outer = thread.muted
        try:
            self._log(message, category, filename, lineno)
        finally:
            try:  # call_muted would add a frame, and a program's own function may count them to find its caller
                thread.muted = str(message)
                self._plain(message, category, filename, lineno, file, line)
            finally:
                thread.muted = outer


def allow_muting() -> None:
    """Intercept writes to the standard streams under a wrapper. Libraries hold the stream objects."""
    global muting
    if not muting and _relay.WRAPPER:
        for stream in sys.__stdout__, sys.__stderr__:
            if isinstance(stream, io.TextIOWrapper):
                _intercepted.append(stream)
                vars(stream)["write"] = _MutableWrite(stream)
    muting = True


def _only_encodes(stream: io.TextIOWrapper) -> bool:
    """Report whether text may bypass a stream. A layer of the program's may mask it."""
    if getattr(type(stream), "write", None) is not io.TextIOWrapper.write:  # a proxy's class may have none
        return False
    buffer = stream.buffer
    return type(buffer.raw if type(buffer) is io.BufferedWriter else buffer) is io.FileIO


def _intercept(stream: io.TextIOWrapper) -> None:
    _intercepted.append(stream)
    if "write" not in vars(stream):
        vars(stream)["write"] = _MutableWrite(stream)


def _release(stream: io.TextIOWrapper) -> None:
    attributes = vars(stream)
    _intercepted.remove(stream)
    if isinstance(attributes.get("write"), _MutableWrite) and stream not in _intercepted:
        attributes.pop("write", None)


class _MutableWrite:
    def __init__(self, stream: io.TextIOWrapper) -> None:
        self._stream = stream
        self._plain = stream.write
        self._tapped = "write" in vars(stream)

    @property
    def transparent(self) -> bool:
        """Whether the start-up hook may log text without calling this."""
        return not (self._tapped or is_muted() or _is_follower())

    def __call__(self, text: str) -> int:
        if is_muted() and isinstance(text, str) and _logged(self._stream):
            _log_instead()
            return _Unlogged(self._stream).write(text)
        if followers and not self._tapped and isinstance(text, str) and _send_as_follower(self._stream, text):
            return len(text)
        return self._plain(text)


def _is_follower() -> bool:
    return threading.get_ident() in followers.values()


def _send_as_follower(stream: io.TextIOWrapper, text: str) -> bool:
    """Send what a follower's thread prints so that the relay marks it, and its read skips it.

    The pid would not do: a child in another language writes to its parent's pipe, and the follower may need its lines.
    """
    hook: Any = sys.modules.get("_logbraid_relay")
    fd = _fd(stream)
    if not (_is_follower() and hasattr(hook, "FOLLOWER") and hook.owns(fd)):
        return False
    stream.flush()
    _relay.send(fd, _encode(stream, text), _relay.FOLLOWER)
    return True


def stream_of(handler: logging.Handler) -> Any:
    if hasattr(getattr(handler, "console", None), "capture"):  # Rich
        return getattr(handler, "console").file
    stream = getattr(handler, "stream", None)
    return stream.stream if isinstance(stream, _Unlogged) else stream  # while another thread emits


def _fd(stream: Any) -> int:
    """Return 1 or 2 for a plain stream on stdout or stderr, else 0."""
    try:
        fd = stream.fileno() if isinstance(stream, io.TextIOWrapper) else 0
    except (OSError, ValueError) as error:
        _signals.reraise(error)
        return 0
    return {"/dev/stdout": 1, "/dev/stderr": 2}.get(getattr(stream, "name", ""), fd if fd in (1, 2) else 0) if fd else 0


def _behind_colorama(stream: Any) -> Any:
    """Return the stream that colorama's wrappers write to, or None for any other. Each init() adds a wrapper."""
    if type(stream).__name__ == "AnsiToWin32":  # Werkzeug uses it as a stream
        stream = getattr(stream, "stream", None)
    if not type(stream).__module__.endswith("colorama.ansitowin32"):
        return None
    return getattr(getattr(stream, "flush", None), "__self__", None)  # a wrapper has the methods of what it wraps


def is_console(handler: logging.Handler) -> bool:
    """Report whether a handler writes to the process's stdout or stderr."""
    stream = stream_of(handler)
    if stream is None:
        return False
    return stream is sys.stderr or stream is sys.stdout or bool(_fd(_behind_colorama(stream) or stream))


def _is_pipe(fd: int) -> bool:
    return stat.S_IFMT(_relay.system.fstat(fd).st_mode) in (stat.S_IFIFO, stat.S_IFSOCK)


def returns_to_log(stream: Any) -> bool:
    """Report whether a launcher such as srun may bring a stream back to the log that this process has joined."""
    fd = _fd(stream) if _relay.REMOTE else 0
    try:
        return bool(fd) and _is_pipe(fd) and _pipe.joined() and _pipe.has_reached_server()
    except OSError as error:
        _signals.reraise(error)
        return False  # the program has closed it


def print_is_logged() -> bool:
    """Report whether a wrapper logs what is printed to sys.stderr. A tee or the like is taken to pass its text on."""
    is_plain = sys.stderr is None or isinstance(sys.stderr, (io.TextIOWrapper, io.StringIO))
    stream = sys.stderr if is_plain else sys.__stderr__
    try:
        return _pipe.wrapped() and _logged(stream) and not _is_broken(_fd(stream))
    except OSError as error:
        _signals.reraise(error)
        return False  # the program has closed it


def _is_broken(fd: int) -> bool:
    """A wrapper closes the pipe when the reader of its own output exits."""
    select = _relay.unpatched("select")
    return hasattr(select, "poll") and bool(_relay.poll(fd, write=True) & (select.POLLERR | select.POLLHUP))


def _logged(stream: Any) -> bool:
    """Report whether what is written to a stream would become a record."""
    if _relay.REMOTE:
        return returns_to_log(stream)
    fd = _fd(stream) if _relay.WRAPPER else 0
    if not fd or not _pipe.wrapped():
        return False
    if sys.platform == "win32":
        return _windows.identity(fd) in (os.environ.get("_LOGBRAID_STDOUT"), os.environ.get("_LOGBRAID_STDERR"))
    hook = sys.modules.get("_logbraid_relay")
    if hook and (hook.is_hooked(1) or hook.is_hooked(2)):
        return bool(hook.is_hooked(fd))
    return _relay.system.isatty(fd) or not hook and _is_pipe(fd)


def _encode(stream: io.TextIOWrapper, text: str) -> bytes:
    """Encode text that bypasses a stream. Only the first text gets a BOM. The stream may still write its own."""
    data = text.replace("\n", os.linesep).encode(stream.encoding, stream.errors or "strict")
    bom = "".encode(stream.encoding)
    if bom:
        if stream in _shown_with_bom:
            return data[len(bom):]
        _shown_with_bom.add(stream)
    return data


class _Unlogged:
    """Stands in for a stream that is logged."""

    def __init__(self, stream: io.TextIOWrapper) -> None:
        self.stream = stream

    def write(self, text: str) -> int:
        if PASSED_ON and text:
            fd = _fd(self.stream)
            data = _encode(self.stream, text)
            kind = _relay.SHOW | (_relay.STDERR if fd == 2 else 0)
            self.stream.flush()
            hook = sys.modules.get("_logbraid_relay")
            is_own = hook and hook.owns(fd)
            if is_own and len(data) > _relay.PAYLOAD:  # the relay joins the frames, so those of threads must not mix
                _console_turn.call(self.stream, _relay.send, fd, data, kind)
            elif is_own:
                _relay.send(fd, data, kind)  # in order with its prints
            elif not _pipe.send(data, kind):
                io.TextIOWrapper.write(self.stream, text)  # past _MutableWrite
        return len(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)

    def __eq__(self, other: object) -> bool:
        return other is self or other is self.stream  # tqdm looks for its bars on the stream


def write(text: str) -> None:
    """Show the text of a record on stderr."""
    outer = thread.writing
    stream: Any = sys.__stderr__ if outer else sys.stderr  # a replacement may log what it gets
    try:
        thread.writing = outer if stream is sys.__stderr__ else text
        if _logged(_behind_colorama(stream)):
            allow_muting()
            call_muted(text, stream.write, text)
        elif stream and _logged(stream):
            _Unlogged(stream).write(text)
            stream.flush()
        elif stream:
            _console_turn.write(stream, text)
    finally:
        thread.writing = outer


def is_echo(record: logging.LogRecord) -> bool:
    """During write, report whether a record repeats a line of the text. A signal handler may log meanwhile too."""
    message = record.getMessage().strip()
    return not message or any(line in message for line in map(str.strip, thread.writing.splitlines()) if line)


def emit(handler: logging.Handler, record: logging.LogRecord) -> None:
    """Have a handler, whose lock is held, emit a record that the log gets by itself."""
    if not _relay.WRAPPER:
        return handler.emit(record)
    stream = stream_of(handler)
    if _logged(_behind_colorama(stream)):
        return call_handler_muted(handler, handler.emit, record)
    if stream is None or not _logged(stream):
        if type(stream).__name__ == "LocalProxy":  # Flask's leads to wsgi.errors, which Gunicorn passes on to stderr
            return call_handler_muted(handler, handler.emit, record)
        return emit_of(handler)(record)
    stand_in = _Unlogged(stream)
    if vars(handler).get("stream") is stream:
        vars(handler)["stream"] = stand_in
        try:
            handler.emit(record)
        finally:
            vars(handler)["stream"] = stream
    elif hasattr(handler, "stream"):  # a property, as of logging.lastResort
        logging.StreamHandler.emit(_With(handler, stand_in), record)  # type: ignore[arg-type]
    else:
        with getattr(handler, "console").capture() as captured:
            handler.emit(record)
        stand_in.write(captured.get())


def emit_of(handler: logging.Handler) -> Callable[[logging.LogRecord], None]:
    """Return a handler's emit. A plain console handler takes turns too, or it would tear the lines that we print."""
    plain: Any = logging.StreamHandler.emit
    if _console_turn.is_shared and getattr(handler.emit, "__func__", None) is plain and is_console(handler):
        return functools.partial(plain, _With(handler, _InTurn(stream_of(handler))))
    return handler.emit


class _InTurn:
    """Stands in for a stream that other processes write to."""

    def __init__(self, stream: Any) -> None:
        self.write = functools.partial(_console_turn.write, stream)


class _With:
    """A handler with another stream."""

    def __init__(self, handler: logging.Handler, stream: _Unlogged | _InTurn) -> None:
        self._handler, self.stream = handler, stream

    def __getattr__(self, name: str) -> Any:
        return getattr(self._handler, name)
