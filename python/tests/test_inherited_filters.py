"""A spawned child installs the filters that its parent has packed."""
from __future__ import annotations

import io
import logging
from typing import Any

import pytest

import logbraid
from logbraid import _masks
from logbraid._handler import handler


class Mask:
    def filter(self, record: Any) -> bool:
        record.msg = record.msg.replace("hunter2", "***") + "!"
        return True


class AddToken:
    def filter(self, record: Any) -> bool:
        record.msg += " hunter2"
        return True


@pytest.mark.parametrize("second, want", [([Mask()], "row!"), ([AddToken(), Mask()], "row! ***!")])
def test_shared_mask_runs_again_only_after_another_filter(logged: list[Any], second: list[Any], want: str) -> None:
    logbraid.setup_logging()
    for filters in [Mask()], second:
        console = logging.StreamHandler(io.StringIO())
        console.filters += filters
        logging.root.addHandler(console)
    packed = _masks.pack(handler, [])
    logging.root.handlers[:] = [handler]
    _masks.unpack(packed, handler)
    logging.info("row")
    assert [each["msg"] for each in logged] == [want]
