"""Runs "logbraid python read"; internal/ui/pymodule/read.go has the protocol."""
from __future__ import annotations

import json
import os
import sys
import threading
from typing import Any, Iterable, Iterator

from .._transport import _binary, _console, _notice
from .._transport._relay import system

if sys.platform == "win32":
    from .._runtime._windows import DETACHED as _DETACHED
else:
    _DETACHED = 0

_NOTE = "note: "
_STATUS = "status: "
_JSON_STARTS = ("{", "[", '"' + _NOTE, '"' + _STATUS)

# The words of pkg/consumer's errors, and what they are called here.
_TERMS = {
    "FilterExpr: ": "filter: ",
    "Since: ": "since: ",
    "Dirs: ": "dir: ",
    "UntilEnd: ": "until_end: ",
    "Durable=": "durable=",
    "Group=": "group=",
    "with Group": "with group",
    "Config.Dir = ": "dir=",
    "Config.Dir names": "dir= names",
    "Config.StateDir": "state_dir",
    "stream delivery or Dir": "LOGBRAID_DELIVERY=stream or a log directory",
}


class ReadProcess:
    """The program behind one read. A with block that has read all its output raises its error; any other stops it."""

    def __init__(self, flags: list[str], env: dict[str, str], needs_acks: bool, follows: bool = False) -> None:
        import subprocess

        self.handled = 0  # what the next acknowledgement covers
        self._errors: list[str] = []  # the lines of the program's error message
        self._status = 0  # stands in for the exit code, which reads as 0 if SIGCHLD is ignored
        self._needs_acks = needs_acks
        self._owner = system.getpid()
        # In a session of its own it outlives Ctrl-C, and saves its checkpoint.
        self._process = subprocess.Popen(
            [_binary.find(), "python", "read", *flags],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            env=env, start_new_session=True, creationflags=_DETACHED)
        assert self._process.stdin
        self._input = self._process.stdin
        self._output: Any = self._process.stdout
        if follows and "_logbraid_relay" in sys.modules:
            _console.allow_muting()
            _console.followers[self] = threading.get_ident()

    def __enter__(self) -> ReadProcess:
        return self

    def __exit__(self, exc_type: object, *_: object) -> None:
        try:
            if exc_type is None:
                self._process.wait()
        finally:
            self._stop()
        code = self._process.returncode or self._status
        if exc_type is None and code:
            raise self._error(code)

    def blocks(self) -> Iterator[Iterable[object]]:
        """Yield the lines that have arrived, decoded in one call: that is faster, and records share their keys."""
        while True:
            block = self._output.read1(1 << 16)
            if not block:
                return
            text = (block if block.endswith(b"\n") else block + self._output.readline()).decode("utf-8", "replace")
            try:
                items = json.loads("[" + text.rstrip("\n").replace("\n", ",") + "]")
            except ValueError:  # an error message is among them, or the program was killed within a line
                *lines, rest = text.split("\n")
                yield (json.loads(line) if line.startswith(_JSON_STARTS) else line.rstrip() for line in lines)
                items = [rest] if rest and not rest.startswith(_JSON_STARTS) else []
            yield items

    def handle_text(self, text: str) -> None:
        """Print a note, or keep a status or a line of the error message."""
        if text.startswith(_NOTE):
            _notice.once(text[len(_NOTE):])
        elif text.startswith(_STATUS):
            self._status = int(text[len(_STATUS):])
        else:
            self._errors.append(text)

    def acknowledge(self) -> None:
        # Reset first: after a KeyboardInterrupt, acknowledging twice would skip records.
        count = self.handled
        self.handled = 0
        try:
            while self._needs_acks and count:
                count -= os.write(self._input.fileno(), b"." * count)
        except OSError:
            pass  # the program has ended, and __exit__ checks its exit code

    def _stop(self) -> None:
        _console.followers.pop(self, None)
        left_early = self._process.returncode is None and system.getpid() == self._owner
        if left_early:
            self.acknowledge()
        # Closing its input is not enough where a forked child may hold a copy. On Windows terminate kills, before the
        # checkpoint is saved.
        if left_early and not (self._needs_acks and os.name == "nt"):
            self._process.terminate()
        self._input.close()
        if left_early and self._needs_acks:
            self._output.read()  # it may be blocked in a write, and has yet to save its checkpoint
        self._output.close()
        self._process.wait()

    def _error(self, code: int) -> Exception:
        message = "\n".join(self._errors).replace("logbraid: ", "", 1)
        for theirs, ours in _TERMS.items():
            message = message.replace(theirs, ours, 1)
        message = message or f"logbraid ended with {code} before the end of the log"
        return (ValueError if code == 2 else OSError)(message)
