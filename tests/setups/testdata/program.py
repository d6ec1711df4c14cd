"""program.py twin|module CHOICES: configures logging as the JSON object CHOICES says, and logs at each level.

The twin has Model in place of logbraid. It lists the calls that belong in the log in the file "enabled", and writes the
file "masked" if a filter covers the log. Each handler begins its lines with its name.
"""
from __future__ import annotations

import contextlib
import json
import logging
import multiprocessing
import sys
from typing import Any, Callable, Iterator

IS_TWIN = sys.argv[1] == "twin"
CHOICES = json.loads(sys.argv[2])
HAS_DIR = "dir" in CHOICES["form"]
GIVES_HANDLER = "handlers" in CHOICES["form"]
ON_ROOT = CHOICES["when"] != "if empty, as advised"

if not IS_TWIN:
    import logbraid

root = logging.root
logging.raiseExceptions = False  # a format may name a field that only another handler's filter adds


def note(name: str, text: str) -> None:
    with open(name, "a") as file:
        print(text, file=file)


def mask(record: logging.LogRecord) -> bool:
    record.msg = record.getMessage().replace("hunter2", "***")
    record.args = None
    return True


def drop(record: logging.LogRecord) -> bool:
    return "hunter2" not in record.getMessage()


def add_field(record: logging.LogRecord) -> bool:
    record.request = "r1"
    return True


class Pager(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        with contextlib.suppress(ValueError):
            note("pager.out", self.format(record))


class Tqdm(logging.Handler):
    """A console without a stream."""

    def emit(self, record: logging.LogRecord) -> None:
        with contextlib.suppress(ValueError):
            print(self.format(record), file=sys.stderr, flush=True)


class Model(logging.Handler):
    """The one handler that the rule lets setup_logging add."""

    prints = False
    is_set_up = False
    parent_console: int | None = None  # in a spawned child, the parent's console_level

    def set_up(self, level: int | str | None) -> None:
        if GIVES_HANDLER and not HAS_DIR:
            root.handlers[:] = [each for each in root.handlers if each is self]
        is_alone = all(each is self for each in root.handlers)
        if level is not None:
            root.setLevel(level)
        elif is_alone and not (HAS_DIR and self.is_set_up):
            root.setLevel(logging.INFO)
        self.prints = self.prints or is_alone
        self.is_set_up = True
        if ON_ROOT:
            root.addHandler(self)

    def emit(self, record: logging.LogRecord) -> None:
        logger = logging.getLogger(record.name)
        others = [each for each in root.handlers + logger.handlers if each is not self]
        if GIVES_HANDLER or CHOICES["wrapped"] and record.levelno < self.lowest(logger):
            return
        if self.prints and not HAS_DIR:
            is_asked_for = record.levelno >= logging.getLevelName(CHOICES["level"] or "INFO")
            is_printed = any(is_console(each) and record.levelno >= each.level for each in others)
            if not is_printed and (is_asked_for or record.levelno >= (self.parent_console or logging.NOTSET)):
                print("logbraid|" + record.getMessage(), file=sys.stderr)
        elif not others and record.levelno >= logging.WARNING:
            print("resort|" + record.getMessage(), file=sys.stderr)

    def lowest(self, logger: logging.Logger) -> int:
        """Return the level from which the log takes a logger's calls."""
        is_alone = all(each is self for each in root.handlers) and self.parent_console is None
        return logger.getEffectiveLevel() or (logging.NOTSET if is_alone else logging.INFO)

    def console_level(self) -> int | None:
        """Return the lowest level that this process prints, or None if the program has no root handler."""
        own = [each for each in root.handlers if each is not self]
        levels = [each.level for each in own if is_console(each)] + [logging.NOTSET if self.prints else sys.maxsize]
        return min(levels) if own else None

    @contextlib.contextmanager
    def hidden(self, hides: bool) -> Iterator[None]:
        """Leave the root logger while code looks for a handler there."""
        hides = hides and self in root.handlers
        if hides:
            root.removeHandler(self)
        yield
        if hides:
            root.addHandler(self)


def is_console(handler: logging.Handler) -> bool:
    return type(handler) is logging.StreamHandler


def new_handler(kind: str, name: str, more_format: str = "") -> logging.Handler:
    kinds = {"console": logging.StreamHandler, "pager": Pager, "tqdm": Tqdm}
    handler = logging.FileHandler(name + ".out", delay=True) if kind == "file" else kinds[kind]()
    handler.setFormatter(logging.Formatter(name + "|%(levelname)s %(message)s" + more_format))
    return handler


def own_handlers() -> list[logging.Handler]:
    more_format = " %(request)s" if CHOICES["filter"] == "field" else ""
    own = [new_handler(kind, kind, more_format) for kind in CHOICES["handlers"].split()]
    filters = {"mask first": (0, mask), "mask last": (-1, mask), "field": (0, add_field)}
    if own:
        own[0].setLevel(CHOICES["first"])
    if own and CHOICES["filter"] in filters:
        index, function = filters[CHOICES["filter"]]
        own[index].addFilter(function)
    return own


def configure() -> None:
    own = own_handlers()
    if CHOICES["apart"]:
        apart = logging.getLogger("apart")
        apart.propagate = False
        apart.handlers = own[:] if CHOICES["apart"] == "shared" else [new_handler(CHOICES["apart"], "apart")]
    asks_first = bool(own) and CHOICES["when"] != "addHandler after"
    with model.hidden(asks_first and (HAS_DIR or not GIVES_HANDLER)):
        if asks_first and not CHOICES["when"].startswith("if empty"):
            logging.basicConfig(handlers=own, level=CHOICES["root"] or None)
        elif not (asks_first and root.handlers):
            for each in own:
                root.addHandler(each)
            root.setLevel(CHOICES["root"] or root.level)
    if own and CHOICES["filter"] in ("mask first", "mask last") and own[0] in root.handlers:
        note("masked", "yes")


def set_up() -> None:
    if IS_TWIN:
        return model.set_up(CHOICES["level"] or None)
    arguments = {"dir": HAS_DIR and "logs", "handlers": GIVES_HANDLER and [given], "level": CHOICES["level"]}
    arguments = {name: value for name, value in arguments.items() if value}
    logbraid.setup_logging(**arguments, **({} if ON_ROOT else {"root_handler": False}))


def filter_all_handlers() -> None:
    function = {"mask all": mask, "drop all": drop}.get(CHOICES["filter"])
    for each in root.handlers if function else ():
        each.addFilter(function)
        if ON_ROOT or function is mask:  # only a filter on logbraid's handler drops a record from the log
            note("masked", "yes")


def call(logger: logging.Logger, function: Callable[..., None], level: int, text: str, *args: object) -> None:
    is_apart = logger.name == "apart" and logger.handlers and not any(map(is_console, logger.handlers))
    if IS_TWIN and logger.isEnabledFor(level) and level >= model.lowest(logger) and not is_apart:
        note("enabled", text.split()[0])
    function(text, *args)


def work(process: str) -> None:
    loggers = {}
    if CHOICES["flask"] and process == "main":
        import flask

        with model.hidden(not GIVES_HANDLER and (HAS_DIR or not model.prints)):
            loggers["flask"] = flask.Flask("shop").logger
    if not logging.getLogger("apart").propagate:
        loggers["apart"] = logging.getLogger("apart")
    loggers["app"] = root if CHOICES["calls"] == "root" else logging.getLogger("app")
    for name, logger in loggers.items():
        functions: Any = logging if logger is root else logger
        for level in "debug", "info", "warning", "error":
            call(logger, getattr(functions, level), getattr(logging, level.upper()), f"@{process}.{name}.{level}")
    call(logger, functions.error, logging.ERROR, f"@{process}.secret key=%s", "hunter2")


def work_in_child(level: int, console_level: int | None) -> None:
    if IS_TWIN and CHOICES["child"] == "spawn":  # which inherits the set-up and the levels
        if not model.is_set_up:
            model.set_up(level)
        root.setLevel(level)
        model.parent_console = console_level
    work("child")


def start(configures: bool, sets_up: bool) -> None:
    if configures and CHOICES["when"] == "before":
        configure()
    if sets_up:
        set_up()
        if CHOICES["when"] != "before":
            configure()
        if CHOICES["again"]:
            set_up()
        filter_all_handlers()


model = Model()
given = new_handler("console", "given")
start(configures=CHOICES["place"] != "main", sets_up=CHOICES["place"] == "top")
if __name__ == "__main__":
    start(configures=CHOICES["place"] == "main", sets_up=CHOICES["place"] != "top")
    work("main")
    if CHOICES["child"]:
        inherited = [root.level, model.console_level() if IS_TWIN else None]
        child = multiprocessing.get_context(CHOICES["child"]).Process(target=work_in_child, args=inherited)
        child.start()
        child.join()
        sys.exit(child.exitcode)
