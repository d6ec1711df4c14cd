"""Masks that a spawned child cannot import reach it by value."""
from __future__ import annotations

import json
import logging
import pickle
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from logbraid._masking import _opt_out, _pickle_by_value

PROGRAM = '''
import abc, dataclasses, functools, json, logging, multiprocessing, re, sys, threading
import logbraid
from logbraid._transport import _pipe

def send(line, *_):
    record = json.loads(line)
    print(json.dumps([record["logger"], record["msg"]]), flush=True)
    return True

class Token(str):
    pass

SECRETS = []

def replace(record, secret):
    record.msg, record.args = record.getMessage().replace(secret, "***"), None
    return True

def hiding(secret):
    def closure(record): return replace(record, secret)
    return closure

def decorated(function):
    @functools.wraps(function)
    def wrapper(record): return function(record)
    return wrapper

def configure(name):
    def label(record):
        record.msg = "[shop] " + record.msg
        return True
    class Label(logging.Filter):
        def __init__(self): super().__init__()
        def filter(self, record): return label(record)
    logger = logging.getLogger(name)
    logger.addHandler(logging.NullHandler())
    logger.addFilter(label)
    logger.handlers[-1].addFilter(Label())

configure("at import")

def work(names, depth):
    if depth:
        return start(names, depth - 1)
    _pipe.wants_relay, _pipe.send = lambda: True, send
    configure("in the worker")
    for name in names:
        logging.getLogger(name).info("key %s", Token("hunter2"))

def start(names, depth):
    child = multiprocessing.get_context(sys.argv[1]).Process(target=work, args=(names, depth))
    child.start()
    child.join()
    sys.exit(child.exitcode)

if __name__ == "__main__":
    import wsgiref.util
    from formatters_of_a_library import Wrapping
    SECRETS.append("hunter2")
    PARENT = multiprocessing.current_process().pid

    class Base(abc.ABC):
        @abc.abstractmethod
        def secret(self): ...
        def filter(self, record): return replace(record, self.secret())

    @dataclasses.dataclass
    class Guarded(Base):
        pattern: object = re.compile("hunter2")
        lock: object = dataclasses.field(default_factory=threading.RLock)
        @property
        def text(self): return self.same(self.pattern.pattern)
        @staticmethod
        def same(text): return text
        def secret(self):
            with self.lock: return self.text
        def filter(self, record): return super().filter(record)

    class Redacting(logging.Formatter):
        def format(self, record): return super().format(record).replace("hunter2", "***")

    def recursive(record, left=2): return recursive(record, left - 1) if left else replace(record, "hunter2")
    def needs_parent(record): return {PARENT: True}[multiprocessing.current_process().pid]

    filters = {
        "closure": hiding("hunter2"),
        "global": lambda record: all(replace(record, each) for each in SECRETS),
        "class": Guarded(),
        "method": Guarded().filter,
        "partial": functools.partial(lambda secret, record: replace(record, secret), "hunter2"),
        "decorated": decorated(hiding("hunter2")),
        "recursive": recursive,
        "submodule": lambda record: wsgiref.util.is_hop_by_hop("x") or replace(record, "hunter2"),
        "type": lambda record: not isinstance(record.args[0], Token) or replace(record, "hunter2"),
        "drops": lambda record: "hunter2" not in record.getMessage(),
        "needs the parent": needs_parent,
        "fails": lambda record: record.getMessage() and needs_parent(record),
        "file": lambda record, file=open(__file__): replace(record, "hunter2"),
    }
    for name, each in filters.items():
        logging.getLogger(name).addFilter(each)
    handlers = {name: logging.NullHandler() for name in ("handler", "formatter", "wrapper")}
    handlers["handler"].addFilter(hiding("hunter2"))
    handlers["formatter"].setFormatter(Redacting())
    handlers["wrapper"].setFormatter(Wrapping(logging.Formatter()))
    for name, handler in handlers.items():
        logging.getLogger(name).addHandler(handler)
    configure("in the worker")
    logbraid.setup_logging(level="INFO")
    start([*filters, *handlers, "at import", "in the worker"], int(sys.argv[2]))
'''

LIBRARY = '''
class Wrapping:
    def __init__(self, inner): self.inner = inner
    def format(self, record): return self.inner.format(record).replace("hunter2", "***")
    def __getattr__(self, name): return getattr(self.inner, name)
'''

MASKED = "closure global class method partial decorated recursive submodule type handler formatter wrapper".split()


@pytest.mark.parametrize("python, method, depth", [
    (sys.executable, "spawn", 0), (sys.executable, "forkserver", 0), (sys.executable, "spawn", 1),
    ("pypy3", "spawn", 0),
], ids=["spawn", "forkserver", "grandchild", "PyPy"])
def test_masks_reach_a_child(python: str, method: str, depth: int) -> None:
    if not shutil.which(python):
        pytest.skip(f"{python} is not installed")
    Path("main.py").write_text(PROGRAM)
    Path("formatters_of_a_library.py").write_text(LIBRARY)
    done = subprocess.run([python, "main.py", method, str(depth)], capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
    logged: Any = dict(map(json.loads, done.stdout.splitlines()))
    assert logged == {
        **dict.fromkeys(MASKED, "key ***"),
        **dict.fromkeys(["at import", "in the worker"], "[shop] [shop] key hunter2"),  # two labels, each once
        **dict.fromkeys(["needs the parent", "file"], "key hunter2"),
        "fails": "record withheld: the filter <lambda> has raised KeyError",
        "logbraid": logged["logbraid"],
    }
    assert logged["logbraid"].startswith("records are withheld")
    assert done.stderr.count("the filter <lambda> cannot be pickled") == 1


FINALIZED = """
    import json, logging, multiprocessing, os, sys
    import logbraid
    from logbraid._transport import _pipe

    class Export:
        def __init__(self, name): self.name = name
        def __del__(self, write=os.write): write(1, b"deleted %s\\n" % self.name)
        def mask(self, record):
            record.msg = record.msg.replace("hunter2", "***")
            return True

    def work(depth):
        if depth:
            return start(depth - 1)
        own = Export(b"the child's")
        _pipe.wants_relay, _pipe.send = lambda: True, lambda line, *_: print(json.loads(line)["msg"], flush=True)
        logging.info("key hunter2")

    def start(depth):
        child = multiprocessing.get_context("spawn").Process(target=work, args=[depth])
        child.start()
        child.join()

    if __name__ == "__main__":
        logbraid.setup_logging()
        logging.root.addFilter(eval(sys.argv[1], {"make": lambda: Export(b"the parent's")}))
        start(int(sys.argv[2]))
"""


@pytest.mark.parametrize("depth", "01", ids=["child", "grandchild"])
@pytest.mark.parametrize("each", ["make().mask", "lambda record, it=make(): it.mask(record)"], ids=["method", "lambda"])
def test_copy_masks_but_is_not_finalized(script: Any, each: str, depth: str) -> None:
    lines = script(FINALIZED, each, depth).stdout.splitlines()
    assert lines == ["key ***", "deleted the child's", "deleted the parent's"]


class Throttle(logging.Filter):
    logbraid_masks = False

    def __del__(self) -> None:
        pass


class MaskingThrottle(Throttle):
    """The mark is not inherited."""


def test_copy_without_finalizer_keeps_its_mark() -> None:
    copies = _pickle_by_value.loads(pickle.dumps([Throttle(), MaskingThrottle()]))[0]
    assert list(map(_opt_out.may_mask, copies)) == [False, True]


LARGE = """
    import logging, sys
    from logbraid._masking import _spawned_child

    class Row:
        pickled = 0
        def __reduce__(self):
            Row.pickled += 1
            return int, ()

    def rows(count): return [Row() for _ in range(count)]
    def top_level(record): return bool(DATA)

    DATA = eval(sys.argv[2])
    own = logging.Handler()
    own.addFilter(eval(sys.argv[1]))
    [(_, _, _, pickles)] = _spawned_child.pack(own, [])
    print(len(pickles), Row.pickled)
"""


@pytest.mark.parametrize("each, data, forms, max_pickled", [
    ("top_level", "rows(20_000)", 1, 0),
    ("top_level", "rows(100)", 2, 200),
    ("__import__('functools').partial(max, DATA)", "rows(100)", 1, 100),
    ("lambda record: DATA", "rows(200_000)", 0, 0),
    ("lambda record: DATA", "[rows(500) for _ in range(400)]", 0, 100_000),
    ("lambda record: DATA", "bytes(20_000_000)", 0, 0),
    ("lambda record: DATA", "list(map(str, range(50_000)))", 1, 0),
], ids=["top level", "spare", "importable", "long list", "many lists", "long text", "within the limit"])
def test_large_data_does_not_delay_a_child(script: Any, each: str, data: str, forms: int, max_pickled: int) -> None:
    got_forms, pickled = map(int, script(LARGE, each, data).stdout.split())
    assert got_forms == forms
    assert pickled <= max_pickled
