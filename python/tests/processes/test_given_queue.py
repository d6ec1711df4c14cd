"""The queue of queue=, which the program's workers feed with a QueueHandler."""
import logging
import logging.handlers
import multiprocessing
import queue
from pathlib import Path

import pytest

import logbraid

COUNT = 500  # more than a pipe holds
ITEMS = [str(number) for number in range(COUNT)]
PROGRAM = """
    import logging.handlers, multiprocessing, sys, logbraid
    def work(records):
        logging.root.setLevel("INFO")
        logging.root.handlers[:] = [{kept}logging.handlers.QueueHandler(records)]
        for number in range({count}):
            logging.info("%d", number)
    if __name__ == "__main__":
        context = multiprocessing.get_context(sys.argv[1])
        records = context.{queue}
        early = context.Process(target=work, args=[records], daemon=True)
        if {early}:
            early.start()
        setup = logbraid.setup_logging(handlers={handlers}, queue=records)
        worker = early if {early} else context.Process(target=work, args=[records], daemon=True)
        if not {early}:
            worker.start()
        worker.join(60)
        assert worker.exitcode == 0
        {end}
"""


def run(script, method, **parts):
    parts = {"kept": "", "queue": "Queue()", "early": False, "handlers": "[logging.FileHandler('own.log')]",
             "end": "setup.stop()", "count": COUNT, **parts}
    return script(PROGRAM.format(**parts), method)


@pytest.mark.parametrize("method", ["fork", "spawn"])
@pytest.mark.parametrize("parts", [
    {}, {"queue": "JoinableQueue()", "end": "records.join()"}, {"early": True}, {"early": True, "end": ""},
    {"early": True, "end": "", "queue": "Manager().Queue()"},
], ids=str)
def test_worker_ends_and_each_record_is_handled_once(script, method, parts):
    run(script, method, **parts)
    assert Path("own.log").read_text().split() == ITEMS


@pytest.mark.parametrize("method", ["fork", "spawn"])
@pytest.mark.parametrize("kept", ["", "*logging.root.handlers, "])
def test_console_shows_each_record_once(script, method, kept):
    done = run(script, method, handlers=None, kept=kept)
    assert [line.split()[-1] for line in done.stderr.splitlines()] == ITEMS


@pytest.mark.parametrize("is_late", [False, True])
def test_queue_is_left_to_a_listener(logged, is_late):
    records = queue.Queue()
    if is_late:
        logbraid.setup_logging(queue=records)
    listener = logging.handlers.QueueListener(records, logging.FileHandler("own.log"))
    if not is_late:
        logbraid.setup_logging(queue=records)
    listener.start()
    logging.root.addHandler(logging.handlers.QueueHandler(records))
    for item in ITEMS:
        logging.info(item)
    listener.stop()
    assert Path("own.log").read_text().split() == [each["msg"] for each in logged] == ITEMS


def record(message):
    return logging.makeLogRecord({"name": "orders", "levelno": logging.INFO, "msg": message})


def test_record_of_another_process_is_masked_and_logged(logged):
    records, handler = queue.Queue(), logging.FileHandler("own.log")
    handler.addFilter(lambda each: setattr(each, "msg", each.msg.replace("secret", "***")) or True)
    logbraid.setup_logging(queue=records)
    with logbraid.setup_logging(handlers=[handler], queue=records):
        records.put(None)
        records.put(record("key secret"))
    assert ([each["msg"] for each in logged], Path("own.log").read_text()) == (["key ***"], "key ***\n")


class Unreadable:
    def __reduce__(self):
        return int, ("no number",)


def test_reading_survives_a_bad_item_and_a_failing_handler(logged, capfd):
    records, failing = multiprocessing.JoinableQueue(), logging.Handler()
    logbraid.setup_logging(handlers=[failing], queue=records)
    for item in Unreadable(), record("first"), record("second"):
        records.put(item)
    records.task_done()  # for the item that nobody gets
    records.join()
    assert [each["msg"] for each in logged] == ["first", "second"]
    notices = capfd.readouterr().err
    assert "cannot read a record from queue=: ValueError" in notices and "NotImplementedError" in notices


def test_closed_queue_ends_the_reading_silently(capfd):
    records = multiprocessing.Queue()
    with logbraid.setup_logging(queue=records):
        records.put(None)
        records.close()
    assert capfd.readouterr().err == ""


def test_only_a_queue_is_accepted(capfd):
    logbraid.setup_logging(queue=logbraid.Setup.queue).stop()
    assert capfd.readouterr().err == ""
    with pytest.raises(TypeError, match="queue takes a queue"):
        logbraid.setup_logging("INFO", None, "logs")
