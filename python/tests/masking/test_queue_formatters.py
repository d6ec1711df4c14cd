"""Formatters behind the program's own QueueListener. The program's file is the oracle for what the log must hide."""
from __future__ import annotations

import logging
import logging.handlers
import queue
import re
import traceback
from pathlib import Path
from typing import Any

import pytest

import logbraid


class Subclass(logging.handlers.QueueHandler):
    pass


class Labels(logging.handlers.QueueHandler):
    def prepare(self, record: logging.LogRecord) -> Any:
        record = super().prepare(record)
        record.service = "shop"
        return record


class KeepsExcInfo(logging.handlers.QueueHandler):
    def prepare(self, record: logging.LogRecord) -> Any:
        return record


class Replaces(logging.Formatter):
    """Puts *** for one pattern in the message, and for another in the traceback."""

    def __init__(self, in_message: str, in_exception: str) -> None:
        super().__init__()
        self.in_message = in_message or "(?!)"
        self.in_exception = in_exception or "(?!)"

    def formatMessage(self, record: logging.LogRecord) -> str:
        return re.sub(self.in_message, "***", record.message)

    def formatException(self, info: Any) -> str:
        return re.sub(self.in_exception, "***", super().formatException(info))


class AfterKey(logging.Formatter):
    def format(self, record: logging.LogRecord) -> str:
        return re.sub(r"(password\W+)\w+", r"\1***", super().format(record))


def log_error(text: str, formatter: logging.Formatter, feeder: Any) -> str:
    """Log an exception through a queue, and return the last line of the program's own file."""
    file = logging.FileHandler("own.log")
    file.setFormatter(formatter)
    listener = logging.handlers.QueueListener(queue.Queue(), file)
    logging.root.addHandler(feeder(listener.queue))
    logbraid.setup_logging(keep_handlers=True)
    logging.error("failed", exc_info=OSError(text))
    listener.start()
    listener.stop()
    return Path("own.log").read_text().splitlines()[-1]


@pytest.mark.parametrize("feeder, formatter, want", [
    (logging.handlers.QueueHandler, Replaces("hunter2", ""), "password=*** refused by db7"),
    (Subclass, Replaces("hunter2", ""), "password=*** refused by db7"),
    (Labels, Replaces("hunter2", ""), "password=*** refused by db7"),
    (KeepsExcInfo, Replaces("", "hunter2"), "password=*** refused by db7"),
    (KeepsExcInfo, Replaces("db7", ""), "password=hunter2 refused by db7"),
    (logging.handlers.QueueHandler, AfterKey(), "password=*** refused by db7"),
    (KeepsExcInfo, AfterKey(), "password=*** refused by db7"),
])
def test_traceback_is_masked_as_in_the_file(logged: list[Any], feeder: Any, formatter: Any, want: str) -> None:
    own = log_error("password=hunter2 refused by db7", formatter, feeder)
    assert logged[0]["error"] == own == "OSError: " + want
    assert ("hunter2" in str(logged)) == ("hunter2" in want)


@pytest.mark.parametrize("feeder, want", [(logging.handlers.QueueHandler, "***"), (KeepsExcInfo, "***@db.local")])
def test_mask_of_messages_does_not_defeat_that_of_exceptions(logged: list[Any], feeder: Any, want: str) -> None:
    log_error("no route to app:hunter2!9@db.local today", Replaces(r"\w+@[\w.]+", r"\S+(?=@)"), feeder)
    assert logged[0]["error"].replace("******", "***") == f"OSError: no route to {want} today"
    assert "hunter2" not in str(logged)


@pytest.mark.parametrize("heading, keeps", [("Traceback", False), ("\nTraceback (most", False), ("Traceback", True)])
def test_formatter_that_splits_at_a_traceback_hides_only_secrets(logged: list[Any], heading: str, keeps: bool) -> None:
    class Splits(logging.Formatter):
        def formatMessage(self, record: logging.LogRecord) -> str:
            parts = record.message.partition(heading)
            return parts[0] + parts[2].replace("hunter2", "***") if keeps else parts[0].replace("hunter2", "***")

    file = logging.FileHandler("own.log")
    file.setFormatter(Splits())
    listener = logging.handlers.QueueListener(queue.Queue(), file)
    logging.root.addHandler(logging.handlers.QueueHandler(listener.queue))
    logbraid.setup_logging(keep_handlers=True)
    reason = "db7 refuses hunter2"
    try:
        try:
            raise KeyError("user")
        except KeyError:
            raise OSError(reason)
    except OSError:
        logging.exception("failed")
        want = traceback.format_exc().rstrip().replace("hunter2", "***")
    assert logged[0]["error"] == "OSError: db7 refuses ***"
    assert logged[0]["stack"] == want


WORKERS = """
import json, logging, logging.handlers, multiprocessing, queue, re, sys
import logbraid
from logbraid._transport import _pipe

class Cards(logging.Formatter):
    def formatMessage(self, record):
        return re.sub(r"\\d{6,}", "***", record.message)

def feed(name, records):
    logging.getLogger(name).addHandler(logging.handlers.QueueHandler(records))

def start(target, records):
    child = multiprocessing.get_context(sys.argv[1]).Process(target=run, args=[target, records])
    child.start()
    child.join()

def run(target, records):
    _pipe.wants_relay = lambda: True
    _pipe.send = lambda line, *_: print(json.loads(line).get("error") or json.loads(line)["msg"], flush=True)
    target(records)

def main(target, formatter, fed_by=None):
    logbraid.setup_logging("INFO")
    file = logging.FileHandler("own.log")
    file.setFormatter(formatter)
    context = multiprocessing.get_context(sys.argv[1])
    records = context.Manager().Queue() if "Manager" in sys.argv else context.Queue()
    listener = logging.handlers.QueueListener(records, file)
    listener.start()
    if fed_by:
        feed(fed_by, records)
    start(target, records)
    listener.stop()
"""


@pytest.mark.parametrize("method, kind, fed_by", [
    ("fork", "Queue", ""), ("spawn", "Queue", ""), ("forkserver", "Manager", ""), ("spawn", "Queue", "main")])
def test_formatter_masks_the_workers_that_feed_its_listener(script: Any, method: str, kind: str, fed_by: str) -> None:
    done = script(WORKERS + """
def work(records):
    feed("", records)
    logging.info("card %s", 41111111)
    logging.error("failed", exc_info=OSError("card 41111111"))

if __name__ == "__main__":
    main(work, Cards(), sys.argv[3])
""", method, kind, fed_by)
    assert Path("own.log").read_text() == "card ***\nfailed\nOSError: card ***\n"
    assert done.stdout == "card ***\nOSError: card ***\n"


def test_formatter_masks_a_grandchild(script: Any) -> None:
    done = script(WORKERS + """
def work(records):
    feed("", records)
    logging.info("card 41111111")

def supervise(records):
    start(work, records)

if __name__ == "__main__":
    main(supervise, Cards())
""", "spawn")
    assert done.stdout == Path("own.log").read_text() == "card ***\n"


@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_formatter_masks_only_the_records_that_reach_its_queue(script: Any, method: str) -> None:
    done = script(WORKERS + """
def work(records):
    feed("audit", records)
    feed("local", queue.Queue())
    feed("adapted", logbraid.Setup.queue)
    for name in "audit", "shop", "local", "adapted":
        logging.getLogger(name).info("%s 20270105", name)

if __name__ == "__main__":
    main(work, Cards())
""", method)
    assert done.stdout.splitlines() == ["audit ***", "shop 20270105", "local 20270105", "adapted 20270105"]


@pytest.mark.parametrize("feeds", [True, False])
def test_formatter_that_cannot_be_pickled_warns_only_a_child_that_feeds_it(script: Any, feeds: bool) -> None:
    done = script(WORKERS + """
def work(records):
    if sys.argv[2] == "True":
        feed("", records)
    logging.info("row")

if __name__ == "__main__":
    formatter = Cards()
    formatter.stream = open(__file__)
    main(work, formatter)
""", "spawn", str(feeds))
    assert done.stdout == "row\n"
    assert ("logbraid:" in done.stderr) == feeds


@pytest.mark.parametrize("method, kind", [("fork", "Queue"), ("spawn", "Queue"), ("forkserver", "Manager")])
def test_formatter_does_not_mask_another_queue_of_the_parent(script: Any, method: str, kind: str) -> None:
    done = script(WORKERS + """
def work(shop, audit):
    for name, records in ("shop", shop), ("audit", audit):
        feed(name, records)
        logging.getLogger(name).info("%s 20270105", name)

if __name__ == "__main__":
    import functools
    context = multiprocessing.get_context(sys.argv[1])
    shop = context.Manager().Queue() if "Manager" in sys.argv else context.Queue()
    listener = logging.handlers.QueueListener(shop, logging.NullHandler())
    main(functools.partial(work, shop), Cards())
""", method, kind)
    assert done.stdout == "shop 20270105\naudit ***\n"


@pytest.mark.parametrize("behind_queue", [True, False])
@pytest.mark.parametrize("dropped", ["^  ", '^  File "', "(?!)"], ids=["frames", "file names", "nothing"])
@pytest.mark.parametrize("secret", ["A17", "(?!)"], ids=["masks", "only drops"])
def test_formatter_that_drops_frames_hides_only_secrets(logged: list[Any], behind_queue: bool, dropped: str,
                                                        secret: str) -> None:
    class Short(logging.Formatter):
        def format(self, record: logging.LogRecord) -> str:
            lines = re.sub(secret, "***", super().format(record)).split("\n")
            return "\n".join(line for line in lines if not re.match(dropped, line))

    def price(order: str) -> None:
        raise ValueError(f"order {order} has no price")

    file = logging.FileHandler("own.log")
    file.setFormatter(Short())
    listener = logging.handlers.QueueListener(queue.Queue(), file)
    logging.root.addHandler(logging.handlers.QueueHandler(listener.queue) if behind_queue else file)
    logbraid.setup_logging(keep_handlers=True)
    try:
        price("71A"[::-1])
    except ValueError:
        logging.exception("failed")
        want = re.sub(secret, "***", traceback.format_exc().rstrip())
    assert logged[0]["error"] == want.splitlines()[-1]
    assert logged[0]["stack"] == want


def test_secret_that_only_a_frame_shows_stays_masked(logged: list[Any]) -> None:
    file = logging.FileHandler("own.log")
    file.setFormatter(Replaces("hunter2", ""))
    listener = logging.handlers.QueueListener(queue.Queue(), file)
    logging.root.addHandler(logging.handlers.QueueHandler(listener.queue))
    logbraid.setup_logging(keep_handlers=True)
    try:
        len("hunter2") / 0
    except ZeroDivisionError:
        logging.exception("failed")
    assert 'len("***") / 0' in logged[0]["stack"]
