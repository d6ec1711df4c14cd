"""The package's modules import each other in one direction, also inside functions."""
import ast
from pathlib import Path

import pytest

import logbraid


def imported_names(source):
    """Yield the absolute name of everything that a module of the package imports."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            origin = ".".join(filter(None, ["logbraid" if node.level else "", node.module]))
            yield from (f"{origin}.{alias.name}" for alias in node.names)


def find_cycle(sources):
    """Return the modules of an import cycle, or []. sources has the text of each module by name."""
    graphlib = pytest.importorskip("graphlib")
    graph = graphlib.TopologicalSorter()
    for module, source in sources.items():
        for name in imported_names(source):
            package, *below = name.split(".")
            if package == "logbraid":
                graph.add(module, below[0] if below and below[0] in sources else "__init__")
    try:
        graph.prepare()
    except graphlib.CycleError as error:
        return error.args[1]
    return []


def test_package_has_no_import_cycle():
    sources = {path.stem: path.read_text("utf-8") for path in Path(logbraid.__file__).parent.glob("*.py")}
    assert "_locks" in sources
    assert find_cycle(sources) == []


@pytest.mark.parametrize("statement, is_cycle", [
    ("from . import _a", True),
    ("from ._a import name", True),
    ("from . import setup_logging", True),
    ("from logbraid import _a", True),
    ("import logbraid._a", True),
    ("import _a", False),
])
def test_imports_inside_functions_count(statement, is_cycle):
    sources = {"__init__": "from . import _a", "_a": "from . import _b", "_b": f"def late(): {statement}"}
    assert bool(find_cycle(sources)) == is_cycle
