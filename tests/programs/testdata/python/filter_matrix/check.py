"""usage: check.py MODULE_DIR RELEASED_MODULE_DIR [FILTER...]

Compares the filters of handlers= with the two originals, plain logging and QueueListener, and with a release.
A cell is one filter, one process and one kind of call. Prints each cell that breaks a rule of faults, and then exits 1.
"""
from __future__ import annotations

import itertools
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Iterator

import program
from filters import FILTERS, HIDING, SECRET


class Cell:
    def __init__(self) -> None:
        self.passed: list[int] = []  # the indexes of the records that the handler got
        self.printed: list[str] = []  # their text
        self.logged: list[str] = []

    def alerts(self) -> bool:
        return any(index < program.ALERTS for index in self.passed)

    def texts_logged(self) -> int:
        """Count the messages, and the texts of exceptions."""
        return sum(bool(re.search("retry|row ", line)) + ("refused" in line) for line in self.logged)


def secrets(lines: list[str]) -> set[str]:
    return set(SECRET.findall("\n".join(lines)))


def differs(got: Cell, plain: Cell, queue: Cell) -> bool:
    """Report whether the originals agree on the records or on their text, and got does not."""
    return plain.passed == queue.passed != got.passed or plain.printed == queue.printed != got.printed


def faults(got: Cell, plain: Cell, queue: Cell, released: Cell) -> Iterator[str]:
    """The rules for a filter without the mark."""
    if secrets(got.logged) - secrets(released.logged):
        yield "the log has a secret that the release hides"
    if secrets(got.printed) - secrets(released.printed) - (secrets(plain.printed) & secrets(queue.printed)):
        yield "the handler prints a secret that the release and an original hide"
    if len(got.logged) != len(program.NUMBERS) or got.texts_logged() < released.texts_logged():
        yield "the log lacks a record, or a text that the release stores"
    if plain.alerts() and queue.alerts() and not got.alerts():
        yield "the handler gets no alert"
    originals = plain.passed, queue.passed
    is_mended = released.passed not in originals and got.passed in originals
    if got.printed != released.printed and not (differs(released, plain, queue) or is_mended):
        yield "the handler's output was right in the release, and has changed"


def faults_with_mark(got: Cell, plain: Cell, queue: Cell, has_trace: bool) -> Iterator[str]:
    if differs(got, plain, queue):
        yield "with the mark, the handler's output differs from both originals"
    if got.texts_logged() != len(program.NUMBERS) * (2 if has_trace else 1):
        yield "with the mark, the log lacks a text"


def measure(mode: str, names: list[str], module: str = "") -> dict[str, Cell]:
    cells = {"/".join(key): Cell() for key in itertools.product(names, program.PLACES, program.CALLS)}
    # The wrapper puts its own copy of the module first in PYTHONPATH.
    wrapper = ["logbraid", "run", "--quiet", "--", "env", f"PYTHONPATH={module}", f"MEASURED={module}"]
    command = [*(wrapper if module else []), sys.executable, str(Path(program.__file__).resolve()), mode, *names]
    with tempfile.TemporaryDirectory() as directory:
        handled = Path(directory, "handled")
        handled.touch()
        done = subprocess.run(command, cwd=directory, capture_output=True, text=True)
        if done.returncode:
            sys.exit(f"{mode} {module} has failed:\n{done.stderr[-3000:]}")
        for key, index, text in map(json.loads, handled.read_text().splitlines()):
            cells[key].passed.append(index)
            cells[key].printed.append(text)
        for line in Path(directory, "logs/app.jsonl").read_text("utf-8").splitlines() if module else ():
            record = json.loads(line)
            del record["run"]  # random, so it may contain any word
            cell = cells.get(record.get("logger"))
            if cell:
                cell.logged.append(json.dumps(record))
            elif SECRET.search(line):
                sys.exit(f"a report of {module} has a secret: {line}")
    return cells


def main(module: str, released_module: str, *chosen: str) -> bool:
    names = list(chosen or FILTERS)
    plain = measure("plain", names)
    queue = measure("queue", names)
    released = measure("logbraid", names, released_module)
    unmarked = measure("logbraid", names, module)
    marked = measure("marked", [name for name in names if name not in HIDING], module)
    found = []
    for key, got in unmarked.items():
        found += [(key, got, fault) for fault in faults(got, plain[key], queue[key], released[key])]
    for key, got in marked.items():
        found += [(key, got, fault) for fault in faults_with_mark(got, plain[key], queue[key], "+trace" in key)]
    for key, got, fault in found:
        print(f"{key}: {fault}. It got {got.passed};"
              f" plain {plain[key].passed}, queue {queue[key].passed}, release {released[key].passed}")
    print(f"{len(found)} faults in {len(unmarked)} cells without the mark and {len(marked)} with it")
    return bool(found)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
