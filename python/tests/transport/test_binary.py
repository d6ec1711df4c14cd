"""Finding the logbraid program."""
import os
import sys

import pytest

from logbraid._transport import _binary


@pytest.fixture
def only_place(tmp_path, monkeypatch):
    monkeypatch.setattr(_binary, "__file__", str(tmp_path / "logbraid" / "_transport" / "_binary.py"))
    monkeypatch.setattr(sys, "executable", str(tmp_path / "python"))
    monkeypatch.setenv("PATH", str(tmp_path))
    return tmp_path


def test_missing_program_names_the_ways_to_install_it(only_place):
    with pytest.raises(FileNotFoundError, match="not in PATH.* wheel.* Go"):
        _binary.find()


def test_program_in_path_is_found(only_place):
    program = only_place / "logbraid"
    program.touch(0o755)
    assert os.path.samefile(_binary.find(), program)
