"""The filters of handlers= get the finished text, and still work as on any handler."""
import io
import itertools
import logging
import multiprocessing

import pytest

import logbraid
from logbraid._dispatch import _handler
from logbraid._masking import _masks, _spawned_child

SECRET = "s3cret"


def mask(record):
    record.msg = record.msg.replace(SECRET, "***")
    return True


def mask_args(record):
    record.args = tuple("***" if each == SECRET else each for each in record.args)
    return True


def prefix(record):
    record.msg = "> " + record.msg
    return True


def format_itself(record):
    record.msg = record.msg % ("***",) if record.args else record.msg
    record.args = None
    return prefix(record)


def needs_user(record):
    return record.user and mask(record)


def handler_with(*filters, level=0):
    handler = logging.StreamHandler(io.StringIO())
    handler.filters += filters
    handler.setLevel(level)
    return handler


def raised(text):
    try:
        raise ValueError(text)
    except ValueError as error:
        return error


def in_child(work, logged):
    """Return the messages that a child sends to the log."""
    fork = multiprocessing.get_context("fork")
    results = fork.SimpleQueue()
    child = fork.Process(target=lambda: (work(), results.put(logged)))
    child.start()
    child.join()
    assert child.exitcode == 0
    return [each["msg"] for each in results.get()]


@pytest.mark.parametrize("patched", [False, True])
@pytest.mark.parametrize("filters", [
    [mask, prefix], [prefix, mask], [mask_args, prefix], [prefix, mask_args], [format_itself],
    [lambda record: prefix(record) and mask(record)], [lambda record: prefix(record) and mask_args(record)]])
def test_one_prefix_and_the_original_exception(logged, filters, patched):
    if patched:
        plain = logging.Handler.handle
        logging.Handler.handle = lambda self, record: plain(self, record)
    seen = []
    handler = handler_with(*filters)
    handler.emit = seen.append
    error = raised("refused")
    with logbraid.setup_logging(handlers=[handler]):
        logging.error("key %s", SECRET, exc_info=error)
    assert [(each.getMessage(), each.exc_info[1]) for each in seen] == [("> key ***", error)]
    assert [(each["msg"], each["error"]) for each in logged] == [("> key ***", "ValueError: refused")]


def test_masked_record_keeps_its_structure(logged):
    seen = []
    handler = handler_with(mask)
    handler.emit = seen.append
    error = raised("bad " + SECRET)
    with logbraid.setup_logging(handlers=[handler]):
        logging.error("row %d", 7, exc_info=error)
        logging.info({"key": SECRET, "row": 7})
        logging.info("misfit %d", SECRET)
    kind, shown, trace = seen[0].exc_info
    assert (kind, type(shown), str(shown), trace) == (ValueError, ValueError, "bad ***", error.__traceback__)
    assert (seen[0].msg, seen[0].args, str(error)) == ("row %d", (7,), "bad " + SECRET)
    assert (logged[0]["msg"], logged[0]["error"]) == ("row 7", "ValueError: bad ***")
    assert logged[0]["stack"].startswith("Traceback")
    assert logged[1]["fields"] == {"key": "***", "row": 7}
    assert SECRET not in str(logged)


class NoRepeats:
    last = None

    def filter(self, record):
        repeated = self.last == (record.msg, record.args)
        self.last = record.msg, record.args
        return not repeated


@pytest.mark.parametrize("select, want", [
    (lambda record, count=itertools.count(): next(count) % 2, "ac"),
    (lambda record, seen=[]: seen.append(record.getMessage()) or seen.count(seen[-1]) <= 2, "aabc"),
    (NoRepeats(), "abc"),
    (lambda record: record.msg == "%s", "aabc"),
    (lambda record: "b" not in record.msg, "aac"),
], ids=["sampler", "limit", "repeats", "by format", "by text"])
def test_filters_that_drop(logged, select, want):
    handler = handler_with(select)
    with logbraid.setup_logging(handlers=[handler]):
        for each in "aabc":
            logging.info("%s", each)
    assert handler.stream.getvalue().split() == list(want)
    assert [each["msg"] for each in logged] == list("aabc")


class Unique:
    def __init__(self, earlier):
        self.seen = set(range(earlier))

    def filter(self, record):
        text = record.msg % (record.args or ())
        new = text not in self.seen
        self.seen.add(text)
        return new


class ThreeForEachLevel:
    def __init__(self):
        self.passed = {}

    def filter(self, record):
        passed = self.passed.setdefault(record.levelno, [])
        passed.append(record.msg)
        return len(passed) <= 3


def no_repeats_in_closure():
    last = None

    def select(record):
        nonlocal last
        repeated = last == (record.msg, record.args)
        last = record.msg, record.args
        return not repeated

    return select


CALLS = []


def no_repeats_in_global(record):
    CALLS.append((record.msg, record.args))
    return CALLS[-1:] != CALLS[-2:-1]


@pytest.mark.parametrize("select, want", [
    (Unique(0), "abc"),
    (Unique(10000), "abc"),
    (ThreeForEachLevel(), "aab"),
    (no_repeats_in_closure(), "abc"),
    (no_repeats_in_global, "abc"),
], ids=["set", "large set", "lists in a dict", "closure", "global"])
def test_second_call_leaves_the_state_of_a_filter(logged, select, want):
    test_filters_that_drop(logged, select, want)


def test_mask_hides_a_secret_that_it_learns_later(logged):
    secrets = []

    def mask_known(record):
        text = record.msg
        for each in secrets:
            text = text.replace(each, "***")
        record.msg = text
        return True

    with logbraid.setup_logging(handlers=[handler_with(mask_known)]):
        logging.info("key %s", "none")
        secrets.append(SECRET)
        logging.info("key %s", SECRET)
    assert [each["msg"] for each in logged] == ["key none", "key ***"]


def test_filter_that_another_handler_shares_masks_in_a_child(logged):
    with logbraid.setup_logging(handlers=[handler_with(mask)]):
        logging.root.addHandler(handler_with(mask))
        assert in_child(lambda: logging.info("key %s", SECRET), logged) == ["key ***"]


WARNING = "records are withheld: the filter needs_user has raised AttributeError"
WITHHELD = "record withheld: the filter needs_user has raised AttributeError"


@pytest.mark.parametrize("logger", [None, "", "shop"], ids=["handlers=", "root", "named"])
def test_record_whose_filter_raises_is_withheld(logged, capfd, logger):
    handler = handler_with(needs_user)
    with logbraid.setup_logging(handlers=[handler] if logger is None else []):
        if logger is not None:
            logging.getLogger(logger).handlers.insert(0, handler)
        for _ in range(2):
            with pytest.raises(AttributeError):
                logging.getLogger("shop").error(SECRET, exc_info=raised(SECRET), extra={"key": SECRET})
    assert [(each["logger"], each["level"], each["msg"]) for each in logged] == [
        ("logbraid", 30, WARNING), ("shop", 40, WITHHELD), ("shop", 40, WITHHELD)]
    assert SECRET not in str(logged)
    assert capfd.readouterr().err.count("logbraid: the filter needs_user has raised") == 1


@pytest.mark.parametrize("level, earlier, want", [
    (0, [], [WARNING, WITHHELD]), (logging.ERROR, [], ["row"]), (0, [logging.Filter("web")], ["row"])])
def test_child_withholds_only_what_would_reach_the_filter(logged, level, earlier, want):
    handler = handler_with(*earlier, needs_user, level=level)

    def as_if_spawned():
        _masks.of_listener.clear()
        _masks.listener_levels.clear()
        _spawned_child.unpack(_spawned_child.pack(_handler.handler, [handler]), _handler.handler)
        logging.info("row")

    with logbraid.setup_logging(handlers=[handler]):
        assert in_child(lambda: logging.info("row"), logged) == want
        assert in_child(as_if_spawned, logged) == want


def test_mask_behind_a_level_takes_any_message(logged):
    logbraid.setup_logging()
    logging.root.addHandler(handler_with(mask, level=logging.ERROR))
    logging.info(ValueError(SECRET))
    assert [each["msg"] for each in logged] == ["***"]


@pytest.mark.parametrize("each, ending", [
    (mask, ": key ***"),
    (lambda record: int(record.msg), ""),
    (lambda record: record.msg != "1" or int(SECRET), ""),
], ids=["masks", "fails on the report", "fails on the record"])
def test_report_of_a_failed_handler_is_masked(logged, capfd, each, ending):
    class Database(logging.Handler):
        def emit(self, record):
            raise ValueError("key " + SECRET)

    handler = Database()
    handler.addFilter(each)
    with logbraid.setup_logging(handlers=[handler]):
        in_child(lambda: logging.info("1"), logged)
    assert capfd.readouterr().err.count(f"logbraid: the Database of handlers= has raised ValueError{ending}\n") == 1
