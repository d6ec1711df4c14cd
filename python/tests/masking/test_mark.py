"""Filters that hide nothing, with and without logbraid_masks = False."""
from __future__ import annotations

import contextlib
import functools
import itertools
import logging
import re
from pathlib import Path
from typing import Any

import pytest

import logbraid
from logbraid._tasks import _state
from test_queue_filters import SECRET, handler_with, in_child, mask, needs_user, raised


def marked(each: Any) -> Any:
    each.logbraid_masks = False
    return each


@pytest.mark.parametrize("period", [2, 3, 4, 5, 7, 10])
def test_unmarked_sampler_is_not_silenced(logged: list[Any], period: int) -> None:
    for start in range(period):
        count = itertools.count(start)
        handler = handler_with(lambda record: "item" not in record.msg or next(count) % period == 0)
        with logbraid.setup_logging(handlers=[handler]):
            for number in range(10 * period):
                logging.info("item %d", number)
        assert handler.stream.getvalue().count("item") >= 5, f"less than half its share, counting from {start}"


def test_unmarked_throttle_passes_its_alert(logged: list[Any], capfd: Any) -> None:
    count = itertools.count()
    handler = handler_with(lambda record: "database" not in record.getMessage() or next(count) == 0)
    with logbraid.setup_logging(handlers=[handler]):
        for _ in range(3):
            logging.error("database is down", exc_info=raised("refused"))
    assert handler.stream.getvalue().count("database is down") == 1
    assert capfd.readouterr().err.count("keeps state") == 1


def test_filter_without_state_gets_no_notice(logged: list[Any], capfd: Any) -> None:
    handler = handler_with(lambda record: SECRET not in record.msg)
    with logbraid.setup_logging(handlers=[handler]):
        logging.info("key %s", SECRET)
    assert (handler.stream.getvalue(), capfd.readouterr().err) == ("", "")


@pytest.mark.parametrize("way", ["plain", "patched handle", "filter method", "marked filter method"])
def test_marked_filter_gets_only_the_calls_of_logging(logged: list[Any], way: str) -> None:
    class Overriding(logging.StreamHandler):
        def filter(self, record: logging.LogRecord) -> Any:
            return super().filter(record)

    calls: list[str] = []
    note = calls.append  # a copy of the filter shares this, but not the list
    handler = handler_with(marked(lambda record: note(record.msg) or True), mask, level=logging.ERROR)
    if way == "patched handle":
        plain = logging.Handler.handle
        logging.Handler.handle = lambda self, record: plain(self, record)
    if way.endswith("filter method"):
        handler.__class__ = Overriding
    if way == "marked filter method":
        marked(Overriding.filter)
    with logbraid.setup_logging(handlers=[handler]):
        logging.info("low %s", SECRET)
        logging.error("high %s", SECRET)
        _state.masked({"trial": 7})
    assert calls == ["high %s"]
    assert handler.stream.getvalue() == "high ***\n"
    assert [each["msg"] for each in logged] == ["low ***", "high ***"]


def test_marked_filter_that_raises_withholds_nothing(logged: list[Any]) -> None:
    with logbraid.setup_logging(handlers=[handler_with(marked(lambda record: record.user), mask)]):
        assert in_child(lambda: logging.info("key %s", SECRET), logged) == ["key ***"]
        with pytest.raises(AttributeError):
            logging.info("key %s", SECRET)
    assert [each["msg"] for each in logged] == ["key ***"]


def test_marked_prefix_is_in_the_log_of_a_child(logged: list[Any]) -> None:
    prefix = marked(lambda record: setattr(record, "msg", "> " + record.msg) or True)
    with logbraid.setup_logging(handlers=[handler_with(prefix)]):
        assert in_child(lambda: logging.info("row"), logged) == ["> row"]


def test_mark_is_not_inherited(logged: list[Any]) -> None:
    class Throttle(logging.Filter):
        logbraid_masks = False

    class Masking(Throttle):
        filter = staticmethod(mask)

    with logbraid.setup_logging(handlers=[handler_with(Masking())]):
        logging.info("key %s", SECRET)
    assert [each["msg"] for each in logged] == ["key ***"]


def test_one_warning_for_each_process_and_filter(logged: list[Any]) -> None:
    def work() -> None:
        logged.clear()
        for _ in range(3):
            with contextlib.suppress(AttributeError):
                logging.info("row")

    handler = handler_with(functools.partial(needs_user), functools.partial(lambda record: record.msg.missing))
    with logbraid.setup_logging(handlers=[handler]):
        work()
        for messages in [each["msg"] for each in logged], in_child(work, logged):
            warned = re.findall(r"records are withheld: the filter (\S+)", str(messages))
            assert warned == ["needs_user", "<lambda>"]


LABELS = """
import functools, logging, multiprocessing
def label(record, key="run"):
    assert multiprocessing.current_process().name == "MainProcess"
    return True
class Label(logging.Filter):
    def filter(self, record): return label(record)
    def method(self, record): return label(record)
def make():
    def inner(record): return label(record)
    return inner
named = lambda record: label(record)
"""

PROGRAM = LABELS + """
import labels, logbraid
console = logging.StreamHandler()
console.addFilter({each})
logging.root.addHandler(console)
def work():
    logbraid._transport._pipe.wants_relay = lambda: True
    logbraid._transport._pipe.send = lambda line, *_: not print(line.decode())
    logging.info("scored")
if __name__ == "__main__":
    {line}
    with logbraid.setup_logging(handlers=[console], keep_handlers=True):
        child = multiprocessing.get_context("{method}").Process(target=work)
        child.start()
        child.join()
"""


@pytest.mark.parametrize("each, method", [
    ("label", "spawn"), ("Label()", "spawn"), ("Label().method", "spawn"), ("labels.Label()", "spawn"),
    ("functools.partial(label, key='trial')", "spawn"), ("lambda record: label(record)", "fork"),
    ("labels.named", "fork"), ("make()", "fork")])
def test_advice_runs_as_printed(script: Any, each: str, method: str) -> None:
    Path("labels.py").write_text(LABELS)
    before = script(PROGRAM.format(each=each, method=method, line=""))
    assert "scored" not in before.stdout
    line, = re.findall(r"never hides secrets, (?:set|add the line:) (.*)", before.stderr)
    after = script(PROGRAM.format(each=each, method=method, line=line))
    assert "scored" in after.stdout and "withheld" not in after.stdout
    assert after.stderr == "scored\n"


def test_mark_of_an_object_reaches_the_copy_that_a_spawned_child_makes(script: Any) -> None:
    Path("labels.py").write_text(LABELS)
    done = script(PROGRAM.format(each="Label()", method="spawn", line="console.filters[0].logbraid_masks = False"))
    assert "scored" in done.stdout and "withheld" not in done.stdout


def test_advice_for_filters_that_no_global_leads_to(logged: list[Any]) -> None:
    def local(record: logging.LogRecord) -> int:
        return int(record.msg)

    with logbraid.setup_logging(handlers=[handler_with(local, lambda record: local(record), level=logging.ERROR)]):
        logging.info("row")
    assert [each["fields"]["hint"].partition(", ")[2] for each in logged[:2]] == [
        "then below its definition set local.logbraid_masks = False",
        "make it a function named keep, and set keep.logbraid_masks = False"]


@pytest.mark.parametrize("adapter", ["Callback({})", "functools.partial(call, {})"])
def test_advice_for_an_adapter_spares_one_with_a_mask(script: Any, adapter: str) -> None:
    done = script(f"""
        import functools, logging
        from logbraid._masking import _opt_out
        def call(function, record): return function(record)
        class Callback:
            def __init__(self, function): self.function = function
            def filter(self, record): return self.function(record)
        def throttle(record): pass
        def mask(record): pass
        mail = logging.Handler()
        mail.filters = [{adapter.format("throttle")}, {adapter.format("mask")}]
        exec(_opt_out.advice(mail.filters[0]).partition("set ")[2])
        print(*map(_opt_out.may_mask, mail.filters), len(set(map(_opt_out.key, mail.filters))))
    """)
    assert done.stdout == "False True 2\n"
