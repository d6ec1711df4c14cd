"""A table next to the relay's buffer, where it outlives a killed container; see internal/store/task/kept.go."""
from __future__ import annotations

import contextlib
import io
import os
import sys

from .._transport._relay import system
from ._table import Table

_SUFFIX = ".tasks"


def create(link: str) -> Table | None:
    """Return a table that link points to, or None if the relay has not asked for one, or its disk has no room."""
    try:
        with io.FileIO(os.path.join(os.path.dirname(os.path.dirname(link)), "keep-tasks")) as request:
            path = f"{os.fsdecode(request.readall())}.{system.getpid()}{_SUFFIX}"
        system.symlink(path, link)
        return Table(_create_locked(path))
    except (OSError, ValueError, ImportError):
        remove(link)
        return None


def remove(link: str) -> None:
    """Remove a link that create has made, and its file."""
    with contextlib.suppress(OSError, ValueError):
        path = system.readlink(link)
        if path.endswith(_SUFFIX):
            system.unlink(link)
            system.unlink(path)


def _create_locked(path: str) -> int:
    """The lock tells a drainer that this process has outlived its relay. The mapping holds it."""
    fd: int = system.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o600)
    try:
        if sys.platform != "win32":
            import fcntl

            fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BaseException:
        system.close(fd)
        raise
    return fd
