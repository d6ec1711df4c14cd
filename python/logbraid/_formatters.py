"""Turns a formatter of the program into a filter, so that the log hides what the formatter hides.

The formatter gets copies of the record, with a twin in place of each text that its output lacks; see _twin.py.
A text that the formatter omits whatever it says is tried as a message instead, since the log will show it.

A formatter that fails on a record hides nothing in it: logging prints the message of such a record to stderr.
"""
from __future__ import annotations

import json
import logging
from typing import Any, Callable, Dict, Optional

from . import _filter_copy, _filters, _mark, _signals, _text, _twin
from ._encode import NOT_EXTRA, safe_str, whole_value, without_methods

_Members = Dict[Any, Any]
_ShowMembers = Callable[[_Members], Optional[str]]

# Packages whose formatters only lay a record out.
_STOCK = frozenset("""builtins logging absl celery colorlog coloredlogs dill django gunicorn kombu optuna _pytest
    pythonjsonlogger rich structlog tornado traitlets uvicorn""".split())
_HARMLESS_METHODS = frozenset(["__init__", "converter", "formatTime"])  # they never get a record's text
_NOT_FIELDS = NOT_EXTRA | {"_logger", "_name"}  # structlog attaches those two for its formatter
_MAX_DEPTH = 8  # a dict that lies deeper counts as one text
_REPEATS = 12  # a formatter that suppresses repeats may allow the first ten
_UNSEEN = " qjzx"  # makes a text new to such a formatter

layouts: set[type] = {type(None), logging.Formatter}  # classes of formatters that are known not to mask


def may_mask(formatter: Any) -> bool:
    kind = type(formatter)
    if kind in layouts or not _mark.may_mask(formatter):
        return False
    for each in kind.__mro__:
        if not _is_stock(each):
            if any(hasattr(value, "__get__") and not name.startswith("__") and name not in _HARMLESS_METHODS
                   or name == "__getattr__" for name, value in vars(each).items()):
                return True
    if hasattr(formatter, "processors"):  # structlog's
        return not all(map(_is_stock, [*formatter.processors, *(getattr(formatter, "foreign_pre_chain", None) or ())]))
    if not issubclass(kind, logging.Formatter):
        return not _is_stock(kind)
    layouts.add(kind)
    return False


def _is_stock(thing: object) -> bool:
    return (getattr(thing, "__module__", None) or "").partition(".")[0] in _STOCK


class Mask(_mark.Wrapper):
    """The filter that stands for a formatter."""

    def filter(self, record: logging.LogRecord) -> bool:
        _Trial(self.wrapped, record).mask(record)
        return True

    def __reduce__(self) -> tuple[Any, ...]:
        if hasattr(type(self.wrapped), "__getattr__"):  # which would recurse when pickle asks the empty object
            return _restore, (type(self.wrapped), vars(self.wrapped))
        return Mask, (self.wrapped,)


def _restore(kind: type, attributes: dict[str, Any]) -> Mask:
    return Mask(_filter_copy.instance(kind, attributes))


def _copy(formatter: Any) -> Any:
    """Copy a formatter, so that its line counter, or a format that it sets for each level, stays as it is."""
    kind: Any = type(formatter)
    if hasattr(kind, "__del__") or hasattr(kind, "__slots__") or kind.__new__ is not object.__new__:
        return formatter
    new = _filter_copy.instance(kind, vars(formatter))
    if "_style" in vars(new):
        new._style = _filter_copy.instance(type(new._style), vars(new._style))
    return new


def _plain(value: object) -> Any:
    """Return a value as the log would store it."""
    return value if type(value) in (str, int, float) else json.loads(whole_value(value))


def _as_text(value: object) -> str:
    plain = _plain(value)
    return json.dumps(plain, ensure_ascii=False) if isinstance(plain, (dict, list)) else safe_str(plain)


def _omits_type(members: _Members, key: Any, other: str, show: _ShowMembers) -> bool:
    """Report whether a formatter omits any value of a member's type, as one does that prints only scalars."""
    value = members[key]
    if isinstance(value, str):
        return False
    for kind in dict, list, tuple, set, frozenset:
        if isinstance(value, kind):
            out = show({**members, key: kind({_twin.WORD: _twin.WORD})})
            return out is not None and not _twin.has_twin(out)
    # No twin can be made of any other type, so the value itself goes under the neutral key.
    return not _twin.has_twin(show({**members, other: value})) and _twin.has_twin(show({**members, other: other}))


class _Trial:
    """Finds out what a formatter hides in one record."""

    def __init__(self, formatter: Any, record: logging.LogRecord) -> None:
        self._formatter = formatter
        self._record = _filters.copy_record(record)
        vars(self._record).update(exc_info=None, exc_text=None, stack_info=None)
        self._only_message = False  # whether the formatter's format string is replaced
        self._letters = ""  # of the output for the record
        self._calls = 1  # how often _show gives the record to one copy of the formatter

    def mask(self, record: logging.LogRecord) -> None:
        text = _text.of(record)
        fields = {key: value for key, value in vars(record).items() if key not in _NOT_FIELDS}
        if "getMessage" in fields:
            fields = without_methods(fields)
        out = self._show({})
        if out is None:
            fields = {key: _plain(value) for key, value in fields.items()}
            out = self._simplify(record, text.message, fields)
        if fields or not isinstance(record.msg, str):
            self._letters = _twin.letters(out or "") + " " + _twin.letters(_twin.unescape(out or ""))
        if out is not None and text.message not in out:
            self._mask_message(record, text.message, out)
        if text.exception:
            masked = self._in_place(text.exception, self._as_exception(record))
            if masked != text.exception:
                _text.set_exception(record, masked)
        if text.stack:
            record.stack_info = self._in_place(text.stack, lambda stack: self._show({"stack_info": stack}))
        if fields:
            vars(record).update(self._hidden(fields, self._show, 0))

    def _show(self, changes: _Members) -> str | None:
        record = _filters.copy_record(self._record)
        vars(record).update(changes)
        try:
            formatter = _copy(self._formatter)
            if self._only_message and formatter is not self._formatter and "_style" in vars(formatter):
                formatter._style = logging.PercentStyle("%(message)s")
            for _ in range(self._calls - 1):
                formatter.format(_filters.copy_record(record))
            return str(formatter.format(record))
        except Exception as error:
            _signals.reraise(error)
            return None

    def _masked(self, text: str, show: _twin.Show, out: str | None = None) -> str | None:
        """Do as _twin.masked, but allow for a formatter that has seen the text before, and suppresses repeats."""
        masked = _twin.masked(text, show, out)
        if masked in (None, text) or not self._suppresses_repeats(show):
            return masked
        unseen = _twin.masked(text, lambda new: show(new + _UNSEEN))
        vars(self._record).update(msg=_UNSEEN, args=())  # or the formatter would show none of the fields
        return masked if unseen is None else unseen

    def _suppresses_repeats(self, show: _twin.Show) -> bool:
        self._calls = _REPEATS
        out = show(_twin.WORD)
        self._calls = 1
        return out is not None and not _twin.has_twin(out)

    def _as_message(self, text: str) -> str | None:
        return self._show({"msg": text, "args": ()})

    def _as_exception(self, record: logging.LogRecord) -> _twin.Show:
        def show(text: str) -> str | None:
            exc_info = _text.exc_info_with(record, text)
            return self._show({"exc_info": exc_info, "msg": "", "args": ()})

        return show

    def _simplify(self, record: logging.LogRecord, message: str, fields: _Members) -> str | None:
        """Remove the usual causes of a failure: arguments that do not fit, odd values, a missing field."""
        vars(self._record).update(fields, msg=message, args=())
        out = self._show({})
        if out is None and record.exc_info:  # the handler may get only such records
            self._record.exc_info = _text.exc_info_with(record, "")
            out = self._show({})
        if out is None:
            self._only_message = True
            out = self._show({})
        return out

    def _mask_message(self, record: logging.LogRecord, message: str, out: str) -> None:
        members: Any = record.msg
        if type(members) is dict and _twin.has_twin(self._show({"msg": {**members, _twin.WORD: _twin.WORD}})):
            hidden = self._hidden(members, lambda new: self._show({"msg": new}), 0)
            if hidden:
                vars(record).update(msg={**members, **hidden})
            return
        masked = self._masked(message, self._as_message, out)
        if masked is None and not _twin.shows(out, message) and self._as_message(_twin.WORD) is None:
            masked = self._by_arguments(record, message)
        if masked not in (None, message):
            _text.set_message(record, str(masked))

    def _by_arguments(self, record: logging.LogRecord, message: str) -> str:
        """Mask the message of a formatter that needs its arguments, as that of Uvicorn's access log does."""
        if type(record.args) is not tuple:
            return message
        arguments = list(record.args)
        for index, value in enumerate(record.args):
            if isinstance(value, str):
                before, after = record.args[:index], record.args[index + 1:]
                masked = self._masked(value, lambda new: self._show({"args": (*before, new, *after)}))
                arguments[index] = value if masked is None else masked
        changed = _filters.copy_record(record)
        changed.args = tuple(arguments)
        return _text.message(changed)

    def _in_place(self, text: str, show: _twin.Show) -> str:
        """Mask a text as the formatter does in the place that show fills, or else as it would in a message."""
        for place in show, self._as_message:
            out = place(text)
            if out is not None and text in out:
                return text
            masked = self._masked(text, place, out)
            if masked is not None:
                return masked
        return text

    def _hidden(self, members: _Members, show: _ShowMembers, depth: int) -> _Members:
        """Return the replacements for those members of a dict, such as a record's fields, that the formatter hides."""
        texts = {key: _as_text(value) for key, value in members.items()
                 if value is not None and type(value) is not bool and key != "exc_info"}  # structlog's request
        doubtful = {key: text for key, text in texts.items()
                    if _twin.letters(text) and _twin.letters(f"{key} {text}") not in self._letters}
        if not doubtful or self._omits_and_passes(members, doubtful, show):
            return {}
        masked = {key: self._member(members, key, show, depth) for key in doubtful}
        return {key: value for key, value in masked.items() if value is not members[key]}

    def _omits_and_passes(self, members: _Members, texts: dict[Any, str], show: _ShowMembers) -> bool:
        """Report, with two calls for all members, that the formatter neither shows them nor masks them in a message."""
        twins = {key: {_twin.WORD: _twin.WORD} if isinstance(members[key], dict) else _twin.WORD for key in texts}
        out = show({**members, **twins, _twin.WORD: _twin.WORD})
        if out is None or _twin.has_twin(out):
            return False
        joined = " ".join(texts.values())
        return _twin.letters(joined) in _twin.letters(self._as_message(joined) or "")

    def _member(self, members: _Members, key: Any, show: _ShowMembers, depth: int) -> Any:
        def place(new: object) -> str | None:
            return show({**members, key: new})

        value = members[key]
        if isinstance(value, dict) and depth < _MAX_DEPTH and _twin.has_twin(place({**value, _twin.WORD: _twin.WORD})):
            hidden = self._hidden(value, place, depth + 1)
            return {**value, **hidden} if hidden else value
        with_twin = place(_twin.WORD)
        other = "_" + _twin.WORD if str(key).startswith("_") else _twin.WORD  # JSON formatters omit all private keys
        if with_twin is not None and not _twin.has_twin(with_twin) and _twin.has_twin(show({**members, other: other})):
            return _twin.HIDDEN  # the formatter shows any other key, so it hides this one
        text = _as_text(value)
        is_shown = _twin.has_twin(with_twin) and not _omits_type(members, key, other, show)
        masked = self._masked(text, place, show(members)) if is_shown else None
        if masked is None:
            masked = self._masked(text, self._as_message)
        if masked is None or masked == text:
            return value
        is_other_form = not isinstance(value, str) and _twin.shows(masked, safe_str(value, repr))  # as of a date
        return value if is_other_form else masked
