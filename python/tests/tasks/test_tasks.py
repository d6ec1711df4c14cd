"""The file of open blocks, as the relay would read it."""
from __future__ import annotations

import contextvars
import itertools
import json
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from logbraid import context
from logbraid._tasks import _context, _state, _table


def listed() -> tuple[dict[int, int], int]:
    """Return the start of each block in the file by its field n, and the number of further blocks."""
    file = Path("1.context").read_bytes()
    slots = [file[at:at + 1024].split(b"\n") for at in range(0, len(file), 1024) if file[at:at + 1] == b"+"]
    starts = {json.loads(lines[0].split(b" ", 2)[2])["n"]: int(lines[1]) for lines in slots}
    assert len(starts) == len(slots)
    return starts, int.from_bytes(file[-4:], "little")


@pytest.mark.parametrize("threads", [1, 4])
def test_random_blocks_beyond_the_slots(threads: int) -> None:
    _state._path, seed, numbers = "1", time.time_ns(), itertools.count()
    model: dict[int, tuple[int, int]] = {}  # the times between which each open block began

    def switch(frame: Any, event: str, argument: object) -> None:
        if event == "c_return" and frame.f_code.co_filename.endswith("_table.py"):
            time.sleep(0)  # lets another thread run

    def play(own: list[Any], share: int, rand: random.Random) -> None:
        sys.setprofile(switch if threads > 1 and share + len(own) < 50 else None)
        for step in itertools.count():
            if step > 30 and len(own) == share:
                return
            if not own or (len(own) < share) == (rand.random() < 0.8):
                n, before = next(numbers), time.time_ns()
                own.append((n, contextvars.Context(), context(n=n)))
                own[-1][1].run(own[-1][2].__enter__)
                model[n] = before, time.time_ns()
            else:
                n, scope, block = own.pop(rand.choice([0, rand.randrange(len(own))]))
                scope.run(block.__exit__, None, None, None)
                del model[n]

    rand = random.Random(seed)
    owned: list[list[Any]] = [[] for _ in range(threads)]
    with ThreadPoolExecutor(threads) as pool:
        for most in [1000, 64, 96, 64, 80, 64] * 2:
            share = rand.randint(most // 2, most) // threads
            for done in [pool.submit(play, own, share, random.Random(rand.random())) for own in owned]:
                done.result()
            starts, more = listed()
            assert (len(starts), more) == (min(len(model), 64), max(len(model) - 64, 0)), seed
            assert all(model[n][0] <= start <= model[n][1] for n, start in starts.items()), seed
            assert threads > 1 or sorted(starts) == sorted(model)[:64], seed


@pytest.mark.parametrize("others", [0, 70])
def test_time_limit_leaves_no_block_open(others: int) -> None:
    """A signal handler runs when a function begins or a builtin returns. Nothing can guard the start of __exit__."""
    def profile(frame: Any, event: str, argument: object) -> None:
        nonlocal left
        checks = event == "c_return" or event == "call" and frame.f_code is not context.__exit__.__code__
        if checks and frame.f_globals.get("__package__") == "logbraid":
            left -= 1
            if not left:
                raise TimeoutError

    _state._path = "1"
    with context(n=-1):
        for n in range(others):
            contextvars.Context().run(context(n=n).__enter__)
        before = listed(), _context._current.get()
        for nth in itertools.count(1):
            left = nth
            sys.setprofile(profile)
            try:
                with context(n=1000):
                    pass
                break
            except TimeoutError:
                assert (listed(), _context._current.get()) == before, nth
            finally:
                sys.setprofile(None)
    assert left > 0, f"limit {nth} vanished"


def test_a_mapped_file_is_replaced_and_not_truncated() -> None:
    other = _table.Table("1.context")  # of a process with the same pid in another namespace
    other.add(_table.Task(b'{"n":1}', None))
    before = other.slots[:]
    _state._path = "1"
    with context(n=2):
        assert b'{"n":2}' in Path("1.context").read_bytes()
        assert other.slots[:] == before
