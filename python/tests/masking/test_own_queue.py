"""A QueueListener that the program keeps."""
from __future__ import annotations

import copy
import gc
import logging
import logging.handlers
import multiprocessing
import queue
import re
import weakref
from typing import Any

import pytest

import logbraid

REFUSAL = r"filter mask behind a QueueListener.*handlers=.*mask\.logbraid_masks = False"


def mask(record: logging.LogRecord) -> bool:
    record.msg = record.msg.replace("hunter2", "***")  # behind a queue, that has the arguments
    return True


class Between(logging.Filter):
    low, high = logging.INFO, logging.WARNING

    def filter(self, record: logging.LogRecord) -> bool:
        return self.low <= record.levelno <= self.high and record.name not in ["urllib3", self.name]


def make_listener(*filters: Any, logger: logging.Logger = logging.root) -> logging.handlers.QueueListener:
    handler = logging.FileHandler("own.log")
    handler.filters = list(filters)
    listener = logging.handlers.QueueListener(queue.Queue(), handler)
    logger.addHandler(logging.handlers.QueueHandler(listener.queue))
    return listener


@pytest.mark.parametrize("runs", [True, False])
def test_setup_refuses_a_mask_and_changes_nothing(runs: bool) -> None:
    listener = make_listener(mask)
    if runs:
        listener.start()
    before = logging.root.handlers[:], logging.root.level
    with pytest.raises(RuntimeError, match=REFUSAL):
        logbraid.setup_logging("DEBUG")
    assert (logging.root.handlers, logging.root.level) == before


def test_later_listener_refuses_to_start() -> None:
    logbraid.setup_logging()
    with pytest.raises(RuntimeError, match=REFUSAL):
        make_listener(mask).start()


def start_unfed(records: Any) -> logging.handlers.QueueListener:
    handler = logging.FileHandler("own.log")
    handler.addFilter(mask)
    listener = logging.handlers.QueueListener(records, handler)
    listener.start()
    return listener


def test_root_logger_refuses_the_queue_of_a_running_listener() -> None:
    logbraid.setup_logging()
    listener = start_unfed(queue.Queue())
    with pytest.raises(RuntimeError, match=REFUSAL):
        logging.root.addHandler(logging.handlers.QueueHandler(listener.queue))


def test_queue_that_children_can_feed_is_refused_without_a_logger() -> None:
    logbraid.setup_logging()
    with pytest.raises(RuntimeError, match=REFUSAL):
        start_unfed(multiprocessing.Queue())


@pytest.mark.parametrize("propagate, want", [
    (False, []), (True, ["record withheld: the filter mask is behind a QueueListener"])])
def test_named_logger_gets_the_queue_after_the_start(logged: list[Any], propagate: bool, want: list[str]) -> None:
    logbraid.setup_logging()
    listener = start_unfed(queue.Queue())
    audit = logging.getLogger("audit")
    audit.addHandler(logging.handlers.QueueHandler(listener.queue))
    audit.propagate = propagate
    audit.info("key hunter2")
    listener.stop()
    assert [each["msg"] for each in logged if each["logger"] == "audit"] == want
    assert open("own.log").read() == "key ***\n"


@pytest.mark.parametrize("make_queue", [queue.Queue, multiprocessing.Queue])
def test_stopped_listener_is_not_refused(logged: list[Any], make_queue: Any) -> None:
    listener = start_unfed(make_queue())
    listener.stop()
    logbraid.setup_logging()
    logging.info("row")
    assert [each["msg"] for each in logged] == ["row"]


def test_mask_that_another_handler_has_too_is_not_refused(logged: list[Any]) -> None:
    listener = make_listener(mask)
    logging.root.addHandler(logging.FileHandler("other.log"))
    logging.root.handlers[-1].addFilter(mask)
    listener.start()
    logbraid.setup_logging(keep_handlers=True)
    logging.info("key hunter2")
    assert [each["msg"] for each in logged] == ["key ***"]


@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_workers_feed_a_listener_with_the_handlers_of_the_root_logger(script: Any, method: str) -> None:
    done = script("""
        import json, logging, logging.handlers, multiprocessing, sys
        import logbraid
        from logbraid._transport import _pipe

        def mask(record):
            record.msg = record.msg.replace("hunter2", "***")
            return True

        def work(records):
            _pipe.wants_relay = lambda: True
            _pipe.send = lambda line, *_: sys.stderr.write("logged " + json.loads(line)["msg"] + "\\n")
            logging.root.handlers[:] = [logging.handlers.QueueHandler(records)]
            logging.info("key hunter2")

        if __name__ == "__main__":
            console = logging.StreamHandler(sys.stdout)
            console.addFilter(mask)
            logging.root.addHandler(console)
            logbraid.setup_logging("INFO", keep_handlers=True)
            context = multiprocessing.get_context(sys.argv[1])
            listener = logging.handlers.QueueListener(context.Queue(), console)
            listener.start()
            child = context.Process(target=work, args=[listener.queue])
            child.start()
            child.join()
            listener.stop()
    """, method)
    assert done.stdout == "key ***\n"
    assert [line for line in done.stderr.splitlines() if line.startswith("logged")] == ["logged key ***"]


def test_mask_that_is_added_later_withholds_records(logged: list[Any], capfd: Any) -> None:
    logbraid.setup_logging()
    listener = make_listener()
    listener.start()
    listener.handlers[0].addFilter(mask)
    logging.info("key %s", "hunter2")
    listener.stop()
    assert logged[-1]["msg"] == "record withheld: the filter mask is behind a QueueListener"
    assert "handlers=" in capfd.readouterr().err
    assert open("own.log").read() == "key ***\n"


class Lazy(logging.handlers.QueueHandler):
    listener: Any = None

    def emit(self, record: logging.LogRecord) -> None:
        self.listener = self.listener or start_unfed(self.queue)
        super().emit(record)


def test_logging_call_refuses_a_listener_that_children_can_feed(logged: list[Any]) -> None:
    logbraid.setup_logging()
    logging.root.addHandler(Lazy(multiprocessing.Queue()))
    with pytest.raises(RuntimeError, match=REFUSAL):
        logging.info("key hunter2")
    assert "hunter2" not in str(logged)


@pytest.mark.parametrize("make_queue", [queue.Queue, queue.SimpleQueue])
@pytest.mark.parametrize("place", ["root", "named", "handlers="])
def test_listener_that_starts_in_a_logging_call_withholds_records(logged: list[Any], capfd: Any, place: str,
                                                                  make_queue: Any) -> None:
    lazy = Lazy(make_queue())
    logbraid.setup_logging(handlers=[lazy] if place == "handlers=" else None)
    if place != "handlers=":
        logging.getLogger("shop" if place == "named" else None).addHandler(lazy)
    for _ in range(2):
        logging.getLogger("shop").info("key hunter2")
    lazy.listener.stop()
    assert [record["msg"] for record in logged if record["logger"] == "shop"] == [
        "record withheld: the filter mask is behind a QueueListener"] * 2
    assert "handlers=" in capfd.readouterr().err
    assert open("own.log").read() == "key ***\n" * 2


def test_handler_that_adds_the_queue_in_a_logging_call_does_not_raise(logged: list[Any]) -> None:
    logbraid.setup_logging()
    listener = start_unfed(queue.Queue())
    first = logging.Handler()
    setattr(first, "emit", lambda _: logging.root.addHandler(logging.handlers.QueueHandler(listener.queue)))
    logging.root.addHandler(first)
    logging.info("key hunter2")
    assert logged[-1]["msg"] == "record withheld: the filter mask is behind a QueueListener"


def test_handlers_of_the_listener_mask_the_log_and_run_once(logged: list[Any]) -> None:
    listener = make_listener(mask)
    listener.start()
    logbraid.setup_logging(handlers=listener.handlers, keep_handlers=True)
    logging.info("key %s", "hunter2")
    listener.stop()
    assert [each["msg"] for each in logged] == ["key ***"]
    assert open("own.log").read() == "key ***\n"


def test_harmless_filters_need_no_warning(logged: list[Any], capfd: Any) -> None:
    def label(record: logging.LogRecord) -> bool:
        record.service = "shop"
        return True

    setattr(label, "logbraid_masks", False)
    listener = make_listener(label, Between(), logging.Filter("root"), lambda record: record.levelno <= logging.INFO)
    listener.start()
    logbraid.setup_logging(keep_handlers=True)
    logging.info("row")
    assert [each["msg"] for each in logged] == ["row"]
    assert "logbraid:" not in capfd.readouterr().err


@pytest.mark.parametrize("source", ["record.token = None", "record.args[0]['token'] = None", "del record.token",
                                    "return hide(record)", "return 'password' not in record.msg",
                                    "record.name = record.name[:4]", "setattr(record, 'pathname', '***')",
                                    "return logging.makeLogRecord({'name': record.name})"])
def test_filter_that_does_more_than_compare_is_refused(source: str) -> None:
    listener = make_listener(filter_from(source))
    with pytest.raises(RuntimeError, match=REFUSAL):
        logbraid.setup_logging()
    assert listener.handlers


@pytest.mark.parametrize("source", ["return record.name.startswith('root')",
                                    "return record.levelno in {logging.INFO, logging.WARNING}"])
def test_filter_that_only_reads_metadata_is_accepted(logged: list[Any], capfd: Any, source: str) -> None:
    listener = make_listener(filter_from(source))
    listener.start()
    logbraid.setup_logging(keep_handlers=True)
    logging.info("row")
    assert [record["msg"] for record in logged] == ["row"]
    assert "logbraid:" not in capfd.readouterr().err


def filter_from(source: str) -> Any:
    scope: dict[str, Any] = {"__name__": __name__, "hide": mask, "logging": logging, "re": re, "WORDS": ["row"]}
    exec(f"def mask(record):\n    {source}", scope)
    return scope["mask"]


@pytest.mark.parametrize("source, is_withheld", [
    ("return 'health' not in record.getMessage()", False),
    ("return 'row' in record.msg", False),
    ("return record.message.startswith('row')", False),
    ("return getattr(record, 'audit', False)", False),
    ("return abs(record.rows) > 1 and not record.exc_info", False),
    ("return any(word in record.msg for word in WORDS) or record.levelno > logging.INFO", False),
    ("return re.search('r.w', record.msg)", False),
    ("return any(record.card.pop() for _ in WORDS)", True),
    ("WORDS.append(record.msg)", True),
    ("return hide(record.msg)", True),
    ("logging.debug(record.msg[:1])", True),
    ("record.short = record.msg[:1]", True),
    ("record.msg += '!'", True),
    ("record.rows = 0", True),
    ("del record.rows", True),
    ("getattr(record, 'card').clear()", True),
    ("record.__setattr__('rows', 0)", True),
    ("return logging.makeLogRecord({'msg': record.msg[:1]})", True),
    ("service = 'shop'.upper(); record.service = service", False),
    ("record.user = getattr(record, 'user', '-')", False),
    ("if hasattr(record, 'password'): record.password = '***'", False),
    ("if hasattr(record, 'card'): record.card = '***'", True),
    ("setattr(record, 'card', '***')", True),
    ("record.card.clear()", True),
    ("record.msg = record.getMessage()[:1]", True),
    ("record.message = ''", True),
    ("record.exc_text = None", True),
    ("record.__dict__.pop('card')", True),
    ("vars(record).pop('card')", True),
    ("for key in ['card']: setattr(record, key, '***')", True),
    ("other = record; other.card = '***'", True),
    ("[hide(record) for _ in 'a']", True),
    ("(lambda: hide(record))()", True),
    ("return hide(record)", True)])
def test_only_a_record_that_the_filter_can_change_is_withheld(logged: list[Any], capfd: Any, source: str,
                                                              is_withheld: bool) -> None:
    logbraid.setup_logging()
    shop = logging.getLogger("shop")
    listener = make_listener(logger=shop)
    listener.handlers[0].addFilter(filter_from(source))
    shop.info("row", extra={"card": ["4111"], "audit": True, "rows": 12})
    assert logged[-1]["msg"] == ("record withheld: the filter mask is behind a QueueListener" if is_withheld else "row")
    assert "handlers=" in capfd.readouterr().err


@pytest.mark.parametrize("is_flattened", [True, False])
def test_filter_can_change_a_message_in_place_only_if_it_gets_the_object(logged: list[Any], is_flattened: bool) -> None:
    logbraid.setup_logging()
    listener = make_listener()
    listener.handlers[0].addFilter(filter_from("return record.msg.count('row')"))
    if not is_flattened:
        setattr(logging.root.handlers[-1], "prepare", copy.copy)
    logging.info(["row"])
    assert logged[-1]["msg"].startswith("record withheld") != is_flattened


class Masks(logging.Filter):
    def filter(self, record: logging.LogRecord) -> bool:
        return mask(record)


@pytest.mark.parametrize("base, is_withheld", [(logging.Filter, False), (Masks, True)])
def test_filter_that_inverts_its_base_class(logged: list[Any], base: Any, is_withheld: bool) -> None:
    class Except(base):  # type: ignore[misc]
        def filter(self, record: logging.LogRecord) -> bool:
            return not super().filter(record)

    logbraid.setup_logging()
    listener = make_listener()
    listener.handlers[0].addFilter(Except("urllib3"))
    logging.info("row")
    assert logged[-1]["msg"].startswith("record withheld" if is_withheld else "row")


def test_logger_that_is_kept_apart_may_mask() -> None:
    audit = logging.getLogger("audit")
    audit.propagate = False
    listener = make_listener(mask, logger=audit)
    logbraid.setup_logging()
    listener.start()


@pytest.mark.parametrize("attribute", ["msg", "message"])
def test_formatter_masks_the_log(logged: list[Any], attribute: str) -> None:
    class Masking(logging.Formatter):
        def format(self, record: logging.LogRecord) -> str:
            return str(getattr(record, attribute).replace("hunter2", "***"))

    listener = make_listener()
    listener.handlers[0].setFormatter(Masking())
    logbraid.setup_logging(keep_handlers=True)
    logging.info("key %s", "hunter2")
    assert [each["msg"] for each in logged] == ["key ***"]


def test_subclass_keeps_the_warning(logged: list[Any], capfd: Any) -> None:
    listener = make_listener()
    listener.__class__ = type("Own", (logging.handlers.QueueListener,), {"__module__": __name__})
    logbraid.setup_logging()
    assert "behind a QueueHandler" in capfd.readouterr().err


def test_listener_is_not_kept() -> None:
    logbraid.setup_logging()
    listener = weakref.ref(make_listener())
    gc.collect()
    assert listener() is None


def test_initializer_of_a_pool_does_not_raise(script: Any) -> None:
    script("""
        import logging, logging.handlers, multiprocessing, queue
        import logbraid

        def listen():
            handler = logging.StreamHandler()
            handler.addFilter(lambda record: print(record))
            logging.handlers.QueueListener(queue.Queue(), handler).start()

        if __name__ == "__main__":
            logbraid.setup_logging()
            with multiprocessing.get_context("spawn").Pool(1, listen) as pool:
                pool.apply_async(int).get(20)
    """)


@pytest.mark.parametrize("place", [0, 1], ids=["own handler", "logbraid's handler"])
def test_listener_may_have_the_handlers_of_the_root_logger(logged: list[Any], place: int) -> None:
    logging.root.handlers[:] = [logging.FileHandler("own.log")]
    logbraid.setup_logging(keep_handlers=True)
    logging.root.handlers[place].addFilter(mask)
    listener = logging.handlers.QueueListener(queue.Queue(), *logging.root.handlers)
    logbraid.setup_logging(handlers=listener.handlers, keep_handlers=True)
    listener.start()
    logging.info("key hunter2")
    listener.stop()
    assert [each["msg"] for each in logged] == ["key ***"]


def test_logger_in_place_of_a_handler_only_warns(logged: list[Any], capfd: Any) -> None:
    shop = logging.getLogger("shop")
    shop.addFilter(mask)
    listener = logging.handlers.QueueListener(queue.Queue(), shop)  # type: ignore[arg-type]
    logging.root.addHandler(logging.handlers.QueueHandler(listener.queue))
    logbraid.setup_logging(keep_handlers=True)
    shop.info("key hunter2")
    assert [each["msg"] for each in logged] == ["key ***"]
    assert "behind a QueueHandler" in capfd.readouterr().err


@pytest.mark.parametrize("method", ["spawn", "forkserver"])
def test_child_that_repeats_the_listener_prints_once_and_is_logged(script: Any, method: str) -> None:
    done = script("""
        import json, logging, logging.handlers, multiprocessing, queue, sys
        import logbraid
        from logbraid._transport import _pipe

        class Mask(logging.Filter):
            seen = 0

            def filter(self, record):
                self.seen += 1  # so the child's filter differs from the parent's
                record.msg = record.msg.replace("hunter2", "***")
                return True

        handler = logging.StreamHandler(sys.stdout)
        handler.addFilter(Mask())
        listener = logging.handlers.QueueListener(queue.Queue(), handler)
        logging.root.addHandler(logging.handlers.QueueHandler(listener.queue))
        listener.start()
        setup = logbraid.setup_logging("INFO", handlers=listener.handlers, keep_handlers=True)

        def work():
            _pipe.wants_relay = lambda: True
            _pipe.send = lambda line, *_: sys.stderr.write("logged " + json.loads(line)["msg"] + "\\n")
            logging.info("key hunter2")
            listener.stop()

        if __name__ == "__main__":
            logging.info("start")
            child = multiprocessing.get_context(sys.argv[1]).Process(target=work)
            child.start()
            child.join()
            listener.stop()
            setup.stop()
    """, method)
    assert (done.stdout, done.stderr) == ("start\nkey ***\n", "logged key ***\n")
