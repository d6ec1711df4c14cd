"""A file has one writer: a handler of the program, or the log."""
import logging
import logging.handlers
import os

import pytest

import logbraid
from logbraid._transport import _pipe


@pytest.fixture(autouse=True)
def no_relay(hermetic, monkeypatch):
    os.mkdir("logs")
    monkeypatch.setattr(_pipe, "connect", lambda: False)


@pytest.mark.parametrize("path, urls", [
    ("logs/other.log", []),
    ("app.log", []),
    ("logs/app.log", ["json://app.jsonl"]),
    ("logs/app.log", ["JSON://app.jsonl otlp://127.0.0.1:4318"]),
])
def test_other_file_is_accepted(path, urls):
    with logbraid.setup_logging(dir="logs", handlers=[logging.FileHandler(path), *urls]):
        logging.info("row")
    with open(path) as file:
        assert file.read() == "row\n"


def test_handlers_of_the_environment_replace_the_defaults():
    os.environ["LOGBRAID_HANDLERS"] = "json://app.jsonl"
    logging.basicConfig(filename="logs/app.log")
    logbraid.setup_logging(dir="logs")
    assert _pipe.has_dir()


@pytest.mark.parametrize("path, urls", [
    ("logs/app.log", []),
    ("logs/app.jsonl", []),
    ("link/app.log", []),
    ("logs/app.log", ["default://?keep=3", "file://errors.log"]),
    ("logs/app.log", ["otlp://127.0.0.1:4318"]),
])
@pytest.mark.parametrize("logger", [None, "", "orders"])
def test_file_of_the_log_is_refused_before_anything_changes(path, urls, logger):
    os.symlink("logs", "link")
    own = [logging.handlers.RotatingFileHandler(path, delay=True)]
    if logger is not None:
        logging.getLogger(logger).addHandler(own.pop())
    with pytest.raises(ValueError, match=f"both logbraid and a RotatingFileHandler would write .*{path}"):
        logbraid.setup_logging("DEBUG", dir="logs", handlers=[*own, *urls])
    assert (_pipe.job, logging.root.level) == (None, logging.WARNING)


def test_file_behind_a_queue_is_refused():
    listener = logging.handlers.QueueListener(None, logging.FileHandler("logs/app.log"))
    with pytest.raises(ValueError, match=listener.handlers[0].baseFilename):
        logbraid.setup_logging(dir="logs")


def test_later_root_handler_is_refused():
    logbraid.setup_logging(dir="logs")
    with pytest.raises(ValueError, match="app.log"):
        logging.basicConfig(filename="logs/app.log")
    assert [type(each) for each in logging.root.handlers] == [logbraid.Handler]
