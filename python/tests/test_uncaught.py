"""The exception that ends a child process."""
from __future__ import annotations

import dataclasses
import logging
import multiprocessing
from typing import Any

import logbraid
from logbraid import _uncaught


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


def test_filters_of_any_logger_mask_the_exception_and_do_nothing_else(logged: list[Any]) -> None:
    def quiet(record: logging.LogRecord) -> None:
        record.levelno, record.exc_info = logging.DEBUG, None

    def mask(record: logging.LogRecord) -> None:
        logging.Formatter().format(record)
        record.exc_text = record.exc_text and record.exc_text.replace("secret", "***")

    for each in quiet, lambda record: record.args[2], mask:
        logging.getLogger("orders").addFilter(each)
    logbraid.setup_logging()
    _uncaught._log(OSError("secret"), "uncaught exception")
    assert [(each["level"], each["error"], each["stack"]) for each in logged] == [(40, "OSError: ***", "OSError: ***")]
