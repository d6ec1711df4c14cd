"""Runs the table of formatters that the rule in Go is held to as well. The table explains its members."""
from __future__ import annotations

import json
import logging
import re
from pathlib import Path
from typing import Any

import pytest

import logbraid
from formatters import extras
from test_formatters import handler_with

TABLE = Path(__file__).resolve().parents[3] / "tests/secrets/testdata/formatter_cases.json"
CASES = {case["name"]: case for case in json.loads(TABLE.read_text("utf-8"))["cases"]}


def edited(text: str, edit: list[str] | None) -> str:
    return re.sub(edit[0], edit[1], text) if edit else text


class Described(logging.Formatter):
    def __init__(self, description: dict[str, Any]) -> None:
        super().__init__()
        self.description = description

    def value(self, key: str, value: object) -> object:
        notation = self.description.get("numbers", {}).get(key)
        if notation and type(value) in (int, float):
            value = notation["format"] % (value / notation["divisor"])
        edits = self.description.get("values", {})
        text = edited(edited(str(value), edits.get("*")), edits.get(key))
        return value if text == str(value) else text

    def format(self, record: logging.LogRecord) -> str:
        omit = self.description.get("omit", ())
        fields = {key: self.value(key, value) for key, value in extras(record).items() if key not in omit}
        message = edited(record.getMessage(), self.description.get("message"))
        line = {
            "message": lambda: message,
            "pairs": lambda: message + "".join(f" {key}={fields[key]}" for key in sorted(fields)),
            "json": lambda: json.dumps({**fields, "msg": message}, sort_keys=True, ensure_ascii=False, default=str),
        }[self.description["layout"]]()
        return edited(line, self.description.get("line"))


@pytest.mark.parametrize("name", CASES)
def test_case(logged: list[Any], name: str) -> None:
    case = CASES[name]
    logbraid.setup_logging()
    log = logging.getLogger("shop")
    for level in logging.INFO, logging.CRITICAL:  # with the second, only logbraid calls the formatter
        log.handlers = [handler_with(Described(case["formatter"]), level)]
        for _ in range(2):
            log.info(case["message"], extra=case["fields"])
    want = {"msg": case["message"], **case["fields"], **case["stored"]}
    assert [{"msg": each["msg"], **each.get("fields", {})} for each in logged] == [want] * 4
