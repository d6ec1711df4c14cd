"""Sets up logging in a random order, then logs in the main process and a child.

usage: SEED none|module|dir LIBRARY...    the libraries that it may capture

Each mask hides a word of its own, and each call contains the words of all masks on its way, in its message and in a
field of its context. The file "ledger" gets the number of each call that the log must have, and "contexts" its fields.
"""
import contextlib
import importlib
import logging
import logging.config
import multiprocessing
import random
import sys
import warnings

seed, mode = int(sys.argv[1]), sys.argv[2]
chance = random.Random(seed)
LOGGERS = ["", "shop", "shop.orders", "other"]
removed = []  # root handlers that setup_logging has taken away
captured = [each for each in sys.argv[3:] if chance.random() < 0.7] if chance.random() < 0.7 else []


class Mask(logging.Filter):
    def __init__(self, word, copies):
        self.word, self.copies = word, copies

    def filter(self, record):
        if self.copies:  # as Python 3.12 allows
            record = logging.makeLogRecord(vars(record))
        record.msg, record.args = record.getMessage().replace(self.word, "***"), None
        if hasattr(record, "token"):
            record.token = record.token.replace(self.word, "***")
        return record


class EveryOther:
    """Its state shows on the console if it sees a record twice."""

    def __init__(self):
        self.seen = 0

    def filter(self, record):
        self.seen += 1
        return self.seen % 2


def no_odd(record):
    return record.name == "py.warnings" or record.number % 2 == 0


def mask():
    return Mask(f"s3cret{chance.randrange(10 ** 6)}x", chance.random() < 0.3 and sys.version_info >= (3, 12))


def furnish(handler):
    handler.setFormatter(logging.Formatter(f"h{chance.randrange(100)} %(levelname)s %(name)s %(message)s"))
    kind = chance.choice([0, 1, 2, 4] if captured else range(5))  # EveryOther would count the captured calls too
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


def add_unless_configured():
    logger, handler = some_logger(), console()
    if not logger.hasHandlers():
        logger.addHandler(handler)


def replace_sinks():
    stream = chance.choice([sys.stdout, sys.stderr])
    if "loguru" in captured:
        importlib.import_module("loguru").logger.configure(handlers=[{"sink": stream, "format": "sink {message}"}])


def configure_structlog():
    if "structlog" in captured:
        structlog = importlib.import_module("structlog")
        structlog.configure([structlog.processors.JSONRenderer()], logger_factory=structlog.PrintLoggerFactory())


def set_up():
    keep, on_root, before = chance.random() < 0.5, chance.random() < 0.8, logging.root.handlers[:]
    logging.root.setLevel(logging.INFO)
    if mode != "none":
        import logbraid
        logbraid.setup_logging(keep_handlers=keep, dir="logs" if mode == "dir" else None, capture=captured,
                               root_handler=on_root)
        removed.extend(each for each in before if each not in logging.root.handlers)


STEPS = [
    lambda: some_logger().addHandler(console()),
    lambda: some_logger().addHandler(furnish(logging.FileHandler("own.log"))),
    lambda: some_logger().addFilter(mask()),
    lambda: logging.basicConfig(handlers=[console()]),
    lambda: logging.basicConfig(handlers=[console()], **({"force": True} if sys.version_info >= (3, 8) else {})),
    keep_apart, dict_config, mask_first_handler, add_unless_configured, replace_sinks, configure_structlog,
    lambda: logging.captureWarnings("warnings" in captured),
]


def secrets(logger):
    filters = logger.filters[:]
    while logger:
        for handler in logger.handlers + (removed if logger is logging.root else []):
            filters += handler.filters
        logger = logger.propagate and logger.parent
    return " ".join(each.word for each in filters if isinstance(each, Mask))


def context(**fields):
    return contextlib.nullcontext() if mode == "none" else importlib.import_module("logbraid").context(**fields)


def log(library, name, level, text, fields):
    if library == "logging":
        logging.getLogger(name).log(level, "call\n%s", text, extra=fields)
    elif library == "loguru":
        logger = importlib.import_module("loguru").logger.patch(lambda record: record.update(name=name))
        logger.bind(**fields).log(level, "call\n{}", text)
    elif library == "structlog":
        importlib.import_module("structlog").get_logger().bind(logger=name).log(level, "call\n" + text, **fields)
    else:
        with context(**fields):
            warnings.warn(f"call {fields['number']}\n{text}")


def call(first, words):
    chance = random.Random(seed + first)
    calls = [("logging", name, level) for level in (logging.INFO, logging.ERROR) for name in LOGGERS]
    for library in captured * 2:
        calls.append((library, "py.warnings" if library == "warnings" else chance.choice(LOGGERS[1:]), logging.ERROR))
    chance.shuffle(calls)
    for number, (library, name, level) in enumerate(calls, first):
        blocks = [{"trial": 10 * number + depth, "token": words[name]} for depth in range(chance.randrange(3))]
        fields = {"number": number, **({"trial": -1} if chance.random() < 0.2 else {})}
        with contextlib.ExitStack() as stack:
            for block in blocks:
                stack.enter_context(context(**block))
            log(library, name, level, words[name], fields)
        with open("ledger", "a") as ledger, open("contexts", "a") as contexts:
            print(number, file=ledger)
            print(number, fields.get("trial", blocks[-1]["trial"] if blocks else 0), int(first == 0), file=contexts)


steps = [chance.choice(STEPS) for _ in range(chance.randint(2, 9))]
for _ in range(chance.randint(1, 2)):
    steps.insert(chance.randint(0, len(steps)), set_up)
at_import, method = chance.randint(0, len(steps)), chance.choice(["fork", "spawn", "forkserver"])
for step in steps[:at_import]:
    step()

if __name__ == "__main__":
    for step in steps[at_import:]:
        step()
    words = {name: secrets(logging.getLogger(name)) for name in [*LOGGERS, "py.warnings"]}
    with context(study=1):  # which the child does not get
        call(0, words)
        sys.stdout.flush()
        print("child", method, file=sys.stderr, flush=True)
        print("child", method, flush=True)
        child = multiprocessing.get_context(method).Process(target=call, args=(100, words))
        child.start()
        child.join()
    sys.exit(child.exitcode)
