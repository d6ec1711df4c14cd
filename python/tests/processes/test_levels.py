"""The levels that a program passes, and the module's own logging functions."""
from __future__ import annotations

import logging
import pickle
from typing import Any

import pytest

import logbraid
from logbraid._dispatch import _unlogged
from logbraid._transport import _pipe


@pytest.mark.parametrize("name, is_logged", [
    ("shop", True), ("shop.cart", True), ("shopping", False), ("shop.items", False), ("shop.items.row", False),
    ("shop.unset", True), ("scrapy", False),
])
def test_named_level_holds_under_a_notset_root(logged: list[Any], name: str, is_logged: bool) -> None:
    logbraid.setup_logging([("shop", "DEBUG"), ("shop.items", "INFO"), ("shop.unset", 0), ("scrapy", "WARNING")])
    logbraid.setup_logging()
    logging.root.setLevel(logging.NOTSET)
    logging.root.addHandler(logging.NullHandler())
    logging.getLogger(name).setLevel(logging.DEBUG)  # as Scrapy does
    logging.getLogger(name).debug("row")
    assert ("row" in [each["msg"] for each in logged]) == is_logged


def test_spawned_child_inherits_the_named_levels(script: Any) -> None:
    done = script("""
        import logging, multiprocessing, logbraid
        from logbraid._transport import _pipe

        def work():
            _pipe.wants_relay = lambda: True
            _pipe.send = lambda line, *_: print(line.decode()) or True
            logging.getLogger("shop").debug("named")
            logging.getLogger("other").debug("unasked")

        if __name__ == "__main__":
            logbraid.setup_logging([("shop", "DEBUG")])
            logging.root.setLevel(logging.NOTSET)
            logging.root.addHandler(logging.NullHandler())
            child = multiprocessing.get_context("spawn").Process(target=work)
            child.start()
            child.join()
    """)
    assert "named" in done.stdout and "unasked" not in done.stdout


@pytest.mark.parametrize("name", ["debug", "info", "warning", "error", "critical", "exception", "log"])
def test_root_function_configures_nothing(name: str) -> None:
    logging.root.handlers.clear()  # pytest's
    function = pickle.loads(pickle.dumps(getattr(logbraid, name)))
    function(*([logging.ERROR] if name == "log" else []), "row")
    assert (logging.root.handlers, logging.root.level) == ([], logging.WARNING)


def test_root_function_reports_its_caller(records: list[Any]) -> None:
    logbraid.warning("row %d", 7)
    assert [(each.name, each.getMessage(), each.funcName) for each in records] == [
        ("root", "row 7", "test_root_function_reports_its_caller")]


@pytest.mark.parametrize("arguments, printed", [
    ("", "INFO:root:row\nWARNING:root:late\n"),
    ("handlers=[logging.StreamHandler()]", "row\nlate\n"),
])
def test_root_function_prints_once_without_a_root_handler(script: Any, arguments: str, printed: str) -> None:
    done = script(f"""
        import logging, logbraid
        logbraid.setup_logging(root_handler=False, {arguments})
        logbraid.info("row")
        logbraid.warning("late")
        assert not logging.root.handlers
    """)
    assert done.stderr == printed


@pytest.mark.parametrize("own, of_setup, of_worker, want", [
    ("WARNING", None, None, "INFO"),
    ("DEBUG", None, None, "DEBUG"),
    ("ERROR", [("urllib3", "ERROR")], [("boto", "ERROR")], "INFO"),
    ("WARNING", "ERROR", None, "ERROR"),
    ("WARNING", None, "ERROR", "ERROR"),
])
def test_configure_worker_defaults_to_info(own: str, of_setup: Any, of_worker: Any, want: str) -> None:
    logging.root.handlers = [logging.NullHandler()]
    logging.root.setLevel(own)
    logbraid.setup_logging(of_setup)
    logbraid.configure_worker(level=of_worker)
    assert logging.getLevelName(logging.root.level) == want


@pytest.mark.parametrize("other, notices", [
    ("type('Absl', (logging.Handler,), {'emit': print})()", 0),
    ("logging.NullHandler()", 1),
])
def test_handler_that_may_print_without_a_stream_gets_no_notice(script: Any, other: str, notices: int) -> None:
    done = script(f"""
        import logging, logbraid
        logging.basicConfig(level="INFO", handlers=[logging.FileHandler("own.log"), {other}])
        logbraid.setup_logging()
    """)
    assert done.stderr.count("keeps calls off stderr") == notices


@pytest.mark.parametrize("level", [None, "INFO"])
def test_notice_advises_no_level_that_was_passed(logged: list[Any], monkeypatch: Any, level: str | None) -> None:
    monkeypatch.setattr(_pipe, "connect", lambda: True)
    logbraid.setup_logging(level)
    logging.root.setLevel(logging.ERROR)
    _unlogged._refused(logging.getLogger("shop"))
    hint = logged[-1]["fields"]["hint"]
    assert ('level="INFO"' in hint, "pages" in hint) == (level is None, True)
