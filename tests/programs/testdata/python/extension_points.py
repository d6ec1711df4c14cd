"""Uses one extension point of logging, in the main process and then in a child.

    extension_points.py POINT fork|spawn|forkserver root|handlers plain|logbraid

It prints what the program saw, what the log has, and what a handler in the main process got. With plain logging, a
file on the root logger stands for the log, and a QueueListener for handlers=. Both must print the same.
"""
from __future__ import annotations

import asyncio
import contextlib
import contextvars
import logging
import logging.config
import logging.handlers
import multiprocessing
import os
import sys
from pathlib import Path
from typing import Any

POINT, METHOD, PLACE, LIBRARY = sys.argv[1:]
request: contextvars.ContextVar[str] = contextvars.ContextVar("request")


class Pseudonym(logging.Filter):
    def filter(self, record: Any) -> bool:
        record.v = f"hash({record.v})"
        return record.msg != "unwanted"


class LibraryLogger(logging.Logger):
    def __init__(self, name: str) -> None:
        super().__init__(name, logging.DEBUG)
        self.addFilter(Pseudonym())
        self.addHandler(logging.StreamHandler(sys.stdout))

    def audit(self, message: str) -> None:
        self.debug(message, extra={"v": "ann"})


def logger_class() -> None:
    logging.setLoggerClass(LibraryLogger)
    log: Any = logging.getLogger("shop")
    logging.setLoggerClass(logging.Logger)
    log.audit("unwanted")
    log.audit("signed in")


def manager_class() -> None:
    logging.root.manager.setLoggerClass(LibraryLogger)
    log: Any = logging.getLogger("shop")
    log.audit("signed in")


def record_factory() -> None:
    def factory(*args: Any) -> logging.LogRecord:
        record = logging.LogRecord(*args)
        record.v = f"{record.name.split('.')[-1]} {os.path.relpath(record.pathname)}"
        return record

    logging.setLogRecordFactory(factory)
    logging.getLogger("shop.cart").info("row %d", 7)


class RequestRecord(logging.LogRecord):
    def __init__(self, *args: Any) -> None:
        super().__init__(*args)
        self.v = request.get()  # fails in any other thread

    def getMessage(self) -> str:
        return self.msg.format(*self.args or ())


def record_class() -> None:
    request.set("GET /cart")
    logging.setLogRecordFactory(RequestRecord)
    logging.getLogger("shop").info("row {}", 7)


class Device:
    def __init__(self) -> None:
        self.log = logging.LoggerAdapter(logging.getLogger("shop"), {"device": self, "v": 1})
        self.model = ""

    def __repr__(self) -> str:
        if not self.model:
            self.log.info("asking for the model")
            self.model = "scope"
        return self.model


def adapter() -> None:
    device = Device()
    device.log.info("connected")
    print(device)


def logger_filter() -> None:
    log = logging.getLogger("shop")
    if not log.filters:
        log.addFilter(Pseudonym())
    for message in "unwanted", "signed in":
        log.info(message, extra={"v": "ann"})


def level_name() -> None:
    logging.addLevelName(5, "trace")
    log = logging.getLogger("shop")
    log.setLevel("trace")
    for level in 4, 5:
        log.log(level, "step", extra={"v": level})


def formatter() -> None:
    logging.config.dictConfig({
        "version": 1,
        "formatters": {"short": {"format": "{levelname} {funcName} {v} {message}", "style": "{"}},
        "handlers": {"out": {"class": "logging.StreamHandler", "stream": "ext://sys.stdout", "formatter": "short"}},
        "loggers": {"shop": {"level": "DEBUG", "handlers": ["out"]}},
    })
    logging.getLogger("shop").debug("row", extra={"v": 7})


class Exiting(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        sys.exit(3)


def exiting_handler() -> None:
    """Plain logging keeps the record only if that handler is the last. logbraid does even if it is the first."""
    handlers = logging.root.handlers
    handlers.insert(len(handlers) if LIBRARY == "plain" else 0, Exiting(logging.CRITICAL))
    try:
        logging.getLogger("shop").critical("the database is gone")
    except SystemExit as error:
        print("exit", error.code)


def cancelled_handler() -> None:
    for row in range(600):  # more than a socket holds
        logging.getLogger("shop").info("row", extra={"v": row})


class Lines(logging.Handler):
    def __init__(self, path: str) -> None:
        super().__init__()
        self.path = path

    def emit(self, record: logging.LogRecord) -> None:
        with open(self.path, "a") as file:
            print(record.name, record.getMessage(), vars(record).get("v"), file=file)
        if POINT == "cancelled_handler" and record.process != os.getpid():
            raise asyncio.CancelledError


class Listener(logging.handlers.QueueListener):
    def handle(self, record: logging.LogRecord) -> None:
        with contextlib.suppress(asyncio.CancelledError):
            super().handle(record)


def child(queue: Any) -> None:
    if LIBRARY == "plain":
        logging.root.setLevel(logging.INFO)
        logging.root.handlers = [Lines("plain.log")]
        if PLACE == "handlers":
            logging.root.addHandler(logging.handlers.QueueHandler(queue))
    globals()[POINT]()


def run(queue: Any = None) -> None:
    globals()[POINT]()
    process = multiprocessing.Process(target=child, args=[queue], daemon=True)
    process.start()
    process.join()
    assert process.exitcode == 0


def with_plain(handlers: list[logging.Handler]) -> list[str]:
    logging.root.setLevel(logging.INFO)
    logging.root.handlers = [Lines("plain.log"), *handlers]
    queue: Any = multiprocessing.Queue()
    listener = Listener(queue, *handlers)
    listener.start()
    run(queue)
    listener.stop()
    return Path("plain.log").read_text().splitlines()


def with_logbraid(handlers: list[logging.Handler]) -> list[str]:
    import logbraid

    with logbraid.setup_logging(dir="logs", handlers=handlers):
        run()
    return [f"{each['logger']} {each['msg']} {each.get('v')}" for each in logbraid.read() if each["app"] != "logbraid"]


def main() -> None:
    multiprocessing.set_start_method(METHOD)
    own = Path(LIBRARY + "-handler.log")
    own.touch()
    log = (with_plain if LIBRARY == "plain" else with_logbraid)([Lines(own.name)] if PLACE == "handlers" else [])
    assert len(log) >= 2, log
    print("log:", *sorted(log), sep="\n")  # two processes have no common order
    print("handler:", *sorted(own.read_text().splitlines()), sep="\n")


if __name__ == "__main__":
    main()
