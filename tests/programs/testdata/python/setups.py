"""Sets up logging in a random order, then logs in the main process and a child. usage: SEED none|module|dir

Each mask hides a word of its own, and each call contains the words of all masks on its way. The file "ledger" gets
the number of each call that the log must have.
"""
import logging
import logging.config
import multiprocessing
import random
import sys

seed, mode = int(sys.argv[1]), sys.argv[2]
chance = random.Random(seed)
LOGGERS = ["", "shop", "shop.orders", "other"]
removed = []  # root handlers that setup_logging has taken away


class Mask(logging.Filter):
    def __init__(self, word, copies):
        self.word, self.copies = word, copies

    def filter(self, record):
        if self.copies:  # as Python 3.12 allows
            record = logging.makeLogRecord(vars(record))
        record.msg, record.args = record.getMessage().replace(self.word, "***"), None
        return record


class EveryOther:
    """Its state shows on the console if it sees a record twice."""

    def __init__(self):
        self.seen = 0

    def filter(self, record):
        self.seen += 1
        return self.seen % 2


def no_odd(record):
    return record.number % 2 == 0


def mask():
    return Mask(f"s3cret{chance.randrange(10 ** 6)}x", chance.random() < 0.3 and sys.version_info >= (3, 12))


def furnish(handler):
    handler.setFormatter(logging.Formatter(f"h{chance.randrange(100)} %(levelname)s %(name)s %(message)s"))
    kind = chance.randrange(5)
    handler.filters += [[], [mask()], [no_odd, mask()], [EveryOther(), mask()], [mask(), no_odd]][kind]
    if kind != 3:
        handler.setLevel(chance.choice([0, 0, logging.ERROR]))
    return handler


def console():
    return furnish(logging.StreamHandler(chance.choice([sys.stdout, sys.stderr])))


def some_logger():
    return logging.getLogger(chance.choice(LOGGERS))


def keep_apart():
    logger = logging.getLogger(chance.choice(LOGGERS[1:]))
    logger.addHandler(console())
    logger.propagate = False


def dict_config():
    logging.config.dictConfig({"version": 1, "disable_existing_loggers": False, "handlers": {"c": {"()": console}},
                               "root": {"handlers": ["c"], "level": "INFO"}})


def mask_first_handler():
    filter = mask()
    for handler in logging.root.handlers[:1] if mode == "module" else ():
        handler.addFilter(filter)


def set_up():
    keep, before = chance.random() < 0.5, logging.root.handlers[:]
    logging.root.setLevel(logging.INFO)
    if mode != "none":
        import logbraid
        logbraid.setup_logging(keep_handlers=keep, dir="logs" if mode == "dir" else None)
        removed.extend(each for each in before if each not in logging.root.handlers)


STEPS = [
    lambda: some_logger().addHandler(console()),
    lambda: some_logger().addHandler(furnish(logging.FileHandler("own.log"))),
    lambda: some_logger().addFilter(mask()),
    lambda: logging.basicConfig(handlers=[console()]),
    lambda: logging.basicConfig(handlers=[console()], **({"force": True} if sys.version_info >= (3, 8) else {})),
    keep_apart, dict_config, mask_first_handler,
]


def secrets(logger):
    filters = logger.filters[:]
    while logger:
        for handler in logger.handlers + (removed if logger is logging.root else []):
            filters += handler.filters
        logger = logger.propagate and logger.parent
    return " ".join(each.word for each in filters if isinstance(each, Mask))


def call(first, words):
    for number, (name, level) in enumerate([(n, v) for v in (logging.INFO, logging.ERROR) for n in LOGGERS], first):
        logging.getLogger(name).log(level, "call\n%s", words[name], extra={"number": number})
        with open("ledger", "a") as ledger:
            print(number, file=ledger)


steps = [chance.choice(STEPS) for _ in range(chance.randint(2, 7))]
for _ in range(chance.randint(1, 2)):
    steps.insert(chance.randint(0, len(steps)), set_up)
at_import, method = chance.randint(0, len(steps)), chance.choice(["fork", "spawn", "forkserver"])
for step in steps[:at_import]:
    step()

if __name__ == "__main__":
    for step in steps[at_import:]:
        step()
    words = {name: secrets(logging.getLogger(name)) for name in LOGGERS}
    call(0, words)
    sys.stdout.flush()
    print("child", method, file=sys.stderr, flush=True)
    print("child", method, flush=True)
    child = multiprocessing.get_context(method).Process(target=call, args=(100, words))
    child.start()
    child.join()
    sys.exit(child.exitcode)
