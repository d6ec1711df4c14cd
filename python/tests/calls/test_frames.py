"""An exception that passes through a logging call has frames of ours in its traceback."""
from __future__ import annotations

import inspect
import io
import linecache
import logging
import pdb
import traceback
from typing import Any
from unittest import mock

import pytest

import logbraid

RESERVED = {"name": "a key that makeRecord refuses"}


def failed_call(extra: dict[str, str] | None) -> Any:
    logging.basicConfig(level="INFO")
    logbraid.setup_logging(keep_handlers=True)
    logging.root.handlers[0].addFilter(lambda record: bool(inspect.stack() and getattr(record, "request_id")))
    with pytest.raises((AttributeError, KeyError)) as caught:
        logging.info("fails", extra=extra)
    return caught


@pytest.mark.parametrize("extra", [None, RESERVED], ids=["in a filter", "in makeRecord"])
@pytest.mark.parametrize("patched", [False, True])
def test_each_frame_is_at_its_own_statement_or_a_def(extra: dict[str, str] | None, patched: bool) -> None:
    if patched:
        setattr(logging.Logger, "log", mock.Mock())
    for frame, number in traceback.walk_tb(failed_call(extra).tb):
        code = frame.f_code
        if code.co_filename != __file__:
            assert code.co_filename == logging.__file__
            line = linecache.getline(code.co_filename, number).strip()
            assert line.startswith("def ") == (frame.f_globals is not vars(logging)), (code.co_name, number, line)


def test_pytest_shows_source() -> None:
    text = str(failed_call(RESERVED).getrepr(style="long"))
    assert "def log(" in text and "???" not in text


def test_pdb_lists_each_frame() -> None:
    trace, out = failed_call(RESERVED).tb, io.StringIO()
    commands = "list\nlonglist\nup\n" * (len(traceback.extract_tb(trace)) - 1) + "quit\n"
    debugger = pdb.Pdb(stdin=io.StringIO(commands), stdout=out, readrc=False)
    debugger.reset()
    debugger.interaction(None, trace)
    assert "-> def log(" in out.getvalue() and "***" not in out.getvalue()


def test_ipython() -> None:
    viewer = pytest.importorskip("IPython.core.ultratb").VerboseTB()
    caught = failed_call(RESERVED)
    assert "failed_call" in viewer.text(caught.type, caught.value, caught.tb)


def test_werkzeug() -> None:
    viewer = pytest.importorskip("werkzeug.debug.tbtools").DebugTraceback
    assert "def log(" in viewer(failed_call(RESERVED).value).render_traceback_html()


def test_rich() -> None:
    viewer, out = pytest.importorskip("rich.traceback").Traceback, io.StringIO()
    console = pytest.importorskip("rich.console").Console(file=out, width=120, color_system=None)
    caught = failed_call(RESERVED)
    console.print(viewer.from_exception(caught.type, caught.value, caught.tb))
    assert "def log(" in out.getvalue()
