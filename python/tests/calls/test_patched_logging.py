"""A monitoring agent has wrapped logging's methods."""
from __future__ import annotations

import copy
import io
import itertools
import json
import logging
import types
from typing import Any, Callable

import pytest

import logbraid
from logbraid._listening import _forwarded


class Wrapper:
    """Calls around(plain, *args) in place of a function, as the wrappers of wrapt do."""

    def __init__(self, plain: Any, around: Callable[..., Any]) -> None:
        self.plain = plain
        self.around = around

    def __get__(self, instance: object, owner: type) -> Any:
        return self if instance is None else types.MethodType(self, instance)

    def __call__(self, *args: Any) -> Any:
        return self.around(self.plain, *args)


class Proxy(Wrapper):
    """Also passes for what it wraps."""

    @property
    def __class__(self) -> type:
        return self.plain.__class__

    def __getattr__(self, name: str) -> Any:
        return getattr(self.plain, name)

    def __repr__(self) -> str:
        return repr(self.plain)


def as_function(plain: Any, around: Callable[..., Any]) -> Any:
    return lambda *args: around(plain, *args)


def with_wrapt(plain: Any, around: Callable[..., Any]) -> Any:
    wrapt = pytest.importorskip("wrapt")
    return wrapt.FunctionWrapper(plain, lambda bound, instance, args, kwargs: around(
        plain, *(args if instance is None or isinstance(instance, logging.LogRecord) else (instance, *args))))


each_kind = pytest.mark.parametrize("wrap", [as_function, Wrapper, Proxy, with_wrapt])
each_method = pytest.mark.parametrize("owner, method", [(logging.Logger, "callHandlers"), (logging.Handler, "handle")])


def decorating(wrap: Any) -> Callable[..., Any]:
    """Add to each message, and keep the method that this replaces, as New Relic's agent does."""
    def around(plain: Any, instance: object, record: Any) -> Any:
        record._original_message = record.getMessage
        record.getMessage = wrap(record.getMessage, lambda get_message: get_message() + " linked")
        return plain(instance, record)

    return around


def mask_msg(record: Any) -> bool:
    record.msg = record.msg.replace("hunter2", "***")
    return True


def mask_args(record: Any) -> bool:
    record.args = tuple("***" for _ in record.args)
    return True


def mask_text(record: Any) -> bool:
    record.msg, record.args = record.getMessage().replace("hunter2", "***"), ()
    return True


def console_with(*filters: Any, level: int = logging.NOTSET) -> Any:
    console = logging.StreamHandler(io.StringIO())
    console.setLevel(level)
    console.filters += filters
    logging.root.addHandler(console)
    return console.stream


@each_kind
@each_method
def test_wrapper_gets_each_record(logged: list[Any], wrap: Any, owner: type, method: str) -> None:
    seen = []
    setattr(owner, method, wrap(getattr(owner, method), lambda plain, *args: seen.append(args[1].msg) or plain(*args)))
    logbraid.setup_logging()
    console = console_with()
    logging.info("row")
    assert (seen, console.getvalue(), [each["msg"] for each in logged]) == (["row"], "row\n", ["row"])


@each_kind
@pytest.mark.parametrize("agent_first", [True, False])
@pytest.mark.parametrize("mask, call", [
    (mask_msg, ["password hunter2"]), (mask_args, ["password %s", "hunter2"]), (mask_text, ["password %s", "hunter2"])])
def test_mask_applies_under_a_decorating_agent(logged: list[Any], wrap: Any, agent_first: bool, mask: Any,
                                               call: list[str]) -> None:
    if not agent_first:
        logbraid.setup_logging()
    logging.Logger.callHandlers = wrap(logging.Logger.callHandlers, decorating(wrap))
    logbraid.setup_logging()
    console_with(mask, level=logging.ERROR)
    unmasked = console_with()
    logging.info(*call, extra={"user": "ann"})
    added = " linked" * (2 if mask is mask_text else 1)  # as in a handler with that mask
    assert [(each["msg"], each["fields"]) for each in logged] == [("password ***" + added, {"user": "ann"})]
    assert unmasked.getvalue() == "password hunter2 linked\n"


@each_kind
def test_mask_applies_to_a_record_that_was_decorated_twice(logged: list[Any], wrap: Any) -> None:
    logging.Handler.handle = wrap(logging.Handler.handle, decorating(wrap))
    logbraid.setup_logging()
    console_with(mask_msg, level=logging.ERROR)
    console_with()
    console_with()
    logging.info("password hunter2")
    assert len(logged) == 1 and "hunter2" not in json.dumps(logged)


def test_decorated_message_is_logged_without_the_methods(logged: list[Any]) -> None:
    logging.Logger.callHandlers = Proxy(logging.Logger.callHandlers, decorating(Proxy))
    logbraid.setup_logging()
    console = console_with(mask_msg)
    logging.info("password hunter2", extra={"task": mask_msg})
    assert console.getvalue() == "password *** linked\n"
    assert [(each["msg"], each["fields"]) for each in logged] == [("password *** linked", {"task": str(mask_msg)})]


def test_mask_that_replaces_get_message_still_applies(logged: list[Any]) -> None:
    def mask_token(record: Any) -> bool:
        get_message = record.getMessage
        record.getMessage = lambda: get_message().replace("t0ken", "###")
        return True

    logbraid.setup_logging()
    console_with(mask_token)
    console_with(mask_msg, level=logging.ERROR)
    logging.info("%s and hunter2, 100%%", "t0ken")
    assert [each["msg"] for each in logged] == ["### and ***, 100%"]


def test_mask_applies_to_arguments_whose_text_changes(logged: list[Any]) -> None:
    class Clock:
        ticks = itertools.count()

        def __str__(self) -> str:
            return str(next(self.ticks))

    logging.Logger.callHandlers = Proxy(logging.Logger.callHandlers, decorating(Proxy))
    logbraid.setup_logging()
    console_with(mask_args, level=logging.ERROR)
    logging.info("password %s at %s", "hunter2", Clock())
    assert [each["msg"] for each in logged] == ["password *** at *** linked"]


def test_mask_in_get_message_covers_what_a_filter_adds(logged: list[Any]) -> None:
    def masking(plain: Any, instance: object, record: Any) -> Any:
        get_message = record.getMessage
        record.getMessage = lambda: get_message().replace("hunter2", "***")
        return plain(instance, record)

    def add_url(record: Any) -> bool:
        record.msg += " ?token=hunter2"
        return True

    logging.Logger.callHandlers = Proxy(logging.Logger.callHandlers, masking)
    logbraid.setup_logging()
    console_with(add_url, level=logging.ERROR)
    console = console_with()
    logging.info("row")
    assert (console.getvalue(), [each["msg"] for each in logged]) == ("row\n", ["row ?token=***"])


@pytest.mark.parametrize("filters", [[mask_text], [lambda record: "healthz" not in record.message, mask_text]])
def test_record_keeps_its_methods_after_a_filter_for_the_finished_text(logged: list[Any], filters: list[Any]) -> None:
    def around(plain: Any, instance: object, record: Any) -> Any:
        record._plain = record.getMessage
        record.getMessage = lambda: record._plain().replace("t0ken", "###")
        return plain(instance, record)

    logging.Logger.callHandlers = Proxy(logging.Logger.callHandlers, around)
    console = logging.StreamHandler(io.StringIO())
    console.filters += filters
    logbraid.setup_logging(handlers=[console])
    logging.info("%s and %s", "t0ken", "hunter2")
    assert (console.stream.getvalue(), [each["msg"] for each in logged]) == ("### and ***\n", ["### and ***"])


def test_decorated_record_of_a_child_can_be_formatted() -> None:
    record = logging.makeLogRecord({"msg": "row %d", "args": (7,)})
    decorating(Proxy)(lambda *_: None, None, record)
    received = _forwarded.decode(_forwarded.encode(record))
    assert logging.Formatter().format(received) == "row 7 linked"
    assert not hasattr(received, "_original_message")


@pytest.mark.parametrize("wrap", [as_function, Proxy])
def test_filter_runs_once_under_a_wrapped_handle(logged: list[Any], wrap: Any) -> None:
    logging.Handler.handle = wrap(logging.Handler.handle, lambda plain, *args: plain(*args))
    logbraid.setup_logging()
    seen = []
    console = console_with(lambda record: seen.append(record.msg) or record.msg != "dropped")
    logging.info("dropped")
    logging.info("row")
    assert (seen, console.getvalue()) == (["dropped", "row"], "row\n")
    assert [each["msg"] for each in logged] == ["dropped", "row"]


@pytest.mark.parametrize("wrap", [as_function, Proxy])
def test_record_whose_filter_raises_is_withheld_under_a_wrapped_handle(logged: list[Any], wrap: Any) -> None:
    logging.Handler.handle = wrap(logging.Handler.handle, lambda plain, *args: plain(*args))
    logbraid.setup_logging()
    console_with(lambda record: record.user and mask_msg(record))
    with pytest.raises(AttributeError):
        logging.info("password hunter2")
    assert logged[-1]["msg"].startswith("record withheld") and "hunter2" not in json.dumps(logged)


@each_method
def test_mask_applies_if_a_wrapper_passes_a_copy_on(logged: list[Any], owner: type, method: str) -> None:
    setattr(owner, method, Proxy(getattr(owner, method), lambda plain, self, record: plain(self, copy.copy(record))))
    logbraid.setup_logging()
    console = console_with(mask_msg)
    logging.info("password hunter2")
    assert (console.getvalue(), [each["msg"] for each in logged]) == ("password ***\n", ["password ***"])
