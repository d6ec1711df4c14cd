"""The context fields of an exception group."""
from __future__ import annotations

import asyncio
import logging
import sys
from typing import Any

import pytest

import logbraid

pytestmark = pytest.mark.skipif(sys.version_info < (3, 11), reason="needs Python 3.11")


def failure(trial: int) -> Exception:
    with pytest.raises(ValueError) as caught, logbraid.context(trial=trial):
        raise ValueError
    return caught.value


def test_task_group_has_the_fields_of_its_failed_task(records: list[Any]) -> None:
    @logbraid.context(trial=17)
    async def trial() -> None:
        raise ValueError

    async def main() -> None:
        async with logbraid.context(study="a"), asyncio.TaskGroup() as tasks:
            tasks.create_task(trial())

    with pytest.raises(ExceptionGroup) as caught:
        asyncio.run(main())
    logging.error("failed", exc_info=caught.value)
    assert (records[0].study, records[0].trial) == ("a", 17)


@pytest.mark.parametrize("members, cause, want", [([1], None, 1), ([1, 2], None, None), ([1], 3, 3)])
def test_cause_or_only_member(records: list[Any], members: list[int], cause: int | None, want: int | None) -> None:
    group = ExceptionGroup("outer", [ExceptionGroup("inner", [failure(each) for each in members])])
    group.__cause__ = failure(cause) if cause else None
    logging.error("failed", exc_info=group)
    assert vars(records[0]).get("trial") == want
