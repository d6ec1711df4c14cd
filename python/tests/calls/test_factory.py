"""The program's record factory, for records that no call of logging has made in this process."""
from __future__ import annotations

import logging
import os
import sys
import warnings
from typing import Any

import pytest

import logbraid
from logbraid._endings import _uncaught
from logbraid._listening import _forwarded


def with_place(*args: Any) -> logging.LogRecord:
    record = logging.LogRecord(*args)
    record.place = f"{record.name.split('.')[-1]} {os.path.relpath(record.pathname)}:{record.lineno}"
    return record


def needs_request(*args: Any) -> logging.LogRecord:
    raise LookupError("outside of a request")


@pytest.mark.parametrize("factory", [with_place, needs_request])
@pytest.mark.parametrize("source, place", [
    ("uncaught", "uncaught (unknown file):0"), ("structlog", "structlog (unknown file):0"),
    ("warnings", "warnings etl.py:7")])
def test_record_is_logged(logged: list[Any], factory: Any, source: str, place: str) -> None:
    library: Any = None if source == "uncaught" else pytest.importorskip(source)
    logbraid.setup_logging(capture=[source] if library else [])
    logging.setLogRecordFactory(factory)
    with logbraid.context(trial=17):
        if source == "uncaught":
            _uncaught._log(ValueError(), "failed")
        elif source == "structlog":
            library.get_logger().info("paid")
        else:
            warnings.showwarning("old", UserWarning, "etl.py", 7)
    [fields] = [each["fields"] for each in logged]
    assert (fields["trial"], fields.get("place")) == (17, place if factory is with_place else None)


@pytest.mark.parametrize("factory, path, place", [
    (with_place, "etl.py", "load etl.py:7"), (with_place, "", "load (unknown file):7"),
    (needs_request, "etl.py", None), (lambda *_: sys.exit(1), "etl.py", None)])
def test_record_of_a_child_arrives(factory: Any, path: str, place: str | None) -> None:
    line = _forwarded.encode(logging.LogRecord("etl.load", 20, path, 7, "row %d", (3,), None))
    logging.setLogRecordFactory(factory)
    record = _forwarded.decode(line)
    assert (record.getMessage(), record.pathname, vars(record).get("place")) == ("row 3", path, place)


def test_exception_in_an_event_of_structlog(logged: list[Any]) -> None:
    logbraid.setup_logging()
    logging.setLogRecordFactory(with_place)
    logging.error({"event": "failed", "exc_info": ValueError("bad")}, extra={"_logger": None, "_name": "error"})
    assert [each["error"] for each in logged] == ["ValueError: bad"]


def test_factory_before_the_import_keeps_its_attribute(script: Any) -> None:
    done = script("""
        import logging, sys, warnings

        def factory(*args):
            record = logging.LogRecord(*args)
            record.category = record.name.split(".")[0]
            return record

        logging.setLogRecordFactory(factory)
        import logbraid

        out = logging.Handler()
        out.emit = lambda record: print(record.category, vars(record)["fields.category"])
        with logbraid.setup_logging(handlers=[out], capture=["warnings"]):
            warnings.warn("old")
    """)
    assert done.stdout == "py UserWarning\n"
