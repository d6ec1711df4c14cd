"""The package's subpackages, and the modules of each, import each other in one direction, also inside functions."""
from __future__ import annotations

import ast
import importlib.util
from pathlib import Path
from typing import Iterator

import pytest

import logbraid

# A subpackage imports only itself and those after it. docs/internals/architecture.md says what each holds.
LAYERS = [
    "__init__",
    "_setup",
    "_reading",
    "_endings",
    "_capturing",
    "_tasks",
    "_dispatch",
    "_listening",
    "_masking",
    "_probing",
    "_transport",
    "_records",
    "_runtime",
]

ROOT = Path(logbraid.__file__).parent


def package_sources() -> dict[str, str]:
    """Return the text of each file, by a name such as logbraid._tasks._block or logbraid.__init__."""
    return {".".join(path.relative_to(ROOT.parent).with_suffix("").parts): path.read_text("utf-8")
            for path in ROOT.rglob("*.py")}


def imported_names(module: str, source: str) -> Iterator[str]:
    """Yield the absolute name of everything that a module imports."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            origin = importlib.util.resolve_name("." * node.level + (node.module or ""), module.rpartition(".")[0])
            yield from (f"{origin}.{alias.name}" for alias in node.names)


def imports(sources: dict[str, str]) -> Iterator[tuple[str, str]]:
    """Yield each module together with each one of the package that it imports."""
    for module, source in sources.items():
        for name in imported_names(module, source):
            parent = name.rpartition(".")[0]
            found = [each for each in (name, f"{name}.__init__", parent, f"{parent}.__init__") if each in sources]
            if found:
                yield module, found[0]


def upward_imports(sources: dict[str, str]) -> list[tuple[str, str]]:
    def layer(module: str) -> int:
        return LAYERS.index(module.split(".")[1])

    return [(module, other) for module, other in imports(sources) if layer(other) < layer(module)]


def find_cycle(sources: dict[str, str]) -> list[str]:
    """Return the modules of an import cycle, or []."""
    graphlib = pytest.importorskip("graphlib")
    graph = graphlib.TopologicalSorter()
    for module, other in imports(sources):
        graph.add(module, other)
    try:
        graph.prepare()
    except graphlib.CycleError as error:
        return list(error.args[1])
    return []


def test_each_file_is_in_a_layer() -> None:
    assert {module.split(".")[1] for module in package_sources()} == set(LAYERS)


def test_imports_follow_the_layers() -> None:
    assert upward_imports(package_sources()) == []


def test_package_has_no_import_cycle() -> None:
    assert find_cycle(package_sources()) == []


def test_architecture_page_lists_the_layers_in_order() -> None:
    page = (ROOT.parents[1] / "docs/internals/architecture.md").read_text("utf-8")
    assert [line.split("`")[1] for line in page.splitlines() if line.startswith("| `_")] == LAYERS[1:]


@pytest.mark.parametrize("statement, is_upward, is_cycle", [
    ("from . import _b", False, True),
    ("from ._b import name", False, True),
    ("from .._tasks import _a", True, True),
    ("from .._tasks._a import name", True, True),
    ("from .. import setup_logging", True, True),
    ("from logbraid._tasks import _a", True, True),
    ("import logbraid._tasks._a", True, True),
    ("import logbraid", True, True),
    ("import _a", False, False),
])
def test_imports_inside_functions_count(statement: str, is_upward: bool, is_cycle: bool) -> None:
    sources = {
        "logbraid.__init__": "from ._tasks import _a",
        "logbraid._tasks._a": "from .._runtime import _b",
        "logbraid._runtime._b": "from . import _c",
        "logbraid._runtime._c": f"def late(): {statement}",
    }
    assert (bool(upward_imports(sources)), bool(find_cycle(sources))) == (is_upward, is_cycle)
