"""A logger that logbraid has created gets its class from the program's first getLogger."""
from __future__ import annotations

import logging
import logging.config
from typing import Any

import logbraid
from logbraid._dispatch import _handler
from logbraid._masking import _spawned_child


class Suffix:
    def __init__(self, logger: logging.Logger, text: str) -> None:
        self.logger = logger
        self.text = text

    def filter(self, record: logging.LogRecord) -> bool:
        record.msg += self.text
        return True


class Library(logging.Logger):
    def __init__(self, name: str) -> None:
        super().__init__(name, logging.ERROR)
        self.addFilter(Suffix(self, " class"))


def get_as(kind: type[logging.Logger]) -> logging.Logger:
    logging.setLoggerClass(kind)
    logger = logging.getLogger("lib")
    logging.setLoggerClass(logging.Logger)
    return logger


def test_level_argument_leaves_the_class_open(logged: list[Any]) -> None:
    logbraid.setup_logging([("lib", "INFO")])
    logbraid.setup_logging([("lib", "DEBUG")])
    below = logging.getLogger("lib.io")
    get_as(Library).debug("own")
    below.debug("below")
    assert [each["msg"] for each in logged] == ["own class", "below"]


def test_only_the_first_call_decides() -> None:
    logbraid.setup_logging([("lib", "DEBUG")])
    logging.getLogger("lib")
    logbraid.setup_logging([("lib", "INFO")])
    assert type(get_as(Library)) is logging.Logger


def test_inherited_filters_run_once(records: list[Any]) -> None:
    of_parent = get_as(Library)
    of_parent.addFilter(Suffix(of_parent, " parent"))
    packed = _spawned_child.pack(_handler.handler, [])
    del logging.root.manager.loggerDict["lib"]

    _spawned_child.unpack(packed, _handler.handler)
    logger = get_as(Library)
    logger.error("row")
    assert (type(logger), [each.msg for each in records]) == (Library, ["row class parent"])


def test_configuration_is_kept() -> None:
    logbraid.setup_logging([("lib", "DEBUG")])
    own = logging.NullHandler()
    early: Any = logging.root.manager.loggerDict["lib"]
    early.addHandler(own)
    early.propagate = False
    assert get_as(Library) is early
    assert (early.handlers, early.propagate, early.parent) == ([own], False, logging.root)


def test_provisional_class_leaves_no_handler() -> None:
    class Colored(logging.Logger):
        def __init__(self, name: str) -> None:
            super().__init__(name)
            self.addHandler(logging.StreamHandler())
            self.propagate = False

    logging.setLoggerClass(Colored)
    logbraid.setup_logging([("lib", "DEBUG")])
    logger = get_as(Library)
    assert (logger.handlers, logger.propagate) == ([], True)


def test_class_with_slots_still_gives_a_logger(logged: list[Any]) -> None:
    logbraid.setup_logging([("lib", "DEBUG")])
    get_as(type("Slotted", (logging.Logger,), {"__slots__": ("x",)})).debug("row")
    assert [each["msg"] for each in logged] == ["row"]


def test_dict_config_in_a_child_disables_only_the_loggers_that_it_has_asked_for(script: Any) -> None:
    source = """
        import logging.config, multiprocessing, sys
        import logbraid

        def work():
            logging.getLogger("existing")
            console = {"class": "logging.StreamHandler", "stream": sys.stdout}
            logging.config.dictConfig({"version": 1, "handlers": {"out": console}, "root": {"handlers": ["out"]}})
            for name in "existing", "level", "filter":
                logging.getLogger(name).error(name)

        if __name__ == "__main__":
            if sys.argv[1:]:
                logbraid.setup_logging()
            logging.getLogger("existing").setLevel("INFO")
            logging.getLogger("level").setLevel("INFO")
            logging.getLogger("filter").addFilter(logging.Filter())
            multiprocessing.get_context("spawn").Process(target=work).start()
    """
    assert script(source, "set up").stdout == script(source).stdout == "level\nfilter\n"


def test_dict_config_spares_a_logger_that_only_the_level_argument_has_named(logged: list[Any]) -> None:
    logging.getLogger("before")
    logbraid.setup_logging([("before", "DEBUG"), ("between", "DEBUG"), ("after", "DEBUG")])
    logging.getLogger("between")
    logging.config.dictConfig({"version": 1})
    for name in "before", "between", "after":
        logging.getLogger(name).debug(name)
    assert [each["msg"] for each in logged] == ["after"]
