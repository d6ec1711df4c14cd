"""The handler that sends records to the relay, or to the console where there is none."""
from __future__ import annotations

import logging
import os
import sys

from . import _relay
from ._encode import encode


class Handler(logging.Handler):
    """Writes each record before the logging call returns: no queue, no thread, nothing to flush."""

    def __init__(self) -> None:
        super().__init__()
        self.setFormatter(logging.Formatter("%(asctime)s %(levelname)s %(name)s: %(message)s"))
        self._pid = 0  # of the process that opened the pipe
        self._pipe = -1  # -1: there is no relay
        self._file = (0, 0)  # device and inode of the pipe

    def connect(self) -> bool:
        """Make sure that this process has its pipe, and report whether there is a relay."""
        if self._pid == os.getpid() and (self._pipe < 0 or self._intact()):
            return self._pipe >= 0
        self.disconnect()
        try:
            if _relay.DIRECTORY:
                self._open()
        except OSError:
            pass  # the console takes over
        self._pid = os.getpid()
        return self._pipe >= 0

    def disconnect(self) -> None:
        """Give up the pipe; the next record opens another."""
        if self._intact():
            os.close(self._pipe)
        self._pid, self._pipe = 0, -1

    def _open(self) -> None:
        import fcntl  # not on Windows, which has no relay socket either

        try:
            words, pipes = _relay.request("records")
        except PermissionError:  # a server's worker has changed its user, and may have its own pipe from before
            hook = sys.modules.get("_logbraid_relay")
            words, pipes = ["stdout"] if hook and hook.owns(1) else [], []
        try:
            if pipes or words == ["stdout"]:
                self._pipe = fcntl.fcntl(pipes[0] if pipes else 1, fcntl.F_DUPFD_CLOEXEC, 3)
                status = os.fstat(self._pipe)
                self._file = (status.st_dev, status.st_ino)
        finally:
            for pipe in pipes:
                os.close(pipe)

    def _intact(self) -> bool:
        """A daemon closes all descriptors, and ours may be one of its files by now."""
        try:
            status = os.fstat(self._pipe)
        except OSError:
            return False
        return (status.st_dev, status.st_ino) == self._file

    def emit(self, record: logging.LogRecord) -> None:
        try:
            if record.process == self._pid and self._intact() or self.connect():
                data = encode(record)
                try:
                    return _relay.send(self._pipe, data)
                except BrokenPipeError:
                    self.disconnect()
            if sys.stderr and (_relay.DIRECTORY or not self._console_has(record)):
                sys.stderr.write(self.format(record) + "\n")
                sys.stderr.flush()
        except RecursionError:
            raise
        except Exception:
            self.handleError(record)

    @staticmethod
    def _console_has(record: logging.LogRecord) -> bool:
        return any(is_console(other) and record.levelno >= other.level for other in logging.root.handlers)


def is_console(handler: logging.Handler) -> bool:
    """Report whether a handler writes to the process's stdout or stderr."""
    stream = getattr(handler, "stream", None)
    return stream is not None and stream in (sys.__stdout__, sys.__stderr__)
