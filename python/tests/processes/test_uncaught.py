"""The exception that ends a process."""
from __future__ import annotations

import dataclasses
import logging
import multiprocessing
import traceback
from typing import Any

import pytest

import logbraid
from logbraid._endings import _uncaught


def test_frozen_exception_is_printed_as_without_logbraid(logged: list[Any], capfd: Any) -> None:
    @dataclasses.dataclass(frozen=True)
    class BadRow(Exception):
        row: int

    def work() -> None:
        raise BadRow(3)

    def stderr_of_child() -> str:
        child = multiprocessing.get_context("fork").Process(target=work, name="worker")
        child.start()
        child.join()
        return capfd.readouterr().err

    alone = stderr_of_child()
    logbraid.setup_logging()
    assert alone.endswith("BadRow: 3\n")
    assert stderr_of_child() == alone


def mask_text(record: logging.LogRecord) -> None:
    logging.Formatter().format(record)
    record.exc_text = record.exc_text and record.exc_text.replace("secret", "***")


def replace_exception(record: logging.LogRecord) -> None:
    record.exc_info = OSError, OSError("***"), None


def move_into_message(record: logging.LogRecord) -> None:
    record.msg = logging.Formatter().format(record).replace("secret", "***")
    record.exc_info = record.exc_text = None


@pytest.mark.parametrize("mask", [mask_text, replace_exception, move_into_message])
@pytest.mark.parametrize("name, on_handler", [("", False), ("orders", False), ("orders", True)])
def test_mask_of_any_logger_covers_the_exception(logged: list[Any], mask: Any, name: str, on_handler: bool) -> None:
    logger = logging.getLogger(name)
    handler = logging.NullHandler()
    logger.addHandler(handler)
    (handler if on_handler else logger).addFilter(mask)
    logbraid.setup_logging()
    _uncaught._log(OSError("secret"), "uncaught exception")
    assert [(each["msg"], each["error"]) for each in logged] == [("uncaught exception", "OSError: ***")]
    assert "secret" not in str(logged)


def lower_and_strip(record: logging.LogRecord) -> None:
    record.levelno = logging.DEBUG
    record.msg = "quiet"
    record.exc_info = None


@pytest.mark.parametrize("other", [lower_and_strip, lambda record: False, lambda record: record.args[2]],
                         ids=["lowers", "drops", "raises"])
def test_other_filter_of_a_library_leaves_the_exception(logged: list[Any], other: Any) -> None:
    logging.getLogger("library").addFilter(other)
    logbraid.setup_logging()
    _uncaught._log(OSError("disk full"), "uncaught exception")
    assert [(each["level"], each["msg"], each["error"]) for each in logged] == [
        (logging.ERROR, "uncaught exception", "OSError: disk full")]


@pytest.mark.parametrize("short", ["OSError: 403 for /?key=1", "OSError: 403 for /"], ids=["shortens", "masks"])
def test_one_line_traceback_of_a_library_counts_only_if_it_masks(logged: list[Any], short: str) -> None:
    logging.getLogger("library").addFilter(lambda record: vars(record).update(exc_info=None, exc_text=short))
    logbraid.setup_logging()
    try:
        raise OSError("403 for /?key=1")
    except OSError as raised:
        _uncaught._log(raised, "uncaught exception")
    assert [each["error"] for each in logged] == [short]
    assert (__file__ in logged[0]["stack"]) == ("key=1" in short)


def whole(info: Any) -> str:
    return logging.Formatter().formatException(info)


SHORTENINGS = {
    "start": lambda info: whole(info)[:80],
    "end": lambda info: whole(info)[-60:],
    "repr": lambda info: repr(info[1]),
    "text": lambda info: str(info[1]),
    "start of the last line": lambda info: f"{info[0].__name__}: {str(info[1])[:15]}...",
    "type": lambda info: info[0].__name__,
    "pointer": lambda info: "(traceback: see errors.log)",
    "one frame": lambda info: "".join(traceback.format_exception(*info, limit=1)),
    "no source lines": lambda info: "\n".join(line for line in whole(info).split("\n") if line[:4] != "    "),
}


def log_uncaught(logged: list[Any], change: Any) -> Any:
    """Log an exception while a filter of another logger replaces tracebacks by change(exc_info)."""
    def load_table() -> None:
        raise OSError("disk full on the volume of " + "s3" + "cret")

    logging.getLogger("alerts").filters = [
        lambda record: vars(record).update(exc_text=change(record.exc_info), exc_info=None)]
    logbraid.setup_logging()
    try:
        load_table()
    except OSError as raised:
        _uncaught._log(raised, "uncaught exception")
    return {**logged[-1], "time": 0}


@pytest.mark.parametrize("name", SHORTENINGS)
def test_filter_that_shortens_tracebacks_leaves_the_exception_whole(logged: list[Any], name: str) -> None:
    assert log_uncaught(logged, SHORTENINGS[name]) == log_uncaught(logged, whole)


def test_limit_within_the_last_line_leaves_the_exception_whole(logged: list[Any]) -> None:
    want = log_uncaught(logged, whole)
    assert log_uncaught(logged, lambda info: whole(info)[:len(want["stack"]) - 12] + "...") == want


@pytest.mark.parametrize("name", ["start", "end", "repr", "text", "one frame", "no source lines"])
def test_filter_that_shortens_and_masks_hides_the_secret(logged: list[Any], name: str) -> None:
    def change(info: Any) -> str:
        return str(SHORTENINGS[name]((info[0], info[0](str(info[1]).replace("s3cret", "***")), info[2])))

    assert "s3cret" not in str(log_uncaught(logged, change))


def test_mask_that_needs_the_real_exception_applies(logged: list[Any]) -> None:
    record = log_uncaught(logged, lambda info: whole(info).replace(info[2].tb_frame and "s3cret", "***"))
    assert record["error"] == "OSError: disk full on the volume of ***"
    assert "in load_table" in record["stack"]
