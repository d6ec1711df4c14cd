"""Opens and ends blocks at random. After each step it prints what is open, and waits for a line of input."""
from __future__ import annotations

import asyncio
import contextlib
import itertools
import json
import os
import random
import sys

import logbraid

numbers = itertools.count(1)
outer_of: dict[int, int] = {}  # the open blocks


def check() -> None:
    innermost = [n for n in outer_of if n not in outer_of.values()]
    print("open", json.dumps([{"n": n} for n in innermost], separators=(",", ":")), flush=True)
    sys.stdin.readline()


async def block(outer: int, depth: int) -> None:
    n = next(numbers)
    try:
        with logbraid.context(n=n):
            outer_of[n] = outer
            check()
            await body(n, depth)
    finally:
        del outer_of[n]
        check()


async def body(n: int, depth: int) -> None:
    for _ in range(random.randrange(4)):
        await asyncio.sleep(0)
    step = random.choice(["return", "fail"] + ["nest", "recover", "fan out", "cancel"] * (depth < 3))
    if step == "fail":
        raise ValueError(n)
    if step == "nest":
        await block(n, depth + 1)
    if step == "recover":
        with contextlib.suppress(ValueError):
            await block(n, depth + 1)
    if step in ("fan out", "cancel"):
        tasks = [asyncio.ensure_future(block(n, depth + 1)) for _ in range(2)]
        await asyncio.sleep(0)
        if step == "cancel":
            tasks[0].cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


async def main() -> None:
    for _ in range(15):
        await asyncio.gather(*[block(0, 0) for _ in range(4)], return_exceptions=True)


random.seed(sys.argv[1])
logbraid.setup_logging()
print("file", os.path.join(os.environ["_LOGBRAID_RELAY"], "processes", f"{os.getpid()}.context"), flush=True)
asyncio.run(main())
print("open end", flush=True)
