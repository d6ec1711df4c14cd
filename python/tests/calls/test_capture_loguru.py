"""Loggers that are made from loguru's global one."""
from __future__ import annotations

import copy
import logging
import pickle
import types
from typing import Any

import pytest

import logbraid

each_way = pytest.mark.parametrize("way", ["deepcopy", "pickle", "bind"])


def loggers(way: str) -> tuple[Any, Any]:
    """Return the captured global logger, and one that is made from it."""
    logger = pytest.importorskip("loguru").logger
    logbraid.setup_logging(capture=["loguru"])
    logger.remove()
    if way == "bind":
        return logger, logger.bind(task=1)
    return logger, copy.deepcopy(logger) if way == "deepcopy" else pickle.loads(pickle.dumps(logger))


@each_way
def test_each_call_is_logged_once_after_remove(way: str, logged: list[Any]) -> None:
    logger, other = loggers(way)
    other.remove()
    other.error("no sink")
    written: list[str] = []
    other.add(written.append, format="{message}")
    other.error("own sink")
    assert written == ["own sink\n"]
    logger.error("global")
    assert [record["msg"] for record in logged] == ["no sink", "own sink", "global"]


@each_way
def test_filter_masks_for_the_loggers_that_have_its_sink(way: str, logged: list[Any]) -> None:
    def mask(record: dict[str, Any]) -> bool:
        record["message"] = record["message"].replace("s3cret", "***")
        return True

    logger, other = loggers(way)
    other.add(len, filter=mask)
    other.error("s3cret")
    logger.error("s3cret")
    assert [record["msg"] for record in logged] == ["***", "***" if way == "bind" else "s3cret"]


def test_separate_instance_is_not_captured(logged: list[Any]) -> None:
    logger = pytest.importorskip("loguru").logger
    logger.remove()
    separate = copy.deepcopy(logger)
    separate._core = type(logger._core)()
    logbraid.setup_logging(capture=["loguru"])
    separate.add(len)
    separate.error("private")
    logger.error("global")
    assert [record["msg"] for record in logged] == ["global"]


def test_global_logger_with_a_new_core_is_captured(logged: list[Any]) -> None:
    logger = pytest.importorskip("loguru").logger
    logbraid.setup_logging(capture=["loguru"])
    logger._core = type(logger._core)()  # as the fixture of loguru's own tests does
    logger.add(len)
    logger.error("global")
    assert [record["msg"] for record in logged] == ["global"]


def test_separate_instance_that_forwards_is_logged_once(logged: list[Any]) -> None:
    logger = pytest.importorskip("loguru").logger
    logger.remove()
    separate = copy.deepcopy(logger)
    separate._core = type(logger._core)()
    logbraid.setup_logging(capture=["loguru"])
    separate.add(lambda message: logger.error("forwarded " + message.record["message"]))
    separate.error("once")
    assert [record["msg"] for record in logged] == ["forwarded once"]


@pytest.mark.parametrize("is_separate", [True, False])
def test_record_that_is_passed_to_logging_is_logged_once(is_separate: bool, logged: list[Any]) -> None:
    class Propagate(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            logging.getLogger(record.name).handle(record)

    logger = pytest.importorskip("loguru").logger
    logger.remove()
    if is_separate:
        logger = copy.deepcopy(logger)
        logger._core = type(logger._core)()
    logbraid.setup_logging(capture=["loguru"])
    logger.add(Propagate(), format="{message}")
    logger.error("once")
    assert [record["msg"] for record in logged] == ["once"]


def test_record_that_a_stream_passes_to_loguru_is_logged_once(logged: list[Any]) -> None:
    logger, _ = loggers("bind")
    stream: Any = types.SimpleNamespace(write=logger.info)
    logging.getLogger("shop").addHandler(logging.StreamHandler(stream))
    logging.getLogger("shop").info("once")
    assert [record["msg"] for record in logged] == ["once"]
