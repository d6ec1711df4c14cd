"""What an agent has wrapped around logging's methods before setup_logging still runs."""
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
    """Passes for the function that it wraps, as those of wrapt do."""

    __class__ = types.FunctionType

    def __getattr__(self, name: str) -> Any:
        return getattr(self.plain, name)


@pytest.mark.parametrize("kind", [Wrapper, Proxy])
@pytest.mark.parametrize("owner, method", [(logging.Logger, "callHandlers"), (logging.Handler, "handle")])
def test_wrapper_gets_each_record(logged: list[Any], kind: type[Wrapper], owner: type, method: str) -> None:
    wrapper = kind(getattr(owner, method))
    setattr(owner, method, wrapper)
    logbraid.setup_logging()
    console = io.StringIO()
    logging.root.addHandler(logging.StreamHandler(console))
    logging.info("row")
    assert (wrapper.seen, console.getvalue(), [each["msg"] for each in logged]) == (["row"], "row\n", ["row"])
