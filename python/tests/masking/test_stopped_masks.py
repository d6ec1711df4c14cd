"""The filters of handlers= mask the log after their handlers have stopped."""
from __future__ import annotations

import io
import logging
import multiprocessing
from typing import Any

import pytest

import logbraid
from logbraid._dispatch import _handler
from logbraid._listening import _listener
from logbraid._masking import _masks, _spawned_child
from logbraid._tasks import _state


def mask(record: logging.LogRecord) -> bool:
    """Written for a queue, so it covers arguments only if it gets the finished text."""
    record.msg = record.msg.replace("secret", "***")
    return True


class Suffix(logging.Filter):
    def filter(self, record: logging.LogRecord) -> bool:
        record.msg += self.name
        return True


def handler_with(*filters: Any, level: int = 0) -> Any:
    handler = logging.StreamHandler(io.StringIO())
    handler.filters += filters
    handler.setLevel(level)
    return handler


def messages(logged: list[Any]) -> list[str]:
    return [each["msg"] for each in logged]


@pytest.mark.parametrize("on_root", [False, True])
def test_mask_applies_after_the_block(logged: list[Any], on_root: bool) -> None:
    handler = handler_with(mask)
    if on_root:
        logging.root.addHandler(handler)
    with logbraid.setup_logging(handlers=[handler], keep_handlers=on_root):
        pass
    logging.info("key %s", "secret")
    assert messages(logged) == ["key ***"]
    assert bool(handler.stream.getvalue()) == on_root


def test_mask_that_was_added_later_applies_after_stop(logged: list[Any]) -> None:
    handler = handler_with()
    setup = logbraid.setup_logging(handlers=[handler])
    handler.addFilter(mask)
    setup.listener.stop()
    logging.info("secret")
    assert messages(logged) == ["***"]


def test_fields_of_a_task_are_masked_after_the_block() -> None:
    logbraid.setup_logging(handlers=[handler_with(lambda record: setattr(record, "token", "***"))]).stop()
    assert _state.masked({"token": "secret"}) == {"token": "***"}


@pytest.mark.parametrize("stops", [True, False], ids=["stopped", "replaced"])
def test_mask_outlasts_a_second_setup_and_changes_only_the_log(logged: list[Any], stops: bool) -> None:
    first = logbraid.setup_logging(handlers=[handler_with(mask)])
    if stops:
        first.stop()
    second = handler_with()
    with logbraid.setup_logging(handlers=[second]):
        logging.info("secret")
    logging.info("secret")
    assert messages(logged) == ["***", "***"]
    assert second.stream.getvalue() == "secret\n"


def test_repeated_blocks_keep_only_the_newest_filter_of_a_class(logged: list[Any]) -> None:
    for name in "123":
        with logbraid.setup_logging(handlers=[handler_with(Suffix(name))]):
            logging.info("in ")
    logging.info("after ")
    assert messages(logged) == ["in 1", "in 2", "in 3", "after 3"]
    assert sum(map(len, _masks.stopped.values())) == 1


def test_two_filters_of_a_class_in_one_block_both_stay(logged: list[Any]) -> None:
    logbraid.setup_logging(handlers=[handler_with(Suffix("a")), handler_with(Suffix("b"))]).stop()
    logging.info("after ")
    assert messages(logged) == ["after ab"]


@pytest.mark.parametrize("spawned", [False, True], ids=["forked", "as if spawned"])
def test_mask_applies_in_a_child_that_starts_after_the_block(logged: list[Any], spawned: bool) -> None:
    fork = multiprocessing.get_context("fork")
    results = fork.SimpleQueue()

    def work() -> None:
        try:
            if spawned:
                packed = _spawned_child.pack(_handler.handler, [])
                _masks.stopped.clear()
                _spawned_child.unpack(packed, _handler.handler)
            logging.info("key %s", "secret")
        finally:
            results.put(logged)

    logbraid.setup_logging(handlers=[handler_with(mask)]).stop()
    child = fork.Process(target=work)
    child.start()
    child.join()
    assert messages(results.get()) == ["key ***"]


@pytest.mark.parametrize("reads_first", [False, True])
def test_call_that_races_with_stop_is_masked(logged: list[Any], monkeypatch: Any, reads_first: bool) -> None:
    """Another thread calls stop just as a logging call asks for the handlers."""
    setup = logbraid.setup_logging(handlers=[handler_with(mask)])
    plain = _listener.handlers

    def handlers() -> list[logging.Handler]:
        before = plain()
        monkeypatch.setattr(_listener, "handlers", plain)
        setup.stop()
        return before if reads_first else plain()

    monkeypatch.setattr(_listener, "handlers", handlers)
    logging.info("secret")
    assert setup.handlers == ()
    assert messages(logged) == ["***"]


def marked(record: logging.LogRecord) -> bool:
    record.msg = "changed"
    return True


setattr(marked, "logbraid_masks", False)


@pytest.mark.parametrize("other", [lambda record: False, logging.Filter("web"), lambda record: record.request, marked],
                         ids=["drops", "selects a logger", "needs a request", "marked"])
def test_other_filter_hides_nothing_after_the_block(logged: list[Any], other: Any) -> None:
    logbraid.setup_logging(handlers=[handler_with(other)]).stop()
    logging.info("summary")
    assert messages(logged) == ["summary"]


def test_marked_filter_of_a_second_block_gets_only_its_handlers_records(logged: list[Any]) -> None:
    logbraid.setup_logging(handlers=[handler_with(mask)]).stop()
    with logbraid.setup_logging(handlers=[handler_with(marked, level=logging.ERROR)]):
        logging.info("secret")
    assert messages(logged) == ["***"]


def label_with_request(record: logging.LogRecord) -> bool:
    record.msg = f"{record.getMessage()} for {getattr(record, 'request')}"
    return True


def test_filter_that_fails_on_the_message_withholds_the_record_after_the_block(logged: list[Any]) -> None:
    logbraid.setup_logging(handlers=[handler_with(label_with_request)]).stop()
    logging.info("secret")
    logging.info("summary", extra={"request": 7})
    assert messages(logged)[-2:] == [
        "record withheld: the filter label_with_request has raised AttributeError", "summary for 7"]
    assert "secret" not in messages(logged)


def test_marked_filter_that_needs_a_request_hides_nothing_after_the_block(logged: list[Any]) -> None:
    setattr(label_with_request, "logbraid_masks", False)
    logbraid.setup_logging(handlers=[handler_with(label_with_request, mask)]).stop()
    logging.info("summary of %s", "secret")
    assert messages(logged) == ["summary of ***"]


def test_same_filter_withholds_the_record_once_its_handler_runs_again(logged: list[Any]) -> None:
    handler = handler_with(label_with_request, level=logging.ERROR)
    logbraid.setup_logging(handlers=[handler]).stop()
    logbraid.setup_logging(handlers=[handler])
    logging.info("secret")
    assert messages(logged)[-1].startswith("record withheld")
    assert "secret" not in messages(logged)
