"""Makes random calls with generated passwords, through handlers with random masks, in the main process and a child.

usage: queue|logbraid SEED ROUNDS START_METHOD

Each round has new handlers, which write to MODE/ROUND.log. The file "passwords" lists those of all calls.
"""
import copy
import json
import logging
import logging.handlers
import multiprocessing
import os
import random
import re
import sys


def hide(text):
    return re.sub(r"pw\d{9}[^\s'\"]*", "***", text)


def in_msg(record):
    record.msg = hide(record.msg)
    return True


def if_found(record):
    if isinstance(record.msg, str) and "pw" in record.msg:
        record.msg = hide(record.msg)
    return True


def by_key(record):
    record.msg = re.sub(r"key=\S+", "key=***", str(record.msg))  # also matches the %s of a format
    return True


def in_url(record):
    record.msg = re.sub(r"(://\w+:)\S+@", r"\1***@", record.msg)
    return True


def formatted(record):
    record.msg = hide(record.getMessage())
    record.args = None
    return True


def from_message(record):
    record.msg = hide(record.message)
    return True


def args_or_msg(record):
    if record.args and isinstance(record.args, tuple):
        record.args = tuple(hide(each) if isinstance(each, str) else each for each in record.args)
    else:
        record.msg = hide(str(record.msg))
    return True


def each_attribute(record):
    vars(record).update({key: hide(value) for key, value in vars(record).items() if isinstance(value, str)})
    return True


def first_line(record):
    record.msg = str(record.msg).partition("\n")[0]
    return True


def on_one_line(record):
    record.msg = hide(record.getMessage()).replace("\n", " | ")
    record.args = ()
    return True


def on_a_copy(record):
    if sys.version_info >= (3, 12):
        record = copy.copy(record)
    record.msg = hide(record.msg)
    return record


class Prefix(logging.Filter):
    def filter(self, record):
        record.msg = "[shop] " + hide(str(record.msg))
        return True


class JSON(logging.Formatter):
    logbraid_masks = False

    def format(self, record):
        return json.dumps([record.getMessage(), self.formatException(record.exc_info) if record.exc_info else None])


def failure(kind, text, cause=None):
    try:
        raise kind(text) from cause
    except kind as error:
        return error


MASKS = [in_msg, if_found, by_key, in_url, formatted, from_message, args_or_msg, each_attribute, first_line,
         on_one_line, on_a_copy, Prefix()]
CALLS = [
    lambda log, word: log.info(f"call key={word}"),
    lambda log, word: log.info("call key=%s took %d%%", word, 7),
    lambda log, word: log.info("call key=%(key)s", {"key": word}),
    lambda log, word: log.info("call %s%s", word[:1], word[1:]),
    lambda log, word: log.info("call postgres://%s:%s@db/orders", "app", word),
    lambda log, word: log.info("call %r", [word]),
    lambda log, word: log.info({"event": "call", "key": word}),
    lambda log, word: log.info("call\nkey=%s", word, stack_info=True),
    lambda log, word: log.error(ValueError(f"call key={word}")),
    lambda log, word: log.error("call %s", ValueError(word)),
    lambda log, word: log.error("call", exc_info=ValueError(word)),
    lambda log, word: log.error("call", exc_info=failure(KeyError, word), stack_info=True),
    lambda log, word: log.error("call key=%s", word, exc_info=failure(OSError, f"refused\namqp://app:{word}@mq")),
    lambda log, word: log.error("call", exc_info=failure(RuntimeError, "gave up", failure(ValueError, f"key={word}"))),
]


def work(seed, queue):
    if queue:
        logging.root.handlers = [logging.handlers.QueueHandler(queue)]
        logging.root.setLevel(logging.INFO)
    chance = random.Random(seed)
    with open("passwords", "a") as passwords:
        for call in chance.sample(CALLS, len(CALLS)):
            start = f"pw{chance.randrange(10 ** 9):09}"  # no encoding changes this part
            print(start, file=passwords)
            call(logging.getLogger("shop"), start + "".join(chance.choices("/+=%?#^@:{}$&*\\éaZ0", k=8)))


def new_handler(chance, path, mask):
    handler = logging.FileHandler(path, encoding="utf-8")
    handler.setFormatter(chance.choice([None, JSON()]))
    for each in chance.sample([mask, chance.choice([logging.Filter("shop")] * 30 + MASKS)], 2):
        handler.addFilter(each)
    return logging.handlers.MemoryHandler(3, target=handler) if chance.random() < 0.2 else handler


def main(mode, seed, rounds, method):
    os.mkdir(mode)
    open("passwords", "w").close()
    chance = random.Random(seed)
    processes = multiprocessing.get_context(method)
    masks = chance.sample(MASKS, len(MASKS))
    for number in range(int(rounds)):
        handler = new_handler(chance, f"{mode}/{number}.log", masks[number % len(masks)])
        queue = processes.Queue() if mode == "queue" else None
        if queue:
            listener = logging.handlers.QueueListener(queue, handler)
            listener.start()
        else:
            import logbraid
            listener = logbraid.setup_logging(dir="logs", handlers=[handler])
        child = processes.Process(target=work, args=(chance.random(), queue))
        child.start()
        child.join()
        work(chance.random(), queue)
        listener.stop()
        handler.close()
        assert child.exitcode == 0


if __name__ == "__main__":
    main(*sys.argv[1:])
