"""The mapped file with this process's open blocks. Its format is described in internal/store/task/format.go."""
from __future__ import annotations

import io
import itertools
import mmap
from threading import get_ident
from time import time_ns

from ._descriptor import map_file

_SLOT, _SLOTS = 1024, 64
MOST_TEXT = _SLOT - 56  # the rest is for the ids, the start and, in the last slot, the overflow count

_ids = itertools.count(1)


class Table:
    """Entering and leaving a block needs no system call and no lock."""

    def __init__(self, name: str | int) -> None:
        """Raise OSError or ValueError if the file cannot be made. A descriptor is closed."""
        with io.FileIO(name, "w+") as file:  # a test may have replaced open
            file.write(bytes(_SLOT * _SLOTS))  # not sparse: on a full disk that would end in SIGBUS
            self.slots = map_file(file.fileno(), _SLOT * _SLOTS, mmap.ACCESS_WRITE)
        self.open: dict[Task, int] = {}  # the offsets of their slots
        self.overflow: dict[Task, bool] = {}  # open, without a slot
        self._free = list(range(_SLOT * (_SLOTS - 1), -1, -_SLOT))

    def add(self, task: Task) -> None:
        try:
            at = self._free.pop()
        except IndexError:
            task.anchor, self.overflow[task] = task.outer, True
            self._count_overflow()
            return
        self.slots[at + 1:at + 1 + len(task.text)] = task.text
        self.open[task] = at
        self.slots[at] = 43  # "+"

    def remove(self, task: Task) -> None:
        """Do nothing for a task that is not here, such as one from before a fork."""
        at = self.open.pop(task, None)
        if at is not None:
            self.slots[at] = 0
            self._free.append(at)
        elif task in self.overflow:
            self.overflow.pop(task, None)
            self._count_overflow()

    def tasks(self) -> list[Task]:
        return [*self.open.copy(), *self.overflow.copy()]

    def _count_overflow(self) -> None:
        count = -1
        while count != len(self.overflow):  # another thread may have changed it meanwhile
            count = len(self.overflow)
            self.slots[-4:] = count.to_bytes(4, "little")


class Task:
    """One execution of a block, as the relay sees it."""

    __slots__ = ("id", "outer", "anchor", "thread", "text")

    def __init__(self, fields: bytes, outer: Task | None) -> None:
        self.id: int = next(_ids)
        self.anchor: int = self.id  # what inner tasks name as their outer: the nearest one that has a slot
        self.outer: int = outer.anchor if outer else 0
        self.thread = get_ident()
        self.text = b"%d %d %b\n%d\n" % (self.id, self.outer, fields, time_ns())
