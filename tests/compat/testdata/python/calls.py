"""A program as users wrote it against 0.3.0: setup_logging without a directory, and calls with awkward values."""
import datetime
import logging
import multiprocessing

import logbraid

log = logging.getLogger("orders")
VALUES = {
    "int": 7, "float": 1.5, "nan": float("nan"), "bool": True, "none": None, "text": "1", "bytes": b"abc",
    "list": [1], "dict": {"a": 1}, "set": {1}, "date": datetime.date(2000, 1, 2), "time": 1, "pid": "own",
}


def child():
    log.warning("from a spawned child")


if __name__ == "__main__":
    logbraid.setup_logging("DEBUG")
    print("printed")
    log.info("order %s", "placed")
    for level in logging.DEBUG, logging.WARNING, 35, logging.ERROR, logging.CRITICAL:
        log.log(level, "level %d", level)
    for name, value in VALUES.items():
        log.info("extra " + name, extra={name: value})
    log.info("two\nlines")
    try:
        raise KeyError("card")
    except KeyError:
        log.exception("payment failed")
    process = multiprocessing.get_context("spawn").Process(target=child)
    process.start()
    process.join()
