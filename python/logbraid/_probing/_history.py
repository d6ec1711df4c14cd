"""Remembers what each custom formatter has returned to its handler, which saves extra calls of the formatter.

A formatter that has never returned any text prints by itself, so an extra call would reach the program's console.
"""
from __future__ import annotations

import logging
import weakref
from typing import Any, Callable, Hashable

_MAX_ANSWERS = 256  # for one formatter


class History:
    def __init__(self) -> None:
        self.has_text = False  # whether the formatter has ever returned any
        self.is_called = False  # whether a handler of this process has called it
        self.silent_levels: set[int] = set()  # for which our own first call has returned no text
        self._answers: dict[Hashable, bool] = {}
        self._last: tuple[float | None, str] = (None, "")  # a record's time, and the output for that record

    def recall(self, question: Hashable, find_out: Callable[[], bool]) -> bool:
        """Answer a question about the layout only once. What is masked by value can change, and is never recalled."""
        answer = self._answers.get(question)
        if answer is None:
            if len(self._answers) >= _MAX_ANSWERS:
                self._answers.clear()
            answer = self._answers[question] = find_out()
        return answer

    def take_output(self, record: logging.LogRecord) -> str | None:
        """Return what the formatter has returned to a handler for a record. Copies of a record share its float."""
        (created, output), self._last = self._last, (None, "")
        return output if created is record.created else None

    def note_output(self, record: logging.LogRecord, output: object) -> None:
        self.has_text = self.has_text or is_text(output)
        self.is_called = True
        if type(output) is str:
            self._last = record.created, output


_histories: dict[int, tuple[History, object]] = {}  # by the formatter's id, with the reference that removes the entry


def of(formatter: Any) -> History:
    key = id(formatter)
    if key not in _histories:
        remove = _histories.pop  # the module's globals may be gone when the formatter ends
        try:
            reference: object = weakref.ref(formatter, lambda _: remove(key, None))
        except TypeError:  # it has __slots__
            reference = formatter
        _histories.setdefault(key, (History(), reference))
    return _histories[key][0]


def is_text(output: object) -> bool:
    return output is not None and not (isinstance(output, (str, bytes)) and (not output or output.isspace()))
