import logging
import os
import sys
import types
import typing

import pytest

import logbraid
from logbraid._transport import _pipe


def test_capture_refuses_an_unknown_name():
    with pytest.raises(ValueError, match="cannot capture 'logru'"):
        logbraid.setup_logging(dir="logs", capture=["logru"])
    assert not os.path.exists("logs")


def test_directory_given_as_level_names_dir():
    with pytest.raises(ValueError, match="Unknown level: 'LOGS'.*dir='logs'"):
        logbraid.setup_logging("logs")


def test_configure_worker_keeps_handlers(capfd):
    logging.basicConfig(stream=sys.stdout, format="own %(message)s")
    logbraid.configure_worker(None, "INFO", keep_existing_handlers=True)
    logging.info("kept")
    assert capfd.readouterr().out == "own kept\n"


@pytest.mark.parametrize("set_up", [logbraid.setup_logging, logbraid.configure_worker])
@pytest.mark.parametrize("more, root", [([], 20), ([("", 30)], 30), ([["root", "ERROR"]], 40)])
def test_level_pairs(set_up, more, root):
    set_up(level=[("etl", "debug"), ("etl.sql", logging.ERROR), *more])
    assert [logging.getLogger(name).getEffectiveLevel() for name in ("etl.load", "etl.sql", "other")] == [10, 40, root]


@pytest.mark.parametrize("bad, message", [("db", "pairs such as"), ((10, "db"), "pairs such as"), (("", "lo"), "'LO'")])
def test_bad_level_pair_changes_nothing(bad, message):
    with pytest.raises((TypeError, ValueError), match=message):
        logbraid.setup_logging([("etl", 10), bad])
    assert logging.getLogger("etl").level == 0


def test_handler_needs_only_handle_and_level(logged):
    handled = []
    logging.root.addHandler(types.SimpleNamespace(handle=handled.append, level=0))
    logbraid.setup_logging(keep_handlers=True)
    logging.info("once")
    assert (len(handled), len(logged)) == (1, 1)


@pytest.mark.parametrize("processors", [None, [print]])
def test_capture_leaves_structlog_its_processors(processors):
    bound = pytest.importorskip("structlog").BoundLoggerBase(None, processors, {})
    alone = repr(bound.bind(a=1))
    logbraid.setup_logging(capture=["structlog"])
    assert repr(bound.bind(a=1)) == alone


def test_handler_takes_a_level():
    assert [each.level for each in (logbraid.Handler(), logbraid.Handler(20), logbraid.Handler("ERROR"))] == [0, 20, 40]


@pytest.mark.parametrize("name, want", [("trace", 5), ("info", 20)])
def test_registered_level_name(name, want):
    logging.addLevelName(5, name)
    logbraid.setup_logging(name)
    assert logging.root.level == want


def test_dir_may_be_bytes(monkeypatch):
    monkeypatch.setattr(_pipe, "connect", lambda: False)
    logbraid.setup_logging(dir=b"logs")
    assert _pipe.job.dir == os.path.abspath("logs")


@pytest.mark.skipif(sys.version_info < (3, 10), reason="needs Python 3.10")
@pytest.mark.parametrize("name", ["setup_logging", "configure_worker", "read", "read_batches"])
def test_annotations_can_be_evaluated(name):
    assert "return" in typing.get_type_hints(getattr(logbraid, name))
