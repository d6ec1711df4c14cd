"""Random conditions, each as a filter and as SQL."""

import json
import random
import re
import sqlite3
from datetime import datetime
from typing import Tuple
from zoneinfo import ZoneInfo

from records import FIELDS, JOBS, LEVELS, MESSAGES, NAMES, NUMBER_FIELDS, RECORDS_PER_JOB, START, STEP, TEXT_FIELDS

Condition = Tuple[str, str]

OPERATORS = ["=", "=", "!=", "<", "<=", ">", ">="]
PATTERNS = ["^/v[12]/", "(?i)ОЛЬГА", "ë|東", r"\\users", r"^.{3}$", "[<>&]", "(?i)pay$"]
GLOBS = ["/api/*", "*a*", "Z*", "*га", "*\\new", "*"]
WORDS = [text for text in NAMES + MESSAGES if len(text) > 2 and text == text.strip()]


def literal(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


class Conditions:
    def __init__(self, rng: random.Random, db: sqlite3.Connection) -> None:
        self.rng = rng
        self.values = {
            name: [value for value, in db.execute(f"select [{name}] from log where [{name}] not null")]
            for name in FIELDS
        }

    def expression(self, depth: int) -> Condition:
        if depth == 0 or self.rng.random() < 0.35:
            comparison = self.rng.choice([self.on_number, self.on_text, self.on_spelling, self.on_record])
            text, sql = comparison(self.rng.choice(OPERATORS))
            return text, f"coalesce({sql}, 0)"  # a comparison with a missing field is false
        left, left_sql = self.expression(depth - 1)
        right, right_sql = self.expression(depth - 1)
        operator = self.rng.choice(["and", "or", "and not", "or not"])
        return f"({left} {operator} {right})", f"({left_sql} {operator} {right_sql})"

    def on_number(self, operator: str) -> Condition:
        name = self.rng.choice(NUMBER_FIELDS)
        value, other = self.rng.sample(self.values[name], 2)
        millis = self.rng.randrange(900)
        return self.rng.choice([
            (f"{name}{operator}{value}", f"[{name}] {operator} number('{value}')"),
            (f"{name}={value},{other}", f"[{name}] in (number('{value}'), number('{other}'))"),
            (f"took_ms{operator}{millis / 1000}s", f"took_ms {operator} {millis}"),
        ])

    def on_text(self, operator: str) -> Condition:
        name = self.rng.choice(TEXT_FIELDS)
        value = self.rng.choice(self.values[name])
        other = self.rng.choice(NAMES)
        glob = self.rng.choice(GLOBS)
        pattern = self.rng.choice(PATTERNS)
        return self.rng.choice([
            (f"{name}{operator}{self.quote(value)}", f"[{name}] {operator} {literal(value)}"),
            (
                f"{name}!={self.quote(value)},{self.quote(other)}",
                f"[{name}] not in ({literal(value)}, {literal(other)})",
            ),
            (f"{name}={glob}", f"[{name}] glob {literal(glob)}"),
            (f"{name}~'{pattern}'", f"[{name}] regexp {literal(pattern)}"),
            (f"tags={self.quote(other)}", f"exists(select 1 from json_each(tags) where value = {literal(other)})"),
        ])

    def on_spelling(self, operator: str) -> Condition:
        """Compare a field whose values are written in two ways."""
        qty = self.rng.choice(self.values["qty"])
        due = self.rng.choice(self.values["due"])
        return self.rng.choice([
            (f"qty{operator}{qty}", f"cast(qty as integer) {operator} {qty}"),
            (f"due{operator}{self.quote(due)}", f"datetime(due) {operator} datetime({literal(due)})"),
        ])

    def on_record(self, operator: str) -> Condition:
        word = self.rng.choice(WORDS)
        level = self.rng.randrange(len(LEVELS))
        time = self.time()
        return self.rng.choice([
            (self.quote(self.rng.choice([word, word.lower()])), f"words regexp {literal('(?i)' + re.escape(word))}"),
            (f"level{operator}{LEVELS[level]}", f"level {operator} {level}"),
            (f"time{operator}{self.format_time(time)}", f"time {operator} {time}"),
            ("ok=True", "ok = 1"),
        ])

    def quote(self, text: str) -> str:
        return json.dumps(text, ensure_ascii=self.rng.random() < 0.2)

    def time(self) -> int:
        return START + self.rng.randrange(JOBS * RECORDS_PER_JOB) * STEP

    def format_time(self, time: int) -> str:
        return datetime.fromtimestamp(time, ZoneInfo(self.rng.choice(["UTC", "Asia/Kolkata"]))).isoformat()
