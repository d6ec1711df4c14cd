"""What a filter of the program masks stays out of the log."""
import io
import logging
import multiprocessing

import pytest

import logbraid
from logbraid._tasks import _state


def mask(record):
    """Its mark shows how often it has run."""
    record.msg = record.msg.replace("secret", "***") + "!"
    return True


def handler_with(*filters):
    handler = logging.StreamHandler(io.StringIO())
    handler.filters += filters
    return handler


@pytest.mark.parametrize("logger", ["", "orders"])
@pytest.mark.parametrize("level, earlier", [(0, []), (logging.ERROR, []), (0, [lambda record: False])],
                         ids=["reached", "behind a level", "behind a filter"])
def test_filter_of_a_handler_masks_once(logged, logger, level, earlier):
    logbraid.setup_logging()
    handler = handler_with(*earlier, mask)
    handler.setLevel(level)
    logging.getLogger(logger).addHandler(handler)
    logging.getLogger("orders").info("secret")
    assert [each["msg"] for each in logged] == ["***!"]


def test_filter_of_another_logger_does_not_run(logged):
    logbraid.setup_logging()
    logging.getLogger("other").addHandler(handler_with(mask))
    logging.getLogger("orders").info("secret")
    assert [each["msg"] for each in logged] == ["secret"]


def test_filter_of_a_removed_handler_masks_only_the_log(logged):
    logging.root.addHandler(handler_with(mask))
    logbraid.setup_logging(handlers=[logging.NullHandler()])
    later = handler_with()
    logging.root.addHandler(later)
    logging.info("secret")
    assert [each["msg"] for each in logged] == ["***!"]
    assert later.stream.getvalue() == "secret\n"


def test_filter_in_handlers_masks_in_a_forked_child(logged):
    fork = multiprocessing.get_context("fork")
    results = fork.SimpleQueue()

    def work():
        try:
            logging.info("secret")
        finally:
            results.put(logged)

    with logbraid.setup_logging(handlers=[handler_with(mask)]):
        child = fork.Process(target=work)
        child.start()
        child.join()
    assert [each["msg"] for each in results.get()] == ["***!"]


def test_fields_of_a_task_are_masked():
    logging.getLogger("orders").addFilter(lambda record: setattr(record, "token", "***"))
    assert _state.masked({"token": "secret", "trial": 7}) == {"token": "***", "trial": 7}
