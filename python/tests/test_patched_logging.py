"""An agent has wrapped logging's methods before setup_logging."""
from __future__ import annotations

import io
import logging
import types
from typing import Any

import pytest

import logbraid


class Wrapper:
    def __init__(self, plain: Any) -> None:
        self.plain = plain
        self.seen: list[Any] = []

    def __get__(self, instance: object, owner: type) -> Any:
        return self if instance is None else types.MethodType(self, instance)

    def __call__(self, instance: object, record: logging.LogRecord) -> Any:
        self.seen.append(record.msg)
        return self.plain(instance, record)


class Proxy(Wrapper):
    """Passes for the function that it wraps, as those of wrapt do, and decorates each message."""

    __class__ = types.FunctionType

    def __getattr__(self, name: str) -> Any:
        return getattr(self.plain, name)

    def __call__(self, instance: object, record: logging.LogRecord) -> Any:
        get_message = record.getMessage
        record.getMessage = lambda: get_message() + " linked"
        return self.plain(instance, record)


def test_mask_applies_under_a_decorating_agent(logged: list[Any]) -> None:
    def mask(record: logging.LogRecord) -> bool:
        record.msg = record.msg.replace("hunter2", "***")
        return True

    logging.Logger.callHandlers = Proxy(logging.Logger.callHandlers)
    logbraid.setup_logging()
    errors = logging.StreamHandler(io.StringIO())
    errors.setLevel(logging.ERROR)
    errors.addFilter(mask)
    logging.root.addHandler(errors)
    logging.info("password hunter2")
    assert logged[0]["msg"].startswith("password ***")


@pytest.mark.parametrize("owner, method", [(logging.Logger, "callHandlers"), (logging.Handler, "handle")])
def test_wrapper_gets_each_record(logged: list[Any], owner: type, method: str) -> None:
    wrapper = Wrapper(getattr(owner, method))
    setattr(owner, method, wrapper)
    logbraid.setup_logging()
    console = io.StringIO()
    logging.root.addHandler(logging.StreamHandler(console))
    logging.info("row")
    assert (wrapper.seen, console.getvalue(), [each["msg"] for each in logged]) == (["row"], "row\n", ["row"])
