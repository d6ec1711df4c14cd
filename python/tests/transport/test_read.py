"""The arguments of read_batches. The tests that read a log are in tests/programs."""
import datetime
import inspect
import warnings

import pytest

import logbraid
from logbraid._reading._read import _retry_flags


def test_read_batches_takes_every_argument_of_read():
    parameters = dict(inspect.signature(logbraid.read_batches).parameters)
    del parameters["size"], parameters["wait"]
    assert parameters == dict(inspect.signature(logbraid.read).parameters)


@pytest.mark.parametrize("name, value", [
    ("size", 0), ("size", 1.5), ("size", "10"), ("size", None),
    ("wait", -1), ("wait", float("nan")), ("wait", "1s"), ("wait", None), ("wait", datetime.timedelta(seconds=-1)),
    ("retry_for", -1), ("retry_for", "1m"),
])
def test_read_batches_refuses(name, value):
    with pytest.raises(ValueError, match=f"^{name}=.*must be"):
        next(logbraid.read_batches(**{name: value}))


@pytest.mark.parametrize("value, flags", [
    (None, []), (0, ["--retry-for=-1.000000s"]), (datetime.timedelta(minutes=2), ["--retry-for=120.000000s"]),
    (float("inf"), ["--retry-for=2147483647.000000s"]),
])
def test_retry_for(value, flags):
    assert _retry_flags(value) == flags


@pytest.mark.parametrize("name, value, warns", [
    ("filter", {"count": 7}, True), ("filter", ["a=1"], True), ("since", 0, True),
    ("filter", "count=7", False), ("filter", None, False), ("since", datetime.timedelta(0), False),
])
def test_misleading_type_gives_a_warning(name, value, warns):
    with warnings.catch_warnings(record=True) as caught, pytest.raises(ValueError, match="^size"):
        warnings.simplefilter("always")
        next(logbraid.read_batches(size=0, **{name: value}))  # the size ends it before it starts a program
    assert [warning.filename for warning in caught] == [__file__] * warns
