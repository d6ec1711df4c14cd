"""The logging.Handlers of handlers=."""
import decimal
import http
import logging
import multiprocessing
import os
import signal
import socket

import pytest

import logbraid
from logbraid import _listener


def handled(work, *others):
    """Run work in a child, and return the records that the last of the handlers got."""
    seen = []
    handler = logging.Handler()
    handler.emit = seen.append
    with logbraid.setup_logging(handlers=[*others, handler]):
        child = multiprocessing.get_context("fork").Process(target=work)
        child.start()
        child.join()
    return seen


def test_attributes_keep_their_order_and_types():
    plain = {"int": 1, "big": 10**30, "float": 1.0, "bool": True, "none": None, "text": "é\udcfc\n", "map": {"a": [1]}}
    other = {"nan": float("nan"), "price": decimal.Decimal(2), "enum": http.HTTPStatus.OK, "set": {1}, (1, 2): 3}
    sent = logging.makeLogRecord({"msg": "row %d", "args": (7,), "levelno": 20, **plain})
    want = {**vars(sent), "msg": "row 7", "args": None}
    want.update({"nan": "NaN", "price": "2", "enum": 200, "set": [1], "(1, 2)": 3})
    vars(sent).update(other)
    [got] = handled(lambda: logging.root.handle(sent))
    assert (type(got), repr(vars(got))) == (logging.LogRecord, repr(want))


def test_record_factory_makes_the_records_of_children():
    own = type("Own", (logging.LogRecord,), {})
    logging.setLogRecordFactory(own)
    assert [type(each) for each in handled(lambda: logging.info("row"))] == [own]


@pytest.mark.parametrize("sizes", [range(1000), [5 << 20, 1]], ids=["many", "large"])
def test_killed_child_loses_no_record(sizes):
    def work():
        socket.setdefaulttimeout(0)
        for size in sizes:
            logging.info("x" * size)
        os.kill(os.getpid(), signal.SIGKILL)

    assert [len(each.msg) for each in handled(work)] == list(sizes)


def test_reused_descriptor_stays_the_programs():
    def work():
        logging.info("before")
        fd = os.dup2(os.open("own", os.O_CREAT | os.O_WRONLY), _listener._client.connection.fd)
        logging.info("after")
        logging.info("size %d", os.lseek(fd, 0, os.SEEK_END))

    assert [each.msg for each in handled(work)] == ["before", "after", "size 0"]
