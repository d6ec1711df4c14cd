"""How often logbraid calls a custom formatter, and that saving calls changes no record."""
from __future__ import annotations

import json
import logging
import random
import re
from typing import Any

import pytest

import logbraid
from formatters import HARMLESS, MASKING, MASKING_KEYS, SECRET, after, custom, extras, hide, logfmt
from logbraid._masking import _formatters
from logbraid._probing import _hidden_fields, _twin
from test_formatters import handler_with, messages


def with_fields(record: Any) -> str:
    return record.getMessage() + "".join(f" {key}={value}" for key, value in extras(record).items())


@pytest.mark.parametrize("show, marked, want", [
    (with_fields, False, 0),
    (lambda record: json.dumps({"msg": record.getMessage(), **extras(record)}), False, 0),
    (lambda record: record.getMessage(), False, 1),
    (lambda record: f"[{getattr(record, 'table', '-')}] {record.getMessage()}", False, 2),
    (lambda record: record.getMessage(), True, 0),
], ids=["pairs", "JSON", "no fields", "one field without its key", "marked"])
def test_extra_calls_for_a_record(logged: list[Any], show: Any, marked: bool, want: int) -> None:
    calls = []
    formatter = custom(lambda self, record: calls.append(record) or show(record))
    if marked:
        formatter.logbraid_masks = False
    logbraid.setup_logging(handlers=[handler_with(formatter)])
    for rows in 120, 7:
        calls.clear()
        logging.info("loaded", extra={"rows": rows, "took": 0.25, "table": "orders"})
    assert len(calls) - 1 == want


@pytest.mark.parametrize("result", ["", "\n", None])
def test_formatter_that_prints_by_itself_gets_no_extra_call(logged: list[Any], result: Any) -> None:
    printed = []
    handler = logging.Handler()
    handler.emit = lambda record: handler.format(record)
    handler.setFormatter(custom(lambda self, record: printed.append(with_fields(record)) or result))
    handler.setLevel(logging.INFO)
    logbraid.setup_logging("DEBUG", handlers=[handler])
    logging.info("started", extra={"table": "orders"})
    logging.debug("below its level")
    logging.error("failed", exc_info=OSError("no route"))
    assert printed == ["started table=orders", "failed"]
    assert messages(logged) == ["started", "below its level", "failed"]
    assert (logged[0]["fields"], logged[2]["error"]) == ({"table": "orders"}, "OSError: no route")


def test_printing_formatter_that_no_handler_calls_gets_one_call(logged: list[Any]) -> None:
    printed = []
    formatter = custom(lambda self, record: printed.append(record.getMessage()) or "")
    logbraid.setup_logging(handlers=[handler_with(formatter, logging.CRITICAL)])
    for _ in range(3):
        logging.info("row", extra={"table": "orders"})
    assert len(printed) == 1 and printed != ["row"]


@pytest.mark.parametrize("level, first", [(logging.INFO, ["start"]), (logging.CRITICAL, [])])
def test_formatter_that_returns_nothing_for_a_secret_still_masks(logged: list[Any], level: int, first: Any) -> None:
    logbraid.setup_logging(handlers=[handler_with(after(lambda text: "" if SECRET in text else text), level)])
    for message in [*first, SECRET]:
        logging.info(message)
    assert messages(logged) == [*first, "***"]


def test_secret_that_is_registered_later_is_masked_in_an_omitted_field(logged: list[Any]) -> None:
    secrets = ["unused"]
    logbraid.setup_logging(handlers=[handler_with(after(lambda text: re.sub("|".join(secrets), "***", text)))])
    for _ in range(2):
        logging.info("m", extra={"note": SECRET, "rows": 7})
        secrets.append(SECRET)
    assert [each["fields"]["note"] for each in logged] == [SECRET, "***"]


def test_fields_that_are_shown_later_are_masked_by_their_key(logged: list[Any]) -> None:
    verbose = []

    def format(self: Any, record: Any) -> str:
        fields = {key: "xxx" if key == "pin" else value for key, value in extras(record).items()}
        return f"{record.getMessage()} {logfmt(fields) if verbose else ''}"

    logbraid.setup_logging(handlers=[handler_with(custom(format))])
    for _ in range(2):
        logging.info("m", extra={"pin": "s3cret"})
        verbose.append(True)
    assert [each["fields"]["pin"] for each in logged] == ["s3cret", "***"]


# None keeps state: the full rule would see such a formatter one call later than the cheap check does.
FORMATTERS = {
    **{name: HARMLESS[name] for name in ("colour", "cut", "JSON", "logfmt", "scalar fields only", "upper case")},
    **{name: MASKING[name] for name in ("pattern", "known secret", "and cuts", "and omits lists", "whole line")},
    **{"keys, " + name: MASKING_KEYS[name] for name in ("JSON", "logfmt")},
    "pairs": lambda: custom(lambda self, record: hide(with_fields(record))),
    "compact JSON": lambda: custom(
        lambda self, record: hide(json.dumps({"msg": record.getMessage(), **extras(record)}, separators=(",", ":")))),
    "one field": lambda: custom(
        lambda self, record: f"{getattr(record, 'user', '-')}: {record.getMessage()}".replace(SECRET, "x")),
}


@pytest.mark.parametrize("name", FORMATTERS)
def test_cheap_check_passes_no_record_that_the_full_rule_masks(logged: list[Any], monkeypatch: Any, name: str) -> None:
    generator = random.Random(name)
    words = ["ada", "rows", "7", "20", "INFO", "Zoë", "a/b", '"q"', "*", "user=ada", SECRET, "password=" + SECRET]
    cheap = _formatters.Mask._hides_nothing
    passed = []

    def check(*arguments: Any) -> bool:
        """Note the cheap answer, and let the full rule run in any case."""
        passed.append(cheap(*arguments))
        return False

    def text() -> str:
        return " ".join(generator.choices(words, k=generator.randrange(1, 4)))

    def value() -> Any:
        return generator.choice([text(), text(), generator.randrange(30), 0.256, True, [text()], {"password": text()}])

    monkeypatch.setattr(_formatters.Mask, "_hides_nothing", check)
    logbraid.setup_logging(handlers=[handler_with(FORMATTERS[name]())])
    for _ in range(300):
        keys = generator.sample(["user", "took", "password", "note"], generator.randrange(4))
        message, fields = text(), {key: value() for key in keys}
        logging.info(message, extra=fields)
        if passed[-1]:
            assert (logged[-1]["msg"], logged[-1].get("fields", {})) == (message, fields)
    assert sum(passed) > 10


def test_lacking_members_are_those_whose_letters_do_not_follow_their_key() -> None:
    generator = random.Random(1)
    parts = ["user", "User_", "ada", "7", "-", "?", "Zoë", "Zo\\u00eb", "ß", "SS", "%41", "a", "\x1b[36m", "\x1b[0m"]

    def text() -> str:
        return "".join(generator.choices(parts, k=generator.randrange(1, 3)))

    shown = 0
    for _ in range(3000):
        key, value = text(), text()
        out = generator.choice(["=", ": ", '": "', ""]).join(generator.choice([each, text()]) for each in (key, value))
        has_pair = f"{key}={value}" in out or f'{key}": "{value}' in out
        has_letters = _twin.letters(f"{key} {value}") in _twin.all_letters(out)
        want = has_pair or (has_letters if any(map(str.isalnum, value)) else value in out)
        assert _hidden_fields.lacking({key: value}, out) == ({} if want else {key: value}), f"in {out!r}"
        shown += want
    assert 500 < shown < 2500


@pytest.mark.parametrize("shown, want", [('{"a":[1,"Zo\\u00eb"],"b":2}', []), ('{"a":[1,"***"],"b":2}', ["cart"]),
                                         ('{"a":[1,"Zo', ["cart"])], ids=["reordered", "masked", "cut"])
def test_nested_value_is_compared_as_json(shown: str, want: list[str]) -> None:
    assert list(_hidden_fields.lacking({"cart": {"b": 2, "a": [1, "Zoë"]}}, '{"cart":' + shown)) == want
