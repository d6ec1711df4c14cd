"""What setup_logging without dir does to the handlers that the root logger has."""
import logging
import logging.handlers
import multiprocessing
import queue
import sys
from pathlib import Path

import pytest

import logbraid

METHODS = ["fork", "spawn"]
PROGRAM = """
    import logging.handlers, multiprocessing, sys, logbraid
    logging.basicConfig(level="INFO", format="%(message)s", handlers=[logging.FileHandler("own.log"), {console}])
    if __name__ == "__main__":
        context = multiprocessing.get_context(sys.argv[1])
        with logbraid.setup_logging({arguments}), context.Pool(1, {initializer}) as pool:
            pool.apply(logging.info, ["child"])
            pool.close()
            pool.join()
        logging.info("main")
"""


def run(script, method, arguments="", initializer="None", console="logging.StreamHandler()"):
    """Return the lines of own.log, and the last word of each line on the console."""
    done = script(PROGRAM.format(arguments=arguments, initializer=initializer, console=console), method)
    return Path("own.log").read_text().split(), [line.split()[-1] for line in done.stderr.splitlines()]


@pytest.mark.parametrize("method", METHODS)
@pytest.mark.parametrize("console", [
    "logging.StreamHandler()", "logging.handlers.MemoryHandler(1, target=logging.StreamHandler())"])
def test_file_stays_and_console_is_replaced(script, method, console):
    assert run(script, method, console=console) == (["child", "main"], ["child", "main"])


@pytest.mark.parametrize("method", METHODS)
def test_handler_objects_replace_the_file(script, method):
    assert run(script, method, arguments="handlers=[logging.FileHandler('own.log')]")[0] == ["child"]


@pytest.mark.parametrize("method", METHODS)
@pytest.mark.parametrize("keep, lines", [(False, ["main"]), (True, ["child", "main"])])
def test_configure_worker_removes_the_file_in_its_process(script, method, keep, lines):
    initializer = f"logbraid.configure_worker, (None, None, {keep})"
    assert run(script, method, initializer=initializer) == (lines, ["child", "main"])


def test_configure_worker_without_a_setup_removes_all(records, capfd):
    logbraid.configure_worker()
    logging.info("row")
    assert (records, capfd.readouterr().err.count("row")) == ([], 1)


def test_configure_worker_leaves_a_later_handler():
    logbraid.setup_logging()
    logging.root.addHandler(logging.FileHandler("own.log"))
    logbraid.configure_worker()
    logging.info("row")
    assert Path("own.log").read_text() == "row\n"


def test_later_call_without_handler_objects_removes_nothing():
    with logbraid.setup_logging(handlers=[logging.NullHandler()]):
        logging.root.addHandler(logging.FileHandler("own.log"))
        logbraid.setup_logging()
        logging.info("row")
    assert Path("own.log").read_text() == "row\n"


@pytest.mark.parametrize("make_queue", [queue.Queue, multiprocessing.Queue])
def test_console_behind_a_queue_shows_each_record_once(capfd, make_queue):
    listener = logging.handlers.QueueListener(make_queue(), logging.StreamHandler(sys.__stderr__))
    logging.root.addHandler(logging.handlers.QueueHandler(listener.queue))
    listener.start()
    logbraid.setup_logging()
    child = multiprocessing.get_context("fork").Process(target=logging.info, args=["child"])
    child.start()
    child.join()
    logging.info("main")
    listener.stop()
    logging.info("late")
    assert [line.split()[-1] for line in capfd.readouterr().err.splitlines()] == ["child", "main", "late"]


@pytest.mark.parametrize("kind, own_level, before, after", [
    ("pager", "NOTSET", "WARNING", "WARNING"),
    ("pager", "INFO", "ERROR", "ERROR"),
    ("pager", "ERROR", "WARNING", "INFO"),
    ("pager", "ERROR", "DEBUG", "INFO"),
    ("file", "NOTSET", "DEBUG", "DEBUG"),
    ("file", "NOTSET", "WARNING", "INFO"),
    ("null", "NOTSET", "WARNING", "INFO"),
    ("null", "NOTSET", "DEBUG", "INFO"),
    ("console", "NOTSET", "DEBUG", "INFO"),
])
def test_default_level_neither_floods_a_pager_nor_starves_a_file(kind, own_level, before, after):
    handler = {"pager": logging.Handler(), "file": logging.FileHandler("own.log"), "null": logging.NullHandler(),
               "console": logging.StreamHandler()}[kind]
    handler.setLevel(own_level)
    logging.basicConfig(level=before, handlers=[handler])
    logbraid.setup_logging()
    assert logging.getLevelName(logging.root.level) == after
