"""The blocks of logbraid.context, and the fields that nested blocks add up to."""
from __future__ import annotations

import sys

from ._table import Task


class Block:
    """One execution of a with statement."""

    __slots__ = ("own", "fields", "ended", "abandoned", "handling", "task")

    def __init__(self, own: dict[str, object], outer: tuple[Block, ...]) -> None:
        self.own, self.ended, self.abandoned = own, False, False
        self.handling = id(sys.exc_info()[1])  # the exception in whose except clause it began
        self.fields: dict[str, object] = {**fields_of(outer), **own} if outer else own
        self.task: Task | None = None


def fields_of(blocks: tuple[Block, ...]) -> dict[str, object]:
    fields: dict[str, object] = {}
    for block in blocks:
        if not block.abandoned:
            fields.update(block.own)
    return fields


def pruned(blocks: tuple[Block, ...]) -> tuple[Block, ...]:
    """Leave out the ended blocks that later ones hide. They pile up if each task starts the next."""
    kept: list[Block] = []
    hidden: set[str] = set()
    for block in reversed(blocks):
        if not block.ended:
            kept.append(block)
        elif not (block.abandoned or hidden.issuperset(block.own)):
            kept.append(block)
            hidden.update(block.own)
    return tuple(reversed(kept))
