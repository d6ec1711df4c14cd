"""A spawned child gets its parent's filters, and may have made the same ones again."""
from __future__ import annotations

import logging
from typing import Any

import pytest

from logbraid import _handler, _masks


class Suffix:
    def __init__(self, text: str) -> None:
        self.text = text

    def add(self, record: logging.LogRecord) -> bool:
        record.msg += self.text
        return True

    def add_upper(self, record: logging.LogRecord) -> bool:
        record.msg += self.text.upper()
        return True

    @classmethod
    def add_name(cls, record: logging.LogRecord) -> bool:
        record.msg += cls.__name__
        return True


class Slotted(Suffix):
    __slots__ = ("text",)


class Suffixes(list):
    def add(self, record: logging.LogRecord) -> bool:
        record.msg += "".join(self)
        return True


@pytest.mark.parametrize("of_child, of_parent, want", [
    (Suffix("a").add, Suffix("a").add, "a"),
    (Suffix.add_name, Suffix.add_name, "Suffix"),
    (Suffix("a").add, Suffix("b").add, "ab"),
    (Suffix("a").add, Suffix("a").add_upper, "aA"),
    (Suffix.add_name, Slotted.add_name, "SuffixSlotted"),
    (Slotted("a").add, Slotted("b").add, "ab"),
    (Suffixes("a").add, Suffixes("b").add, "ab"),
])
def test_bound_method_runs_once_unless_it_differs(records: list[Any], of_child: Any, of_parent: Any, want: str) -> None:
    logger = logging.getLogger("shop")
    logger.filters = [of_parent]
    packed = _masks.pack(_handler.handler, [])
    logger.filters = [of_child]

    _masks.unpack(packed, _handler.handler)
    logger.error("")
    assert [each.msg for each in records] == [want]
