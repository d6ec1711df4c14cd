"""A spawned child's log hides what a filter of handlers= hides with the globals that main() has set."""
from __future__ import annotations

import json
from pathlib import Path
from typing import Any, Callable

import pytest

SHOP = """
import contextvars, hashlib, logging, queue, threading
import settings
SECRETS, LATER, log = set(), [], logging.getLogger("shop")
def hide(record, secrets):
    for secret in filter(None, secrets):
        record.msg, record.args = record.getMessage().replace(secret, "***"), None
    return True
def mask(record): return hide(record, SECRETS)
def main(): SECRETS.add("hunter2")
def work(): log.info("key %s", "hunter2")
"""

JOB = """
    import logging, multiprocessing, sys
    import logbraid, shop
    from logbraid._masking import _parent_state
    from logbraid._transport import _pipe

    def work(depth):
        if depth:
            return start(depth - 1)
        _pipe.wants_relay, _pipe.send = lambda: True, lambda line, *_: print(line.decode(), flush=True) or True
        shop.work()
        print(len(_parent_state.copies))

    def start(depth):
        child = multiprocessing.get_context(sys.argv[1]).Process(target=work, args=[depth])
        child.start()
        child.join()

    if __name__ == "__main__":
        shop.main()
        handler = logging.NullHandler()
        (handler.setFormatter if isinstance(shop.mask, logging.Formatter) else handler.addFilter)(shop.mask)
        handler.filters += shop.LATER
        logbraid.setup_logging(level="INFO", handlers=[handler])
        start(int(sys.argv[2]))
"""
Run = Callable[..., Any]


@pytest.fixture
def run(script: Any) -> Run:
    """Returns the child's record, the number of copies that the child runs, and stderr."""
    def run(*lines: str, method: str = "spawn", depth: int = 0) -> tuple[Any, int, str]:
        Path("settings.py").write_text("KEY = None")
        Path("shop.py").write_text(SHOP + "\n".join(lines))
        done = script(JOB, method, str(depth))
        record, copies = done.stdout.splitlines()
        return json.loads(record), int(copies), done.stderr

    return run


@pytest.mark.parametrize("method, depth", [("spawn", 0), ("forkserver", 0), ("spawn", 1)])
def test_secrets_of_parent_and_child_are_hidden(run: Run, method: str, depth: int) -> None:
    work = "def work(): SECRETS.add('own'); log.info('keys hunter2 and own')"
    record, _, stderr = run(work, method=method, depth=depth)
    assert (record["msg"], stderr) == ("keys *** and ***", "")


@pytest.mark.parametrize("lines", [
    ["def mask(record): return hide(record, [settings.KEY])", "def main(): settings.KEY = 'hunter2'"],
    ["class Config: key = None", "def mask(record): return hide(record, [Config.key])",
     "def main(): Config.key = 'hunter2'"],
    ["def mask(record, secrets=SECRETS): return hide(record, secrets)"],
    ["class Redactor:", " def mask(self, record): return hide(record, SECRETS)", "mask = Redactor().mask"],
    ["class Vault:", " def secrets(self): return SECRETS", "VAULT = Vault()",
     "def mask(record): return hide(record, VAULT.secrets())"],
    ["import functools", "@functools.lru_cache(None)", "def known(): return sorted(SECRETS)",
     "def mask(record): return hide(record, known())"],
    ["trial = contextvars.ContextVar('trial', default='')",
     "def mask(record): return hide(record, [trial.get(), *SECRETS])"],
    ["class Mask(logging.Formatter):",
     "    def format(self, record): return ' '.join('#' if w in SECRETS else w for w in record.getMessage().split())",
     "mask = Mask()"],
], ids=["module", "class", "default", "bound method", "helper object",
        "cached function", "ContextVar", "formatter"])
def test_places_of_state(run: Run, lines: list[str]) -> None:
    record, _, stderr = run(*lines)
    assert (record["msg"], stderr) == ("key ***", "")


def test_traceback_and_nested_field_are_hidden(run: Run) -> None:
    record, _, _ = run("def mask(record):",
                       "    record.user.update({key: '-' for key, value in record.user.items() if value in SECRETS})",
                       "    return hide(record, SECRETS)",
                       "def work():",
                       "    user = {'key': 'hunter2', 'name': 'bob'}",
                       "    log.error('failed', exc_info=ValueError('bad hunter2'), extra={'user': user})")
    assert (record["error"], record["fields"]["user"]) == ("ValueError: bad ***", {"key": "***", "name": "bob"})
    assert "hunter2" not in json.dumps(record)


def test_later_filter_still_gets_the_arguments(run: Run) -> None:
    record, _, _ = run("def by_key(record):",
                       "    if isinstance(record.args, dict): record.args = {**record.args, 'pin': '***'}",
                       "    return True",
                       "def mask(record):",
                       "    for secret in SECRETS: record.msg = record.msg.replace(secret, '***')",
                       "    return True",
                       "LATER = [by_key]",
                       "def work(): log.info('key hunter2 pin %(pin)s', {'pin': 4711})")
    assert record["msg"] == "key *** pin ***"


def test_edits_of_the_copy_are_ignored(run: Run) -> None:
    record, _, _ = run("def mask(record):",
                       "    record.msg, record.secrets = '[shop] ' + record.msg, len(SECRETS)",
                       "    record.user['id'] += 1",
                       "    return not SECRETS",
                       "def work(): log.info('row', extra={'user': {'id': 1}})")
    assert (record["msg"], record["fields"]) == ("[shop] row", {"user": {"id": 2}, "secrets": 0})


@pytest.mark.parametrize("line", ["main()", "mask.logbraid_masks = False"], ids=["same state", "marked"])
def test_no_copy_runs(run: Run, line: str) -> None:
    assert run(line)[1:] == (0, "")


@pytest.mark.parametrize("value", ["open(__file__)", "list(range(20_000))", "queue.Queue(5)", "'x' * 70_000"])
def test_state_that_cannot_be_copied_warns(run: Run, value: str) -> None:
    _, copies, stderr = run(f"DATA = {value}", "def mask(record): return DATA and hide(record, SECRETS)")
    assert copies == 0
    assert "the filter mask cannot be pickled with its globals" in stderr


def test_singleton_of_the_child_keeps_its_state(run: Run) -> None:
    record, _, _ = run("class Vault:",
                       "    only = None",
                       "    def __new__(cls):",
                       "        cls.only = cls.only or super().__new__(cls)",
                       "        return cls.only",
                       "    def __init__(self): self.secrets = []",
                       "VAULT = Vault()",
                       "def main(): VAULT.secrets.append('hunter2')",
                       "def mask(record): return hide(record, VAULT.secrets)",
                       "def work(): log.info('key hunter2 of %d', len(VAULT.secrets))")
    assert record["msg"] == "key *** of 0"


@pytest.mark.parametrize("change, message, want", [
    ("[:8]", "key hunter2", "key ***"),
    (r".replace('\n', r'\n')", r"key\nhunter2", "key\\***"),
    (" + ' hunt'", "key hunter2", "key *** hunt"),
])
def test_secret_that_the_filter_also_cuts_or_escapes(run: Run, change: str, message: str, want: str) -> None:
    record, _, _ = run("def mask(record):", " hide(record, SECRETS)", f" record.msg = record.getMessage(){change}",
                       " return True", f"def work(): log.info('{message}')")
    assert record["msg"] == want


@pytest.mark.parametrize("method", ["spawn", "forkserver"])
def test_mask_of_the_guide_hides_in_a_child_what_main_gives_it(script: Any, method: str) -> None:
    guide = Path(__file__).parents[3].joinpath("docs/guides/python.md").read_text("utf-8")
    done = script(guide.partition("# prices.py\n")[2].partition("logging.basicConfig")[0] + """
import json, multiprocessing, sys
from logbraid._transport import _pipe

def work():
    _pipe.wants_relay = lambda: True
    _pipe.send = lambda line, *_: print(json.loads(line)["msg"])
    logging.info("key %s", "hunter2")

if __name__ == "__main__":
    logging.basicConfig(level="INFO")
    logging.root.handlers[0].addFilter(Mask("hunter2"))
    logbraid.setup_logging(keep_handlers=True)
    child = multiprocessing.get_context(sys.argv[1]).Process(target=work)
    child.start()
    child.join()
""", method)
    assert done.stdout == "key ***\n"
