"""Formatters behind the program's own QueueListener. The program's file is the oracle for what the log must hide."""
from __future__ import annotations

import logging
import logging.handlers
import queue
import re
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


@pytest.mark.parametrize("method, kind", [("fork", "Queue"), ("spawn", "Queue"), ("forkserver", "Manager")])
def test_formatter_masks_the_workers_that_alone_feed_its_listener(script: Any, method: str, kind: str) -> None:
    done = script("""
        import json, logging, logging.handlers, multiprocessing, sys
        import logbraid
        from logbraid._transport import _pipe

        class Masking(logging.Formatter):
            def format(self, record):
                return super().format(record).replace("hunter2", "***")

        def work(records):
            _pipe.wants_relay = lambda: True
            _pipe.send = lambda line, *_: sys.stderr.write("logged " + json.loads(line)["msg"] + "\\n")
            logging.root.addHandler(logging.handlers.QueueHandler(records))
            logging.info("key %s", "hunter2")

        if __name__ == "__main__":
            logbraid.setup_logging("INFO")
            console = logging.StreamHandler(sys.stdout)
            console.setFormatter(Masking())
            context = multiprocessing.get_context(sys.argv[1])
            records = context.Queue() if sys.argv[2] == "Queue" else context.Manager().Queue()
            listener = logging.handlers.QueueListener(records, console)
            listener.start()
            child = context.Process(target=work, args=[records])
            child.start()
            child.join()
            listener.stop()
    """, method, kind)
    assert done.stdout == "key ***\n"
    assert [line for line in done.stderr.splitlines() if line.startswith("logged")] == ["logged key ***"]
