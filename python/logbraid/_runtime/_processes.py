"""The packages that start children: multiprocessing, and its fork multiprocess, which pathos and datasets use.

Each has its own current process, children and finalizers. This module never imports multiprocess.
"""
from __future__ import annotations

import functools
import importlib
import multiprocessing.process
import os
import sys
from typing import Any, Callable

from . import _imports, _signals

PACKAGES = ("multiprocessing", "multiprocess")

_for_later: list[Callable[[Any], None]] = []  # for multiprocess, if the program imports it


def _process_modules() -> list[Any]:
    other = sys.modules.get("multiprocess.process")
    return [multiprocessing.process, other] if hasattr(other, "_children") else [multiprocessing.process]


def for_each_package(prepare: Callable[[Any], None]) -> None:
    """Call prepare with the module "process" of each package, also of one that is imported later."""
    _watch_import()
    if prepare not in _for_later:
        _for_later.append(prepare)
    for module in _process_modules():
        prepare(module)


@functools.lru_cache(None)
def _watch_import() -> None:
    def imported(module: Any) -> None:
        for prepare in _for_later:
            prepare(module)

    _imports.when_imported("multiprocess.process", imported)


def util_of(process_module: Any) -> Any:
    """Return the module "util" of the same package."""
    return importlib.import_module(".util", process_module.__package__)


def _is_child_of(process_module: Any) -> bool:
    return bool(process_module.current_process().name != "MainProcess")


def is_child() -> bool:
    """Report whether either package has started this process."""
    return any(map(_is_child_of, _process_modules()))


def is_starting() -> bool:
    """Report whether this is a spawned child that is still importing the program."""
    return any(getattr(module.current_process(), "_inheriting", False) for module in _process_modules())


def living_children() -> list[Any]:
    """Return this process's Process objects that run. Unlike active_children, this reaps none."""
    return [child for module in _process_modules() for child in list(module._children) if _is_living(child)]


def _is_living(child: Any) -> bool:
    from multiprocessing.connection import wait

    try:
        return bool(child._parent_pid == os.getpid()) and not wait([child.sentinel], 0)
    except (AttributeError, OSError, ValueError) as error:
        _signals.reraise(error)
        return False  # the program has closed it


def after_children(finalize: Callable[[], None], priority: int) -> None:
    """Call finalize at the exit, once the children are joined. That includes a child's exit, which skips atexit."""
    def finalize_or_defer() -> None:
        other: Any = sys.modules.get("multiprocess.util")
        if other and not is_child() and living_children() and not other.is_exiting():
            other.Finalize(None, finalize, exitpriority=priority)  # its exit handler comes later
        else:
            finalize()

    for module in _process_modules():
        if module is multiprocessing.process or _is_child_of(module):
            util_of(module).Finalize(None, finalize_or_defer, exitpriority=priority)
