"""Reads a log through "logbraid python read"; see internal/ui/pymodule/read.go."""
from __future__ import annotations

import json
import os
import re
import sys
import warnings
from time import monotonic
from typing import TYPE_CHECKING, Any, Generator, Iterable, Iterator

from . import _binary

if sys.platform == "win32":
    from ._windows import DETACHED as _DETACHED
else:
    _DETACHED = 0
if TYPE_CHECKING:
    import datetime
    import io

# Seconds between acknowledgements. A fast loop saves a system call for each record; a slow one acknowledges each.
_ACK_EVERY = 0.002

# The words of pkg/consumer's errors, and what they are called here.
_TERMS = {
    "FilterExpr: ": "filter: ",
    "Since: ": "since: ",
    "Durable=": "durable=",
    "Group=": "group=",
    "with Group": "with group",
    "Config.StateDir": "state_dir",
    "stream delivery or Dir": "LOGBRAID_DELIVERY=stream or a log directory",
}


class MissedRecordsWarning(RuntimeWarning):
    """Records are missing from what read yields: they were dropped, lost or deleted, or are not delivered yet."""


def read(dir: str | os.PathLike[str] = "logs", *, filter: str = "", follow: bool = False, durable: str = "",
         columns: Iterable[str] | None = None, since: str | datetime.date | datetime.timedelta | None = None,
         job: str | int | None = None, until_end: bool = False, url: str | None = None, group: str = "",
         state_dir: str | os.PathLike[str] | None = None) -> Generator[dict[str, Any], None, None]:
    """Yield the records of a log directory as dicts, from the oldest on, or those that arrive over NATS.

    filter is an expression as for "logbraid logs --filter". With follow the iteration waits for more records and never
    ends. durable names a checkpoint, at which the next read of that name resumes. It moves past a record when the next
    is asked for, so the one at which a loop is left comes again. state_dir keeps it outside a read-only log.

    url reads from that NATS server instead, and always follows. Credentials and the delivery come from the LOGBRAID_
    variables; since and durable need stream delivery. Readers with the same group share the records.

    With columns, each dict has exactly these keys, and None where its record lacks one. since is a time, an age, or
    text such as "15m". job is "last", "previous", or a number or ID from "logbraid jobs". until_end follows that job,
    by default the last, until it has ended.

    Missing records give a MissedRecordsWarning, a filter or column that is probably mistyped a UserWarning. A wrong
    argument raises ValueError and any other failure OSError, both during the iteration.
    """
    import subprocess

    _check_source(os.fsdecode(dir), url, group, job=job, until_end=until_end or None, state_dir=state_dir)
    command = [_binary.find(), "python", "read", f"--dir={os.fspath(dir)}", f"--filter={filter or ''}",
               f"--follow={bool(follow)}", f"--durable={durable or ''}", *_selection(columns, since, job, until_end)]
    if url:
        command += ["--nats", f"--group={group or ''}"]
    if state_dir is not None:
        command.append(f"--state-dir={os.fspath(state_dir)}")
    said = []
    # In a session of its own it outlives Ctrl-C, and saves its checkpoint.
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                               env=_environment(url) if url else None, start_new_session=True, creationflags=_DETACHED)
    assert process.stdin and process.stdout
    output: Any = process.stdout
    answers, owner = process.stdin.fileno(), os.getpid()
    needs_acks = bool(durable or group)
    handled, due = 0, 0.0

    def acknowledge() -> None:
        nonlocal handled, due
        # Reset first: after a KeyboardInterrupt, acknowledging twice would skip records.
        count, handled, due = handled, 0, monotonic() + _ACK_EVERY
        try:
            while needs_acks and count:
                count -= os.write(answers, b"." * count)
        except OSError:
            pass  # the program has ended, and its exit code is checked below

    try:
        for items in _blocks(output):
            for item in items:
                if isinstance(item, dict):
                    yield item
                    handled += 1
                    if needs_acks and monotonic() >= due:
                        acknowledge()
                elif not isinstance(item, list):
                    said.append(str(item))
                elif item[0] == "gap":
                    handled += 1  # also if the warning is raised, or no later read would get past it
                    warnings.warn(item[1], MissedRecordsWarning, stacklevel=2)
                else:
                    warnings.warn(item[1], UserWarning, stacklevel=2)
            acknowledge()
        process.wait()
    finally:
        left_early = process.returncode is None and os.getpid() == owner
        if left_early:
            acknowledge()
        # Closing its input is not enough where a forked child may hold a copy. On Windows terminate kills, before the
        # checkpoint is saved.
        if left_early and not (needs_acks and os.name == "nt"):
            process.terminate()
        process.stdin.close()
        if left_early and needs_acks:
            output.read()  # it may be blocked in a write, and has yet to save its checkpoint
        process.stdout.close()
        process.wait()
    if process.returncode:
        message = "\n".join(said).replace("logbraid: ", "", 1)
        for theirs, ours in _TERMS.items():
            message = message.replace(theirs, ours, 1)
        message = message or f"logbraid ended with {process.returncode}"
        raise (ValueError if process.returncode == 2 else OSError)(message)


def _check_source(dir: str, url: str | None, group: str, **dir_options: object) -> None:
    """Refuse what the source cannot serve. This comes first, so that a URL's password never reaches a command line."""
    if re.match(r"[\w+-]{2,}://|(nats|tls|wss?):[/\\]", dir):  # pathlib leaves one slash
        raise ValueError('dir takes a log directory; to read from NATS, pass url="nats://..."')
    if url is None:
        if group:
            raise ValueError("group needs url: only readers over NATS can share the records")
        return
    if not isinstance(url, str) or not url.strip():
        raise ValueError('url takes the address of a NATS server, such as url="nats://127.0.0.1:4222"')
    if dir != "logs":
        raise ValueError("pass either dir or url, not both")
    for name, value in dir_options.items():
        if value is not None:
            raise ValueError(f"{name} needs a log directory, and cannot be combined with url")


def _environment(url: str) -> dict[str, str]:
    """Return the environment with url as its only server. A command line would show a password to every user."""
    env = dict(os.environ, LOGBRAID_JOIN="", LOGBRAID_JOIN_FILE="")
    if url != env.get("LOGBRAID_NATS_URL"):  # else the file tracks this same server across its restarts
        env.update(LOGBRAID_NATS_URL=url, LOGBRAID_NATS_URL_FILE="")
    return env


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
