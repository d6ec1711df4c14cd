"""Makes logging calls, and writes the CPU seconds that one takes in the calling thread to a file.

usage: calls.py CASE CALLS FILE [CALLS_PER_SECOND [child]]

logbraid  a call after setup_logging(dir=...)
handlers  a call after setup_logging(dir=..., handlers=[FileHandler])
root      a call after setup_logging(dir=...), with a FileHandler on the root logger
named     the same with the FileHandler on a named logger
custom    as root, with a subclass of Formatter that colours a text line
file      a call to a plain FileHandler, without logbraid
queue     a call to a FileHandler behind a QueueListener, without logbraid
context   entering and leaving logbraid.context; nothing is logged

With "child", a forked process makes the calls, so it shares no interpreter lock with a QueueListener.
"""
import atexit
import logging
import sys
import time
from typing import Iterable


def file_handler():
    handler = logging.FileHandler("logs/app.jsonl")
    handler.setFormatter(logging.Formatter(
        '{"time":"%(asctime)s","level":"%(levelname)s","logger":"%(name)s","msg":"%(message)s",'
        '"rows":%(rows)d,"table":"%(table)s","took":%(took)s}'))
    return handler


class Coloured(logging.Formatter):
    def format(self, record):
        return f"\x1b[32m{super().format(record)}\x1b[0m"


def paced(count, per_second):
    start = time.monotonic()
    for i in range(count):
        time.sleep(max(0, start + i / per_second - time.monotonic()))
        yield i


def time_calls(numbers: Iterable[int]) -> None:
    log, began = logging.getLogger("etl.load"), time.thread_time()
    if case == "context":
        for i in numbers:
            with logbraid.context(trial=i, study="depth"):
                pass
    else:
        for i in numbers:
            log.info("rec w1#%d; loaded a batch of the orders table", i,
                     extra={"rows": i, "table": "orders", "took": 0.25})
    seconds = time.thread_time() - began
    with open(result, "w") as out:
        out.write(str(seconds / calls))


case, calls, result = sys.argv[1], int(sys.argv[2]), sys.argv[3]
if case == "file":
    logging.basicConfig(level="INFO", handlers=[file_handler()])
elif case == "queue":
    import multiprocessing
    from logging.handlers import QueueHandler, QueueListener

    listener = QueueListener(multiprocessing.Queue(), file_handler())
    logging.basicConfig(level="INFO", format="%(message)s", handlers=[QueueHandler(listener.queue)])
    listener.start()
    atexit.register(listener.stop)
else:
    import logbraid

    if case == "handlers":
        logbraid.setup_logging(dir="logs/braid", handlers=[file_handler()])
    else:
        logbraid.setup_logging(dir="logs")
    if case in ("root", "named", "custom"):
        own = logging.FileHandler("logs/own.txt")
        own.setFormatter((Coloured if case == "custom" else logging.Formatter)("%(asctime)s %(levelname)s %(message)s"))
        logging.getLogger("etl" if case == "named" else "").addHandler(own)

numbers = paced(calls, int(sys.argv[4])) if sys.argv[4:] else range(calls)
if sys.argv[5:] == ["child"]:
    import multiprocessing

    child = multiprocessing.get_context("fork").Process(target=time_calls, args=(numbers,))
    child.start()
    child.join()
    sys.exit(child.exitcode)
time_calls(numbers)
