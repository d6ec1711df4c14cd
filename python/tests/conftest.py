"""The module patches logging for the life of a process, so each test runs in a fork, in an empty directory."""
from __future__ import annotations

import json
import logging
import os
import subprocess
import sys
import tempfile
import textwrap
from pathlib import Path
from typing import Any, Callable, Iterator

import pytest

import logbraid
from logbraid._transport import _pipe

_PYTEST_PID = os.getpid()


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    if pyfuncitem.config.getoption("usepdb") or os.getpid() != _PYTEST_PID:
        return None  # pytest calls the function
    with tempfile.TemporaryFile("w+") as report:
        child = os.fork()
        if not child:
            try:
                json.dump(_outcome(pyfuncitem), report)
                report.flush()
            finally:
                os._exit(0)
        status = os.waitpid(child, 0)[1]
        report.seek(0)
        outcome, text = json.loads(report.read() or f'["failed", "the test died with wait status {status}"]')
    if outcome == "skipped":
        pytest.skip(text)
    if outcome == "failed":
        pytest.fail(text, pytrace=False)
    return True


def _outcome(test: pytest.Function) -> tuple[str, str]:
    try:
        test.runtest()
    except pytest.skip.Exception as reason:
        return "skipped", str(reason)
    except BaseException:
        return "failed", str(test.repr_failure(pytest.ExceptionInfo.from_current()))
    return "passed", ""


@pytest.fixture(autouse=True)
def hermetic(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for name in list(os.environ):
        if name.startswith(("LOGBRAID_", "_LOGBRAID_", "NATS_", "PYTHONUNBUFFERED")):
            monkeypatch.delenv(name)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setenv("PYTHONPATH", str(Path(logbraid.__file__).parents[1]))


@pytest.fixture
def records() -> Iterator[list[Any]]:
    """The LogRecords that reach a handler of the root logger."""
    seen: list[Any] = []
    handler = logging.Handler()
    setattr(handler, "emit", seen.append)
    logging.root.addHandler(handler)
    yield seen
    logging.root.removeHandler(handler)


@pytest.fixture
def logged(monkeypatch: pytest.MonkeyPatch) -> list[Any]:
    """Stands in for a relay, and holds the JSON objects that this process has sent to it."""
    sent: list[Any] = []

    def send(line: bytes, *_: object) -> bool:
        sent.append(json.loads(line))
        return True

    monkeypatch.setattr(_pipe, "wants_relay", lambda: True)
    monkeypatch.setattr(_pipe, "send", send)
    return sent


@pytest.fixture
def script() -> Callable[..., subprocess.CompletedProcess[str]]:
    """Runs source text in a new interpreter, which must succeed. For what happens at import or at exit."""
    def run(source: str, *args: str) -> subprocess.CompletedProcess[str]:
        Path("main.py").write_text(textwrap.dedent(source), "utf-8")
        done = subprocess.run([sys.executable, "main.py", *args], capture_output=True, text=True, timeout=120)
        assert done.returncode == 0, done.stderr
        return done

    return run
