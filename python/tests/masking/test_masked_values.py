"""Values that hide their own secret when they are printed."""
from __future__ import annotations

import collections
import enum
import json
import logging
from typing import Any

import pytest

import logbraid
from logbraid._listening import _forwarded
from logbraid._records import _encode


class Hidden(str):
    def __str__(self) -> str:
        return "***"

    __repr__ = __str__


def masked(kind: str) -> tuple[object, str]:
    """Return a value with a secret, and its text in the log. The test calls this, so that only its fork imports."""
    if kind == "URL":
        url = pytest.importorskip("sqlalchemy.engine.url").make_url("postgresql://app:hunter2@db/orders")
        return url, "postgresql://app:***@db/orders"
    if kind == "Secret":
        return pytest.importorskip("starlette.datastructures").Secret("hunter2"), "Secret('**********')"
    return Hidden("hunter2"), "***"


def stored(value: object) -> Any:
    return json.loads(_encode.encode(logging.makeLogRecord({"v": value})))["fields"]["v"]


@pytest.mark.parametrize("kind", ["URL", "Secret", "str"])
def test_secret_stays_hidden(kind: str, logged: list[Any]) -> None:
    value, text = masked(kind)
    logbraid.setup_logging()
    logging.warning("extra", extra={"v": value})
    logging.warning({"v": value})
    with logbraid.context(v=value):
        logging.warning("context")
    logging.warning("nested", extra={"v": [{value: (value,)}]})
    logging.warning({value: 1})
    fields = [each["fields"] for each in logged if "msg" in each]
    assert fields == [{"v": text}] * 3 + [{"v": [{text: [text]}]}, {text: 1}]
    assert "hunter2" not in json.dumps(logged)

    assert json.loads(_encode.bounded({"v": value}, 100)) == {"v": text}
    line = _forwarded.encode(logging.makeLogRecord({"v": value}))
    assert vars(_forwarded.decode(line))["v"] == text


@pytest.mark.parametrize("kind", ["URL", "Secret", "str"])
def test_secret_stays_hidden_in_captured_structlog(kind: str, logged: list[Any]) -> None:
    structlog = pytest.importorskip("structlog")
    value, text = masked(kind)
    logbraid.setup_logging(capture=["structlog"])
    structlog.get_logger().warning("settings", v=value)
    assert logged[-1]["fields"]["v"] == text
    assert "hunter2" not in json.dumps(logged)


def test_subclass_of_secret_is_masked_as_its_base() -> None:
    base = type(masked("Secret")[0])
    token = type("Token", (base,), {"__repr__": base.__str__})
    assert stored(token("hunter2")) == "Token('**********')"


def test_failing_mask_reveals_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    secret, _ = masked("Secret")
    monkeypatch.setattr(type(secret), "__repr__", lambda _: 1 / 0)
    assert stored(secret) == "<unprintable Secret>"


@pytest.mark.parametrize("base, expected", [(object, "acme"), (str, ""), (tuple, []), (dict, {})])
def test_no_other_repr_is_called(base: type, expected: object) -> None:
    """It may show more than str does, or run a query."""
    calls: list[object] = []

    def show_all(value: object) -> str:
        calls.append(value)
        return "Tenant(key='key-4711', card='****1234')"

    tenant = type("Secret", (base,), {"__str__": lambda _: "acme", "__repr__": show_all})()
    assert (stored(tenant), calls) == (expected, [])


def test_other_subclasses_keep_their_values() -> None:
    class Color(str, enum.Enum):
        RED = "red"

    URL = collections.namedtuple("URL", "host password")
    assert stored([Color.RED, URL("db", "***")]) == ["red", ["db", "***"]]


def test_string_that_logs_itself_when_printed() -> None:
    inner = []

    class Audited(str):
        def __str__(self) -> str:
            inner.append(stored(self))
            return "***"

    value = Audited("hunter2")
    assert (stored([value, value]), inner) == (["***", "***"], ["...", "..."])
