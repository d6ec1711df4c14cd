"""Calls joblib's Parallel twice. It prints the results, and whether the first call's workers lived on.

usage: sweep.py FIRST SECOND [PYTHON]

FIRST and SECOND are the set-ups of the calls: a directory, a handler's file NAME.txt, or "none".
PYTHON runs after the second set-up.
"""
import contextlib
import logging
import multiprocessing
import sys

from joblib import Parallel, delayed


def fold(call, n):
    logging.getLogger("fit").info("%s fold %d", call, n)
    return n * n


def set_up(where):
    if where == "none":
        return contextlib.nullcontext()
    import logbraid

    if where.endswith(".txt"):
        return logbraid.setup_logging(dir="logs", handlers=[logging.FileHandler(where)])
    return logbraid.setup_logging(dir=where)


with set_up(sys.argv[1]):
    print(Parallel(n_jobs=2)(delayed(fold)("first", n) for n in range(6)))
workers = multiprocessing.active_children()
with set_up(sys.argv[2]):
    exec("".join(sys.argv[3:]), {})
    print(Parallel(n_jobs=2)(delayed(fold)("second", n) for n in range(6)))
print("alive:", [each.is_alive() for each in workers])
