"""Runs a pool of multiprocess, which is imported before or after setup_logging.

usage: shards.py alone|before|after START_METHOD
"""
import multiprocessing.util
import os
import sys


def convert(n):
    import logging

    logging.getLogger("map").info("shard %d", n)
    return n * n


def spawn(path, *rest):
    return multiprocessing.util.spawnv_passfds(os.fsencode(path), *rest)


def main(when, method):
    task = convert
    if when == "before":
        __import__("multiprocess")
    if when != "alone":
        import logbraid

        logbraid.setup_logging(dir="logs")
        task = logbraid.context(stage="convert")(convert)
    assert ("multiprocess" in sys.modules) == (when == "before")
    assert "joblib" not in sys.modules
    import multiprocess.util

    multiprocess.util.spawnv_passfds = spawn  # that of Debian 12 fails under Python 3.11, also without logbraid
    with multiprocess.get_context(method).Pool(2) as pool:
        print(pool.map(task, range(6)))


if __name__ == "__main__":
    main(*sys.argv[1:])
