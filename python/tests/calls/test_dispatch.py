"""The three paths of callHandlers: logbraid's handler alone, beside standard handlers, and beside any others."""
import contextlib
import io
import logging
import logging.handlers
import random
from unittest import mock

import pytest

import logbraid
from formatters import SECRET, after, hide
from logbraid._dispatch import _calls, _handler


class Custom(logging.StreamHandler):
    pass


def set_up_beside(kind):
    """Set up logging, and return a handler of this class that follows logbraid's on the root logger."""
    logbraid.setup_logging()
    if kind is None:
        return None
    handler = kind(io.StringIO())
    logging.root.addHandler(handler)
    return handler


@pytest.mark.parametrize("kind, path", [(None, []), (logging.StreamHandler, ["_call_standard"]), (Custom, ["_begin"])])
def test_call_is_one_record_by_the_cheapest_path(logged, monkeypatch, kind, path):
    set_up_beside(kind)
    spies = {name: mock.Mock(wraps=getattr(_calls, name)) for name in ("_call_standard", "_begin")}
    for name, spy in spies.items():
        monkeypatch.setattr(_calls, name, spy)
    logging.getLogger("orders.db").info("row %d", 7)
    assert [each["msg"] for each in logged] == ["row 7"]
    assert [name for name, spy in spies.items() if spy.called] == path


@pytest.mark.parametrize("kind", [None, logging.StreamHandler, Custom])
def test_level_of_our_handler_limits_the_log(logged, kind):
    set_up_beside(kind)
    _handler.handler.setLevel(logging.ERROR)
    logging.info("low")
    logging.error("high")
    assert [each["msg"] for each in logged] == ["high"]


@pytest.mark.parametrize("kind", [logging.StreamHandler, Custom])
def test_level_and_filter_of_another_handler_limit_only_that(logged, kind):
    other = set_up_beside(kind)
    other.setLevel(logging.ERROR)
    other.addFilter(lambda record: record.msg != "dropped")
    logging.info("low")
    logging.error("dropped")
    logging.error("high")
    assert other.stream.getvalue() == "high\n"
    assert [each["msg"] for each in logged] == ["low", "dropped", "high"]


@pytest.mark.parametrize("kind", [logging.StreamHandler, Custom])
def test_record_is_logged_if_another_handler_raises(logged, kind):
    set_up_beside(kind).emit = mock.Mock(side_effect=ConnectionError)
    with pytest.raises(ConnectionError):
        logging.info("row")
    assert [each["msg"] for each in logged] == ["row"]


@pytest.mark.parametrize("kind", [logging.StreamHandler, Custom])
@pytest.mark.parametrize("place", ["before", "after", "logger", "apart"])
def test_handler_that_exits_changes_nothing_in_the_log(logged, kind, place):
    masking = set_up_beside(kind)
    masking.addFilter(lambda record: vars(record).update(card="***") or True)
    exiting = kind()
    exiting.emit = mock.Mock(side_effect=SystemExit)
    log = logging.getLogger("shop")
    ours = _handler.handler
    if place == "apart":
        ours = logbraid.Handler()
        log.handlers = [exiting, ours, masking]
        log.propagate = False
    elif place == "logger":
        log.addHandler(exiting)
    else:
        logging.root.handlers.insert(place == "after", exiting)
    filtered = []
    ours.setLevel(logging.ERROR)
    ours.addFilter(lambda record: filtered.append(record.msg) or record.msg != "unwanted")

    for call, message in (log.info, "low"), (log.error, "unwanted"), (log.critical, "fatal"):
        with pytest.raises(SystemExit):
            call(message, extra={"card": "4111"})
    assert [(each["msg"], each["fields"]) for each in logged] == [("fatal", {"card": "***"})]
    assert (filtered.count("unwanted"), filtered.count("fatal"), masking.stream.getvalue()) == (1, 1, "")


@pytest.mark.parametrize("kind", [logging.StreamHandler, Custom])
def test_filter_that_exits_runs_once(logged, kind):
    exiting = mock.Mock(spec=[], side_effect=SystemExit, logbraid_masks=False)
    set_up_beside(kind).addFilter(exiting)
    logging.root.handlers.reverse()
    with pytest.raises(SystemExit):
        logging.critical("fatal")
    assert (exiting.call_count, [each["msg"] for each in logged]) == (1, ["fatal"])


def test_record_is_logged_after_our_handler_is_removed(logged):
    set_up_beside(logging.StreamHandler)
    logging.root.removeHandler(_handler.handler)
    logging.info("row")
    assert [each["msg"] for each in logged] == ["row"]


@pytest.mark.parametrize("console, want", [(True, ["row"]), (False, [])])
def test_logger_that_does_not_propagate_is_logged_only_with_a_console(logged, console, want):
    logbraid.setup_logging()
    log = logging.getLogger("audit")
    log.propagate = False
    log.addHandler(logging.StreamHandler() if console else logging.FileHandler("audit.log"))
    log.info("row")
    assert [each["msg"] for each in logged] == want


@pytest.mark.parametrize("listener", [False, True], ids=["root", "handlers="])
@pytest.mark.parametrize("kind", [
    logging.FileHandler, logging.handlers.RotatingFileHandler, logging.handlers.WatchedFileHandler])
def test_file_handlers_take_the_short_path(logged, monkeypatch, tmp_path, kind, listener):
    file = kind("own.log")
    file.setLevel(logging.ERROR)
    monkeypatch.setattr(_calls, "_begin", mock.Mock(side_effect=AssertionError("took the general path")))
    with logbraid.setup_logging(handlers=[file] if listener else []):
        if not listener:
            logging.root.addHandler(file)
        logging.info("low")
        logging.error("high")
    assert (tmp_path / "own.log").read_text() == "high\n"
    assert [each["msg"] for each in logged] == ["low", "high"]


@pytest.mark.parametrize("listener", [False, True], ids=["root", "handlers="])
@pytest.mark.parametrize("on_class", [False, True])
def test_assigned_filter_method_is_called(logged, on_class, listener):
    other = logging.StreamHandler(io.StringIO())
    (type(other) if on_class else other).filter = lambda *args: args[-1].msg != "unwanted"
    with logbraid.setup_logging(handlers=[other] if listener else []):
        if not listener:
            logging.root.addHandler(other)
        logging.info("unwanted")
        logging.info("row")
    assert other.stream.getvalue() == "row\n"
    assert [each["msg"] for each in logged] == ["unwanted", "row"]


@pytest.mark.parametrize("kind", [None, logging.StreamHandler, Custom])
def test_assigned_filter_method_of_our_handler_limits_the_log(logged, kind):
    set_up_beside(kind)
    _handler.handler.filter = lambda record: record.msg != "unwanted"
    logging.info("unwanted")
    logging.info("row")
    assert [each["msg"] for each in logged] == ["row"]


def log_through_random_loggers(seed):
    """Log one record below three loggers with random handlers. Return what each handler has written."""
    generator = random.Random(seed)
    streams = []

    def make():
        streams.append(io.StringIO())
        handler = logging.StreamHandler(streams[-1])
        handler.setLevel(generator.choice([logging.INFO, logging.ERROR]))
        kind = generator.randrange(12)
        if kind == 0:
            handler.setFormatter(after(hide, layout="%(message)s"))
        elif kind == 1:
            handler.addFilter(lambda record: setattr(record, "msg", hide(record.msg)) or True)
        elif kind == 2:
            handler.addFilter(lambda record: logging.root.addHandler(make()))
        elif kind == 3:
            handler.emit = mock.Mock(side_effect=ConnectionError)
        return handler

    for name in "", "shop", "shop.db":
        log = logging.getLogger(name)
        log.handlers = [make() for _ in range(generator.randrange(3))]
        log.propagate = generator.random() < 0.9
        if generator.random() < (0.1 if name else 0.9):
            log.handlers.insert(generator.randrange(3), _handler.handler)
    with contextlib.suppress(ConnectionError):
        log.info("password=" + SECRET)
    return [each.getvalue() for each in streams]


def test_short_path_does_what_the_general_path_does(logged, monkeypatch):
    def outcomes():
        for seed in range(500):
            logged.clear()
            yield log_through_random_loggers(seed), [each["msg"] for each in logged]

    logbraid.setup_logging()
    spy = mock.Mock(wraps=_calls._call_standard)
    monkeypatch.setattr(_calls, "_call_standard", spy)
    got = list(outcomes())
    assert sum(bool(arguments[2]) for arguments, _ in spy.call_args_list) > 100, "named loggers avoid the short path"
    monkeypatch.setattr(_calls, "_all_standard", lambda *_: False)
    assert got == list(outcomes())


def test_named_loggers_handler_that_is_removed_during_a_call_gets_no_record(logged):
    logbraid.setup_logging()
    log, job_output = logging.getLogger("shop"), io.StringIO()
    of_job = logging.StreamHandler(job_output)
    log.addHandler(logging.StreamHandler(mock.Mock(write=lambda _: log.removeHandler(of_job))))  # as a thread may
    log.addHandler(of_job)
    log.info("row")
    assert job_output.getvalue() == ""
    assert [each["msg"] for each in logged] == ["row"]


def test_mask_that_a_named_logger_gets_during_a_call_applies_to_the_log(logged):
    logbraid.setup_logging()
    log = logging.getLogger("shop")
    masking = logging.StreamHandler(io.StringIO())
    masking.addFilter(lambda record: setattr(record, "msg", hide(record.msg)) or True)
    log.addHandler(logging.StreamHandler(mock.Mock(write=lambda _: log.addHandler(masking))))
    log.info("password=" + SECRET)
    assert [each["msg"] for each in logged] == [hide("password=" + SECRET)]
