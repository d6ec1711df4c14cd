"""A file descriptor in a process that is not ours."""
from __future__ import annotations

import mmap
import os
import sys
from typing import Any

# The module behind os, whose functions a program may replace. _relay.py has its own, since it can import nothing.
system: Any = sys.modules.get("posix") or sys.modules["nt"]


class Descriptor:
    """Knows which file it is. A daemon closes all descriptors, and the number may be one of its files by now."""

    # The methods also run while the interpreter shuts down, when the names of modules are gone.
    _fstat, _close = staticmethod(system.fstat), staticmethod(system.close)

    def __init__(self) -> None:
        self.fd = -1
        self._inode = self._device = 0

    def adopt(self, fd: int) -> Descriptor:
        """Take over fd, under a number that is not inherited and not that of a closed stdin, stdout or stderr."""
        low = [fd]
        try:
            while low[-1] < 3 or len(low) == 1:
                low.append(system.dup(fd))
            self.close()
            self.fd = low.pop()
        finally:
            for each in low:
                system.close(each)
        return self.own(self.fd)

    def own(self, fd: int) -> Descriptor:
        """Take over fd under its present number."""
        status = system.fstat(fd)
        self.fd, self._inode, self._device = fd, status.st_ino, status.st_dev
        return self

    def intact(self) -> bool:
        try:
            status: os.stat_result = self._fstat(self.fd)
        except OSError as error:
            if error.errno is None:  # a signal handler's TimeoutError
                raise
            return False
        return status.st_ino == self._inode and status.st_dev == self._device

    def close(self) -> None:
        if self.intact():
            self._close(self.fd)
        self.fd = -1


# A mapping holds a duplicate descriptor, and closes that number when it is freed. The attributes of sys are freed last.
_mappings: dict[mmap.mmap, Descriptor] = vars(sys).setdefault("_logbraid_mappings", {})


def map_file(fd: int, size: int, access: int) -> mmap.mmap:
    """Return a mapping that is not freed before release."""
    duplicate = Descriptor().own(system.dup(fd))
    system.close(duplicate.fd)  # mmap gets this number next
    mapping = mmap.mmap(fd, size, access=access)
    _mappings[mapping] = duplicate
    return mapping


def release(mapping: mmap.mmap) -> None:
    """Let the caller free a mapping, unless the program has closed its descriptor. Windows uses a handle instead."""
    if mapping in _mappings and (sys.platform == "win32" or _mappings[mapping].intact()):
        del _mappings[mapping]
