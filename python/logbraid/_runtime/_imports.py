"""Acts on a module without importing it.

The start-up hook loads a copy of this file, so it imports nothing that Python has not loaded by then.
"""
from __future__ import annotations

import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from importlib.machinery import ModuleSpec
    from types import ModuleType
    from typing import Any, Callable


def when_imported(name: str, then: Callable[[ModuleType], None]) -> None:
    """Call then with a module: now, or else once the program has imported it from a source file."""
    if sys.modules.get(name):
        return then(sys.modules[name])
    machinery = sys.modules["_frozen_importlib_external"]  # importlib.machinery, without importing importlib

    class Finder:
        @staticmethod
        def find_spec(wanted: str, path: Any = None, target: Any = None) -> ModuleSpec | None:
            if wanted != name:
                return None
            spec: ModuleSpec | None = machinery.PathFinder.find_spec(wanted, path, target)
            loader: Any = spec and spec.loader
            if type(loader) is machinery.SourceFileLoader:  # which is made for this one module
                def exec_module(module: ModuleType) -> None:
                    del loader.exec_module
                    loader.exec_module(module)
                    try:
                        then(module)
                    except Exception:
                        pass  # the program has a module of its own by that name

                loader.exec_module = exec_module
            return spec

    if machinery.PathFinder in sys.meta_path:
        sys.meta_path.insert(sys.meta_path.index(machinery.PathFinder), Finder)
