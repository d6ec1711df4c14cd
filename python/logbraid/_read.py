"""Reads a log directory through "logbraid python read"; see internal/ui/pymodule/read.go."""
from __future__ import annotations

import json
import os
import sys
import warnings
from typing import TYPE_CHECKING, Any, Generator, Iterable, Iterator

from . import _binary

if sys.platform == "win32":
    from ._windows import DETACHED as _DETACHED
else:
    _DETACHED = 0
if TYPE_CHECKING:
    import datetime
    import io


class MissedRecordsWarning(RuntimeWarning):
    """Records are missing from what read yields: they were dropped, lost or deleted, or are not delivered yet."""


def read(dir: str | os.PathLike[str] = "logs", *, filter: str = "", follow: bool = False, durable: str = "",
         columns: Iterable[str] | None = None, since: str | datetime.date | datetime.timedelta | None = None,
         job: str | int | None = None, until_end: bool = False) -> Generator[dict[str, Any], None, None]:
    """Yield the records of a log directory as dicts, from the oldest on.

    filter is an expression as for "logbraid logs --filter". With follow the iteration waits for more records and never
    ends. durable names a checkpoint, at which the next read of that name resumes. It moves past a record when the next
    is asked for, so the one at which a loop is left comes again.

    With columns, each dict has exactly these keys, and None where its record lacks one. since is a time, an age, or
    text such as "15m". job is "last", "previous", or a number or ID from "logbraid jobs". until_end follows that job,
    by default the last, until it has ended.

    Missing records give a MissedRecordsWarning, a filter or column that is probably mistyped a UserWarning. A wrong
    argument raises ValueError and any other failure OSError, both during the iteration.
    """
    import subprocess

    command = [_binary.find(), "python", "read", f"--dir={os.fspath(dir)}", f"--filter={filter or ''}",
               f"--follow={bool(follow)}", f"--durable={durable or ''}", *_selection(columns, since, job, until_end)]
    said = []
    # In a session of its own it outlives Ctrl-C, and saves its checkpoint.
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                               start_new_session=True, creationflags=_DETACHED)
    assert process.stdin and process.stdout
    output: Any = process.stdout
    answers, owner = process.stdin.fileno(), os.getpid()
    try:
        for items in _blocks(output):
            for item in items:
                if isinstance(item, dict):
                    yield item
                elif not isinstance(item, list):
                    said.append(str(item))
                    continue
                elif item[0] == "gap":
                    warnings.warn(item[1], MissedRecordsWarning, stacklevel=2)
                else:
                    warnings.warn(item[1], UserWarning, stacklevel=2)
                    continue
                if durable:
                    os.write(answers, b".")
        process.wait()
    finally:
        # Closing its input is not enough where a forked child may hold a copy. On Windows terminate kills, before the
        # checkpoint is saved.
        if process.returncode is None and os.getpid() == owner and not (durable and os.name == "nt"):
            process.terminate()
        process.stdin.close()
        process.stdout.close()
        process.wait()
    if process.returncode:
        message = "\n".join(said).replace("logbraid: ", "", 1).replace("FilterExpr: ", "filter: ", 1)
        message = message or f"logbraid ended with {process.returncode}"
        raise (ValueError if process.returncode == 2 else OSError)(message)


def _selection(columns: Iterable[str] | None, since: object, job: str | int | None, until_end: bool) -> list[str]:
    """Return flags only for what was given, so that a plain read works with an older logbraid program."""
    import datetime

    flags = []
    if columns is not None:
        names = [name.strip() for name in columns.split(",")] if isinstance(columns, str) else list(columns)
        if not names or not all(isinstance(name, str) and name for name in names):
            raise ValueError('columns takes field names, such as columns=["time", "gain"]')
        flags += [f"--column={name}" for name in names]
    if isinstance(since, datetime.timedelta):
        since = datetime.datetime.now(datetime.timezone.utc) - since
    if since is not None:
        flags.append(f"--since={since.isoformat() if isinstance(since, datetime.date) else since}")
    if job is not None:
        flags.append(f"--job={job}")
    if until_end:
        flags.append("--until-end")
    return flags


def _blocks(output: io.BufferedReader) -> Iterator[Iterable[object]]:
    """Yield the lines that have arrived, decoded in one call: that is faster, and the records share their keys."""
    while True:
        block = output.read1(1 << 16)
        if not block:
            return
        text = (block if block.endswith(b"\n") else block + output.readline()).decode("utf-8", "replace")
        try:
            items = json.loads("[" + text.rstrip("\n").replace("\n", ",") + "]")
        except ValueError:  # an error message is among them, or the program was killed within a line
            *lines, rest = text.split("\n")
            yield (json.loads(line) if line.startswith(("{", "[")) else line.rstrip() for line in lines)
            items = [rest] if rest else []
        yield items
