"""Fields whose conversion to text logs a record that has the same field."""
from __future__ import annotations

import collections
import json
import logging
import multiprocessing
import threading
from typing import Any, Callable

import pytest

import logbraid


class Device:
    def __init__(self, field: Callable[[Device], object]) -> None:
        self.field = field

    def log(self, message: str) -> None:
        logging.info(message, extra={"v": self.field(self)})

    def __repr__(self) -> str:
        self.log("asking")
        return "scope"


@pytest.mark.parametrize("field", [lambda x: x, lambda x: [x], lambda x: {x: 1}], ids=["value", "element", "key"])
def test_inner_record_has_a_placeholder(logged: list[Any], field: Any) -> None:
    logbraid.setup_logging()
    device = Device(field)
    device.log("connected")
    device.log("closed")
    assert [each["fields"]["v"] for each in logged] == [field("..."), field("scope")] * 2


def test_new_object_for_each_record_ends_too(logged: list[Any]) -> None:
    logbraid.setup_logging()
    Device(lambda device: device.log).log("connected")
    assert [each["fields"]["v"] for each in logged] == ["..."] + ["<bound method Device.log of scope>"] * 3


def test_lazy_object_in_a_context(logged: list[Any]) -> None:
    class Lazy:
        loaded = False

        @property
        def __class__(self) -> Any:
            if not self.loaded:
                logging.info("loading", extra={"other": range(2)})
                self.loaded = True
            return Lazy

        def __str__(self) -> str:
            return "ann"

    logbraid.setup_logging()
    with logbraid.context(user=Lazy()):
        logging.info("hello")
    assert [each["fields"] for each in logged] == [{"user": "...", "other": "range(0, 2)"}, {"user": "ann"}]


def test_nesting_is_no_reentry(logged: list[Any]) -> None:
    value: Any = 1
    for _ in range(20):
        value = collections.OrderedDict({None: value})
    logbraid.setup_logging()
    logging.info("deep", extra={"v": value})
    assert json.dumps(logged[0]["fields"]["v"]) == '{"None": ' * 20 + "1" + "}" * 20


def test_other_threads_get_the_text(logged: list[Any]) -> None:
    inside, done = threading.Event(), threading.Event()

    class Job:
        def __str__(self) -> str:
            if not inside.is_set():
                inside.set()
                done.wait()
            return "job 7"

    def child() -> None:
        reusing_the_id = threading.Thread(target=log.info, args=["forked"])
        reusing_the_id.start()
        reusing_the_id.join()
        assert (logged[-1]["msg"], logged[-1]["fields"]) == ("forked", {"v": "job 7"})

    logbraid.setup_logging()
    log = logging.LoggerAdapter(logging.root, {"v": Job()})
    thread = threading.Thread(target=log.info, args=["slow"])
    thread.start()
    inside.wait()
    log.info("meanwhile")
    process = multiprocessing.get_context("fork").Process(target=child)
    process.start()
    process.join()
    done.set()
    thread.join()
    assert process.exitcode == 0
    assert [each["fields"]["v"] for each in logged] == ["job 7"] * 2
