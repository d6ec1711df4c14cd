"""The rows of the matrix: filters as programs write them. A harmless one hides no secrets, and so may get the mark."""
from __future__ import annotations

import collections
import itertools
import logging
import random
import re
import time
from typing import Any

FILTERS: dict[str, Any] = {}
HIDING: set[str] = set()
SECRET = re.compile(r"s3cret\w+")

options: Any = None  # the main process sets it, so the filters named main_only raise in a spawned child


def harmless(each: Any) -> Any:
    FILTERS[each.__name__] = each
    return each


def hiding(each: Any) -> Any:
    FILTERS[each.__name__] = each
    HIDING.add(each.__name__)
    return each


def hide(value: Any) -> Any:
    return SECRET.sub("***", value) if isinstance(value, str) else value


# Masks


@hiding
def mask_msg(record: Any) -> bool:
    record.msg = SECRET.sub("***", record.msg)
    return True


@hiding
def mask_if_found(record: Any) -> bool:
    if "s3cret" in str(record.msg):
        record.msg = hide(str(record.msg))
    return True


@hiding
def mask_by_key(record: Any) -> bool:
    record.msg = re.sub(r"key=\S+", "key=***", str(record.msg))
    return True


@hiding
def mask_args(record: Any) -> bool:
    if isinstance(record.args, tuple):
        record.args = tuple(map(hide, record.args))
    return True


@hiding
def mask_msg_and_args(record: Any) -> bool:
    record.msg = hide(record.msg)
    return mask_args(record)


@hiding
def mask_args_of_format(record: Any) -> bool:
    if "key=%s" in str(record.msg):
        record.args = record.args[0], "***"
    return True


@hiding
def mask_dict_args(record: Any) -> bool:
    if isinstance(record.args, dict) and "key" in record.args:
        record.args["key"] = "***"
    return True


@hiding
def mask_dict_msg(record: Any) -> bool:
    if isinstance(record.msg, dict) and "key" in record.msg:
        record.msg["key"] = "***"
    return True


@hiding
def mask_get_message(record: Any) -> bool:
    record.msg, record.args = hide(record.getMessage()), ()
    return True


@hiding
def mask_exc_text(record: Any) -> bool:
    if record.exc_info:
        record.exc_text = hide(logging.Formatter().formatException(record.exc_info))
    return True


@hiding
def mask_of_guide(record: Any) -> bool:
    logging.Formatter().format(record)
    record.msg = record.message = hide(record.message)
    record.args = None
    record.exc_text = hide(record.exc_text)
    return True


@hiding
def mask_in_helper(record: Any) -> bool:
    return "s3cret" not in record.getMessage() or mask_get_message(record)


@hiding
def mask_attributes(record: Any) -> bool:
    for name, value in record.__dict__.items():
        record.__dict__[name] = hide(value)
    return True


@hiding
def mask_main_only(record: Any) -> bool:
    record.msg, record.args = options.secret.sub("***", record.getMessage()), ()
    return True


@hiding
def mask_field_main_only(record: Any) -> bool:
    record.card = options.secret.sub("***", record.card)
    return True


@hiding
def mask_and_shorten(record: Any) -> bool:
    return mask_get_message(record) and shorten(record)


@hiding
def cut_at_marker(record: Any) -> bool:
    record.msg, record.args = record.getMessage().partition("[SQL")[0], ()
    return True


@hiding
def remove_traceback(record: Any) -> bool:
    record.exc_info = record.exc_text = None
    return True


# Other edits


@harmless
def prefix(record: Any) -> bool:
    record.msg = f"[shop] {record.msg}"
    return True


@harmless
def prefix_main_only(record: Any) -> bool:
    record.msg = f"[{options.name}] {record.msg}"
    return True


@harmless
def shorten(record: Any) -> bool:
    text = record.getMessage()
    if len(text) > 80:
        record.msg, record.args = text[:80] + "...", ()
    return True


@harmless
def inject(record: Any) -> bool:
    record.tag = record.levelname[0]
    return True


@harmless
def inject_main_only(record: Any) -> bool:
    record.tag = options.name
    return True


@harmless
def inject_default_main_only(record: Any) -> bool:
    if not hasattr(record, "tag"):
        record.tag = options.name
    return True


@harmless
def inject_template(record: Any) -> bool:
    record.tag = str(record.msg)
    return True


# Selection without state


@harmless
def level_main_only(record: Any) -> bool:
    return record.levelno >= options.level


@hiding
def drop_word_msg(record: Any) -> bool:
    return "s3cret" not in record.msg


@hiding
def drop_word_get_message(record: Any) -> bool:
    return not any(word in record.getMessage().lower() for word in ["s3cret", "token"])


@hiding
def drop_regexp(record: Any) -> bool:
    return not SECRET.search(str(record.msg))


@hiding
def drop_in_helper(record: Any) -> bool:
    return record.levelno > logging.ERROR or drop_regexp(record)


@harmless
def only_format(record: Any) -> bool:
    return record.msg == "row %d done"


@harmless
def drop_format(record: Any) -> bool:
    return str(record.msg) not in {"row %d done"}


@harmless
def drop_format_start(record: Any) -> bool:
    return not str(record.msg).startswith("row %d")


@harmless
def drop_ending(record: Any) -> bool:
    return not record.getMessage().endswith("done")


@harmless
def drop_by_args(record: Any) -> bool:
    return not (isinstance(record.args, tuple) and record.args[:1] == (1,))


@harmless
def drop_by_exception(record: Any) -> bool:
    return not (record.exc_info and isinstance(record.exc_info[1], OSError))


# Selection with state. It is kept by logger, because each cell has its own.


@harmless
class NoRepeatMsg(logging.Filter):
    last = None

    def filter(self, record: Any) -> bool:
        last, self.last = self.last, (record.name, record.msg)
        return last != self.last


@harmless
class NoRepeatMsgArgs(logging.Filter):
    last = {}

    def filter(self, record: Any) -> bool:
        last, self.last[record.name] = self.last.get(record.name), (record.msg, record.args)
        return last != self.last[record.name]


@harmless
class UniqueGetMessage(logging.Filter):
    seen = set()

    def filter(self, record: Any) -> bool:
        key = record.name, record.getMessage()
        return key not in self.seen and not self.seen.add(key)


@harmless
class UniqueJoinedKey(logging.Filter):
    def __init__(self) -> None:
        self.seen = set()

    def filter(self, record: Any) -> bool:
        key = f"{record.name}:{record.msg}"
        return key not in self.seen and not self.seen.add(key)


@harmless
class ThreeOfManyKeys(logging.Filter):
    def __init__(self) -> None:
        self.counts = collections.Counter(range(300))

    def filter(self, record: Any) -> bool:
        key = record.name, str(record.msg).split()[0]
        self.counts[key] += 1
        return self.counts[key] <= 3


@harmless
class ThrottleClass(logging.Filter):
    last = {}

    def filter(self, record: Any) -> bool:
        if "retry" not in record.getMessage():
            return True
        if time.time() - self.last.get(record.name, 0) < 600:
            return False
        self.last[record.name] = time.time()
        return True


@harmless
class ThrottleInstance(ThrottleClass):
    def __init__(self) -> None:
        self.last = {}


@harmless
class ThrottleInHelper(ThrottleClass):
    def filter(self, record: Any) -> bool:
        return record.levelno > logging.ERROR or super().filter(record)


@hiding
class ThrottleAndMask(ThrottleClass):
    def filter(self, record: Any) -> bool:
        return mask_if_found(record) and super().filter(record)


@hiding
class DropWordAndCount(logging.Filter):
    dropped = 0

    def filter(self, record: Any) -> bool:
        found = "s3cret" in str(record.msg)
        self.dropped += found
        return not found


@hiding
class DropWordAndRepeats(UniqueJoinedKey):
    def filter(self, record: Any) -> bool:
        key = record.name, record.getMessage()
        return "s3cret" not in key[1] and key not in self.seen and not self.seen.add(key)


@hiding
class DropWordAndTally(logging.Filter):
    tally = collections.Counter()

    def filter(self, record: Any) -> bool:
        found = "s3cret" in str(record.msg)
        self.tally[record.name] += found
        return not found


SENT = collections.Counter()


@harmless
class ThrottleModule(logging.Filter):
    def filter(self, record: Any) -> bool:
        if "retry" not in str(record.msg):
            return True
        SENT[record.name] += 1
        return SENT[record.name] <= 4


class Bucket:
    def __init__(self) -> None:
        self.taken = collections.Counter()

    def take(self, name: str) -> bool:
        self.taken[name] += 1
        return self.taken[name] <= 4


@harmless
class TokenBucket(logging.Filter):
    def __init__(self) -> None:
        self.bucket = Bucket()

    def filter(self, record: Any) -> bool:
        return "retry" not in str(record.msg) or self.bucket.take(record.name)


COUNT = itertools.count()


@harmless
def sample_blind(record: Any) -> bool:
    return next(COUNT) % 3 == 0


@harmless
def sample_itertools(record: Any) -> bool:
    return "retry" not in str(record.msg) or next(COUNT) % 6 == 0


@harmless
def sample_in_helper(record: Any) -> bool:
    return record.levelno > logging.ERROR or sample_itertools(record)


@harmless
def sample_random(record: Any) -> bool:
    return "retry" not in record.getMessage() or random.random() < 0.5
