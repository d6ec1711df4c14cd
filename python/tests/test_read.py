"""The arguments of read_batches. The tests that read a log are in tests/programs."""
import datetime
import inspect

import pytest

import logbraid


def test_read_batches_takes_every_argument_of_read():
    parameters = dict(inspect.signature(logbraid.read_batches).parameters)
    del parameters["size"], parameters["wait"]
    assert parameters == dict(inspect.signature(logbraid.read).parameters)


@pytest.mark.parametrize("name, value", [
    ("size", 0), ("size", 1.5), ("size", "10"), ("size", None),
    ("wait", -1), ("wait", float("nan")), ("wait", "1s"), ("wait", None), ("wait", datetime.timedelta(seconds=-1)),
])
def test_read_batches_refuses(name, value):
    with pytest.raises(ValueError, match=f"^{name}=.*must be"):
        next(logbraid.read_batches(**{name: value}))
