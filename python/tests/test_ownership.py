"""A variable is assigned only in its own module, so that one file shows every way in which it can be rebound."""
import ast
from pathlib import Path

import pytest

import logbraid


def foreign_assignments(source):
    """Return the lines that assign to or delete a part of something that is imported from the package."""
    nodes = list(ast.walk(ast.parse(source)))
    imports = [node for node in nodes if isinstance(node, ast.ImportFrom) and node.level]
    imported = {alias.asname or alias.name for node in imports for alias in node.names}
    lines = []
    for node in nodes:
        if isinstance(node, (ast.Attribute, ast.Subscript)) and not isinstance(node.ctx, ast.Load):
            owner = node.value
        elif isinstance(node, ast.Call) and getattr(node.func, "id", "") in ("setattr", "delattr"):
            owner = node.args[0]
        else:
            continue
        while isinstance(owner, (ast.Attribute, ast.Subscript)):
            owner = owner.value
        if isinstance(owner, ast.Name) and owner.id in imported:
            lines.append(node.lineno)
    return lines


def test_no_module_assigns_the_variables_of_another():
    files = sorted(Path(logbraid.__file__).parent.glob("*.py"))
    found = [f"{file.name}:{line}" for file in files for line in foreign_assignments(file.read_text("utf-8"))]
    assert not found, f"got assignments at {found}, want calls of the module that owns the variable"


@pytest.mark.parametrize("statement, want", [
    ("own, _pipe.job = 1, 2", [2]),
    ("_pipe.table[0].size += 1", [2]),
    ("setattr(_pipe, 'job', 1)", [2]),
    ("own.job = _pipe.job", []),
])
def test_assignments_are_recognized(statement, want):
    assert foreign_assignments(f"from . import _pipe\n{statement}") == want
