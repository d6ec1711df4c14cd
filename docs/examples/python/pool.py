"""Search the best depth of a lookup table in four processes. One trial crashes in native code. It needs Unix.

    python3 pool.py; logbraid errors
"""
import ctypes
import logging
import random
import sys
import time
from concurrent.futures import BrokenExecutor, ProcessPoolExecutor

import logbraid

DEPTHS = [*range(4, 20), 60, 20, 21, 22]

libc = ctypes.CDLL(None)
libc.malloc.argtypes, libc.malloc.restype = [ctypes.c_size_t], ctypes.c_void_p
libc.free.argtypes = [ctypes.c_void_p]


def evaluate(depth: int) -> float:
    logging.getLogger("model").info("building the table")
    table = libc.malloc(2**depth)  # the bug: this is NULL if there is not that much memory
    ctypes.memset(table, 0, 2**depth)
    time.sleep(0.05)  # stands for the real work
    libc.free(table)
    return random.Random(depth).random()


def trial(number: int, depth: int) -> float:
    with logbraid.context(trial=number, depth=depth):
        score = evaluate(depth)
        logging.getLogger("search").info("trial done", extra={"score": score})
        return score


if __name__ == "__main__":
    logbraid.setup_logging(dir="logs")
    try:
        with ProcessPoolExecutor(4) as pool:
            print("best score:", max(pool.map(trial, range(1, len(DEPTHS) + 1), DEPTHS)))
    except BrokenExecutor as error:
        sys.exit(str(error))
