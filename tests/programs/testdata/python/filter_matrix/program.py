"""usage: program.py plain|queue|logbraid|marked FILTER...

Logs nine records for each cell, through a handler with the cell's filter. The cell's name is that of the logger.
What the handler gets is appended to the file "handled".
"""
from __future__ import annotations

import contextlib
import itertools
import json
import logging
import multiprocessing
import os
import random
import sys
import types
from typing import Any

import filters

PLACES = "main", "fork", "spawn"
CALLS = "text", "args", "text+trace", "args+trace", "dictargs", "dictmsg"
NUMBERS = 0, 0, 1, 2, 2, 3, 0, 1, 1  # with repeats, for filters that remove duplicates
ALERTS = 6  # the first records say "retry" and have a key; the rest are routine


def raised(text: str) -> OSError:
    try:
        raise OSError(text)
    except OSError as error:
        return error


def log(logger: logging.Logger, call: str, index: int, word: str) -> None:
    """Each value tells where it was: M in the message, T in the traceback, F in a field."""
    n = NUMBERS[index]
    form = "retry %d key=%s" if index < ALERTS else "row %d done"
    values = {"n": n, "key": f"{word}M{n}"} if index < ALERTS else {"n": n}
    arguments = {
        "text": [form % tuple(values.values())],
        "args": [form, *values.values()],
        "dictargs": [form.replace("%d", "%(n)d").replace("%s", "%(key)s"), values],
        "dictmsg": [{"event": form[:5], **values}],
    }
    kind, _, trace = call.partition("+")
    error = raised(f"refused [SQL: insert]\nkey={word}T{n}" if index < len(NUMBERS) - 1 else "refused")
    with contextlib.suppress(Exception):  # the filter has raised, so the handler lacks the record
        logger.error(*arguments[kind], exc_info=error if trace else None, extra={"index": index, "card": word + "F0"})


def work(name: str, place: str, queue: Any) -> None:
    if queue:
        from logging.handlers import QueueHandler

        logging.root.handlers = [QueueHandler(queue)]
    if "logbraid" in sys.modules:
        assert sys.modules["logbraid"].__file__.startswith(os.environ["MEASURED"]), "this is another copy of the module"
    for call, index in itertools.product(CALLS, range(len(NUMBERS))):
        log(logging.getLogger(f"{name}/{place}/{call}"), call, index, "s3cret" if name in filters.HIDING else "public")


class Output(logging.Handler):
    def emit(self, record: Any) -> None:
        try:
            text = f"{getattr(record, 'tag', '')} {self.format(record)}"
        except Exception:
            text = "logging error"
        with open("handled", "a") as file:
            print(json.dumps([record.name, record.index, text]), file=file)


def run(mode: str, name: str, place: str) -> None:
    each = filters.FILTERS[name]
    if mode == "marked":
        each.logbraid_masks = False
    handler = Output()
    handler.addFilter(each() if isinstance(each, type) else each)
    processes = multiprocessing.get_context("spawn" if place == "spawn" else "fork")
    queue = listener = None
    if mode == "plain":
        logging.root.addHandler(handler)
    elif mode == "queue":
        from logging.handlers import QueueListener

        queue = processes.Queue()
        listener = QueueListener(queue, handler)
        listener.start()
    else:
        listener = sys.modules["logbraid"].setup_logging(handlers=[handler])
    random.seed(1)
    if place == "main" or mode == "plain":  # plain logging has no handler in a spawned child
        work(name, place, queue)
    else:
        child = processes.Process(target=work, args=(name, place, queue))
        child.start()
        child.join()
        assert child.exitcode == 0, f"the child has ended with {child.exitcode}"
    if listener:
        listener.stop()


def main(mode: str, *names: str) -> None:
    filters.options = types.SimpleNamespace(name="first", level=logging.INFO, secret=filters.SECRET)
    if mode in ("logbraid", "marked"):
        __import__("logbraid")
    if sys.version_info >= (3, 8):  # before, a fork cannot use its parent's tracker
        multiprocessing.get_context("spawn").Lock()  # starts one resource tracker for all the forks
    for name, place in itertools.product(names, PLACES):
        pid = os.fork()  # for a fresh state of logging and of the filter
        if not pid:
            return run(mode, name, place)
        assert os.waitpid(pid, 0)[1] == 0, f"{name} has failed in {place}"


if __name__ == "__main__":
    main(*sys.argv[1:])
