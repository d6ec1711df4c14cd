"""Threads, signal handlers and forks that all log. Each call that has returned is listed in the file "ledger"."""
import faulthandler
import itertools
import logging
import os
import random
import signal
import sys
import threading
import warnings

import logbraid

SEED, SIGNALS = map(int, sys.argv[1:])
numbers = itertools.count()
ledger = os.open("ledger", os.O_WRONLY | os.O_CREAT | os.O_APPEND)


def log(text, *args):
    call = f"{os.getpid()}-{next(numbers)}"
    logging.info(text, *args, extra={"call": call})
    os.write(ledger, f"{call}\n".encode())


class Lazy:
    """Logs while a handler formats it, as a lazily loaded row does."""

    def __str__(self):
        log("loading")
        return "row"


def work(rand, done):
    while not done:
        with logbraid.context(step=1):
            log(*rand.choice([("short",), ("two\nlines",), ("long " * 1000,), ("lazy %s", Lazy())]))


def storm(seed):
    rand = random.Random(seed)
    count = itertools.count(1)
    done = []

    def on_signal(*_):
        with logbraid.context(signal=True):
            log("signal")
        if next(count) < SIGNALS:
            signal.setitimer(signal.ITIMER_REAL, rand.uniform(0.0002, 0.002))
        else:
            done.append(True)

    log("began")
    faulthandler.dump_traceback_later(100, exit=True)
    threads = [threading.Thread(target=work, args=(random.Random(rand.random()), done)) for _ in range(2)]
    for thread in threads:
        thread.start()
    signal.signal(signal.SIGALRM, on_signal)
    signal.setitimer(signal.ITIMER_REAL, 0.001)
    work(rand, done)
    for thread in threads:
        thread.join()
    faulthandler.cancel_dump_traceback_later()


warnings.simplefilter("ignore", DeprecationWarning)  # about forks beside threads
logging.raiseExceptions = False  # Python's buffered streams refuse a reentrant write, also without logbraid
logging.basicConfig(level="INFO", format="%(message).20s")
logbraid.setup_logging(dir="logs", handlers=[logging.NullHandler()] if SEED % 2 else [])
child = os.fork()
storm(SEED + bool(child))
if not child:
    os._exit(0)
assert os.waitpid(child, 0)[1] == 0
