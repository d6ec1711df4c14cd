"""The fast way to encode a container must give the text of the ordinary way, or leave the value to it."""
from __future__ import annotations

import collections
import datetime
import decimal
import enum
import random
import uuid

from logbraid._records import _encode, _plain_json


class Secret(str):
    def __str__(self) -> str:
        return "***"


class Day(datetime.date):
    def __str__(self) -> str:
        return "today"


PLAIN = [
    "", "text", 'a "quote", \\, \n, \x00, é, \u2028 and \udcfc', 0, -7, 2**70, 0.1, -0.0, 1e300, True, False, None,
    datetime.datetime(2026, 1, 2, 3, 4, 5), datetime.date(2026, 1, 2), decimal.Decimal("1.50"), uuid.UUID(int=5),
]
OTHER = [
    Secret("s3cret"), Day(2026, 1, 2), float("nan"), float("-inf"), 10**5000, b"bytes", {1}, 1j,
    enum.IntEnum("Size", "small").small, collections.OrderedDict(a=Secret("s3cret")),
    collections.namedtuple("Pair", "a b")(1, 2),
]
OTHER_KEYS = [1, "1", None, True, 0.5, (1, 2), Secret("s3cret")]


def container(rng: random.Random, depth: int) -> object:
    def element() -> object:
        if depth and rng.random() < 0.4:
            return container(rng, depth - 1)
        return rng.choice(OTHER if rng.random() < 0.03 else PLAIN)

    elements = [element() for _ in range(rng.randrange(5))]
    keys = [rng.choice(OTHER_KEYS if rng.random() < 0.03 else ["a", "b", "é\n", ""]) for _ in elements]
    return rng.choice([elements, tuple(elements), dict(zip(keys, elements))])


def test_text_is_that_of_the_ordinary_way() -> None:
    rng = random.Random(1)
    taken = 0
    for _ in range(3000):
        value = container(rng, rng.randrange(10))
        room = rng.choice([rng.randrange(200), 1 << 20])
        text = _plain_json.encode(value, room)
        if text is not None:
            taken += 1
            assert text == _encode._container(value, (), room)
    assert 1000 < taken < 2900


def test_cycles_and_large_values_are_left_alone() -> None:
    cycle: list[object] = []
    cycle += [cycle] * 100
    deep: list[object] = []
    for _ in range(40):
        deep = [deep]
    for value in cycle, deep, ["x" * 1000] * 1000, [{"k" * 1000: 1}] * 1000:
        assert _plain_json.encode(value, 1 << 30) is None
