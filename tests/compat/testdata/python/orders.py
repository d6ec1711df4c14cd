"""Programs as users wrote them against 0.4.0, with a log directory. The argument selects one."""
import logging
import multiprocessing
import sys

import logbraid

log = logging.getLogger("orders")


def place(number):
    log.info("order placed", extra={"id": number})


def mask(record):
    record.msg, record.args = record.getMessage().replace("s3cret", "***"), None
    return True


def pool():
    logbraid.setup_logging(dir="logs")
    for method in "fork", "spawn":
        with multiprocessing.get_context(method).Pool(2, logbraid.configure_worker) as workers:
            workers.map(place, range(3))
    log.info({"event": "totals", "orders": 6})
    try:
        raise KeyError("card")
    except KeyError:
        log.exception("payment failed")


def handlers():
    logging.basicConfig(stream=sys.stdout, level="INFO", format="%(levelname)s %(name)s %(message)s")
    logging.root.handlers[0].addFilter(mask)
    own = ["json://logs/app.jsonl", "file://logs/warnings.log?level=warn", logging.FileHandler("own.log")]
    with logbraid.setup_logging(dir="logs", handlers=own, names=True):
        log.debug("below the level")
        log.info("key=%s", "s3cret")
        logbraid.warning("from the root")


def crash():
    logbraid.setup_logging(dir="logs")
    print("before the crash")
    raise ValueError("no such order")


def leave():
    logbraid.setup_logging("WARNING", dir="logs")
    log.error("giving up")
    sys.exit(7)


if __name__ == "__main__":
    {"pool": pool, "handlers": handlers, "crash": crash, "exit": leave}[sys.argv[1]]()
