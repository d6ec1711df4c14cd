"""The exception that ends a child process."""
from __future__ import annotations

import dataclasses
import multiprocessing
from typing import Any

import logbraid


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
