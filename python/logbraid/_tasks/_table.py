"""The mapped file with this process's open blocks. Its format is described in internal/store/task/format.go."""
from __future__ import annotations

import io
import itertools
import mmap
from collections import OrderedDict
from threading import get_ident

from .._runtime._descriptor import map_file
from .._transport._relay import unpatched

_SLOT, _SLOTS = 1024, 64
MOST_TEXT = _SLOT - 56  # the rest is for the ids, the start and, in the last slot, the overflow count

_time = unpatched("time")
_ids = itertools.count(1)


class Table:
    """Entering and leaving a block needs no system call and no lock: whoever takes a thing from a container owns it.

    A signal handler's exception surfaces when a call returns, so no call comes between a slot's state and open.
    """

    def __init__(self, name: str | int) -> None:
        """Raise OSError or ValueError if the file cannot be made. A descriptor is closed.

        The file must be new: truncating one that another process has mapped would kill that process with SIGBUS.
        """
        with io.FileIO(name, "x+") as file:  # a test may have replaced open
            file.write(bytes(_SLOT * _SLOTS))  # not sparse: on a full disk that would end in SIGBUS
            self.slots = map_file(file.fileno(), _SLOT * _SLOTS, mmap.ACCESS_WRITE)
        self.open: dict[Task, int] = {}  # the offsets of their slots
        self.overflow: OrderedDict[Task, None] = OrderedDict()  # open and waiting for a slot, oldest first
        self._free = list(range(_SLOT * (_SLOTS - 1), -1, -_SLOT))

    def add(self, task: Task) -> None:
        try:
            if self._free:
                return self._write(task, self._free.pop())
        except IndexError:
            pass  # another thread was faster
        self.overflow[task] = None
        self._fill()

    def remove(self, task: Task) -> None:
        """Do nothing for a task that is not here, such as one from before a fork."""
        task.ended = True
        if task not in self.open:
            self.overflow.pop(task, None)
        else:
            try:
                at = self.open[task]
                del self.open[task]
            except KeyError:
                return  # _fill has removed it
            self.slots[at] = 0
            self._free.append(at)
            if not self.overflow:
                return
        self._fill()

    def tasks(self) -> list[Task]:
        return [*self.open.copy(), *self.overflow]

    def _write(self, task: Task, at: int) -> None:
        self.slots[at + 1:at + 1 + len(task.text)] = task.text
        self.slots[at] = 43  # "+"
        self.open[task] = at

    def _fill(self) -> None:
        """Give the free slots to the oldest waiting tasks, and count the others."""
        while self._free and self.overflow:
            try:
                at = self._free.pop()
                task = self.overflow.popitem(False)[0]
            except IndexError:
                break
            except KeyError:
                self._free.append(at)
                continue
            self._write(task, at)
            if task.ended:  # in another thread, which may have found it in neither container
                self.remove(task)
        count = -1
        while count != len(self.overflow):  # another thread may have changed it meanwhile
            count = len(self.overflow)
            self.slots[-4:] = count.to_bytes(4, "little")


class Task:
    """One execution of a block, as the relay sees it."""

    __slots__ = ("id", "outer", "ended", "thread", "text")

    def __init__(self, fields: bytes, outer: Task | None) -> None:
        self.id: int = next(_ids)
        self.outer: int = outer.id if outer else 0
        self.ended = False
        self.thread = get_ident()
        self.text = b"%d %d %b\n%d\n" % (self.id, self.outer, fields, _time.time_ns())
