"""Fixes the names under which functions and classes are pickled, whichever file defines them.

A spawned child or a cluster's worker may have another release of the module than the process that has made the pickle.
"""
from __future__ import annotations

import sys
from typing import Callable, TypeVar

_Definition = TypeVar("_Definition")


def pickled_as(module: str) -> Callable[[_Definition], _Definition]:
    """Return a decorator that has pickles look for a definition in that module, which needs no file."""
    module = __name__.rpartition("logbraid.")[0] + module  # another package may have vendored this one

    def rename(definition: _Definition) -> _Definition:
        sys.modules[module] = sys.modules[definition.__module__]
        definition.__module__ = module
        return definition

    return rename
