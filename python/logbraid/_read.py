"""Reads a log directory through "logbraid python read"; see internal/ui/pymodule/read.go."""
from __future__ import annotations

import json
import os
import warnings
from typing import Any, Generator

from . import _binary


class MissedRecordsWarning(RuntimeWarning):
    """Records are missing from what read yields: they were dropped, lost or deleted, or are not delivered yet."""


def read(dir: str | os.PathLike[str] = "logs", *, filter: str = "", follow: bool = False,
         durable: str = "") -> Generator[dict[str, Any], None, None]:
    """Yield the records of a log directory as dicts, from the oldest on.

    filter is an expression as for "logbraid logs --filter". With follow the iteration waits for more records and never
    ends. durable names a checkpoint, at which the next read of that name resumes. It moves past a record when the next
    is asked for, so the one at which a loop is left comes again.

    Missing records give a MissedRecordsWarning, a filter that is probably mistyped a UserWarning. A wrong argument
    raises ValueError and any other failure OSError, both during the iteration.
    """
    import subprocess

    command = [_binary.find(), "python", "read", f"--dir={os.fspath(dir)}", f"--filter={filter or ''}",
               f"--follow={bool(follow)}", f"--durable={durable or ''}"]
    said = []
    # In a session of its own it outlives Ctrl-C, and saves its checkpoint.
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                               start_new_session=True)
    assert process.stdin and process.stdout
    answers, owner = process.stdin.fileno(), os.getpid()
    try:
        for line in process.stdout:
            if not line.startswith((b"{", b"[")) or not line.endswith(b"\n"):
                said.append(line.decode("utf-8", "replace").rstrip())
                continue
            item = json.loads(line.decode("utf-8", "replace"))
            if isinstance(item, dict):
                yield item
            else:
                warnings.warn(item[1], MissedRecordsWarning if item[0] == "gap" else UserWarning, stacklevel=2)
            if durable and (isinstance(item, dict) or item[0] == "gap"):
                os.write(answers, b".")
        process.wait()
    finally:
        if process.returncode is None and os.getpid() == owner:
            process.terminate()  # closing its input is not enough: a forked child may hold a copy
        process.stdin.close()
        process.stdout.close()
        process.wait()
    if process.returncode:
        message = "\n".join(said).replace("logbraid: ", "", 1).replace("FilterExpr: ", "filter: ", 1)
        message = message or f"logbraid ended with {process.returncode}"
        raise (ValueError if process.returncode == 2 else OSError)(message)
