import subprocess
import sys
from pathlib import Path

import build_wheel
import logbraid


def test_version_is_that_of_pyproject():
    assert logbraid.__version__ == build_wheel._project()["version"]


def test_release_wheel_has_the_version_of_its_tag(script, monkeypatch):
    Path("program").touch()
    build = [sys.executable, build_wheel.__file__, "program", "linux", "amd64", "v9.1.0-rc.2", "."]
    monkeypatch.setenv("PYTHONPATH", subprocess.check_output(build, text=True).strip())
    assert script("import logbraid; print(logbraid.__version__)").stdout == "9.1.0rc2\n"
