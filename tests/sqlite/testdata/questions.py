"""`questions.py SEED COUNT URL` asks logbraid and SQLite about what records.py has logged. URL is the page of a."""

import json
import math
import random
import shlex
import sqlite3
import subprocess
import sys
from datetime import datetime
from fractions import Fraction
from itertools import zip_longest
from typing import Any, Dict, Iterable, List, Tuple

import logbraid
from conditions import Conditions
from records import NUMBER_FIELDS, TEXT_FIELDS, load

Answers = Tuple[List[Any], List[Any]]  # logbraid's and SQLite's

KINDS = ["logs", "tail", "read", "sort", "related", "every", "by"]
FUNCTIONS = "count distinct sum avg min max span first last p0 p7 p50 p99.9".split()
EXACT_PERCENTILE_LIMIT = 1024


def aggregate(function: str, values: List[Any]) -> Any:
    """Aggregate values that are in the order of time. SQLite has no percentiles, and its sums overflow."""
    if function == "count":
        return len(values)
    if function == "distinct":
        return len(set(values))
    if not values:
        return None
    if function.startswith("p"):
        rank = math.ceil(Fraction(function[1:]) * len(values) / 100)
        return float(sorted(values)[max(1, rank) - 1])
    total = sum(values) if all(isinstance(value, int) for value in values) else math.fsum(values)
    return {
        "sum": total,
        "avg": total / len(values),
        "min": min(values),
        "max": max(values),
        "span": max(values) - min(values),
        "first": values[0],
        "last": values[-1],
    }[function]


def is_close(got: Any, want: Any, function: str, count: int) -> bool:
    if got is None or not isinstance(want, float):
        return False
    is_estimate = function.startswith("p") and count > EXACT_PERCENTILE_LIMIT
    return math.isclose(got, want, rel_tol=0.01 if is_estimate else 1e-11)


class Question:
    """A random selection of records. The method ask_KIND asks both sides about it."""

    def __init__(self, kind: str, db: sqlite3.Connection, conditions: Conditions, url: str) -> None:
        self.db = db
        self.conditions = conditions
        self.rng = rng = conditions.rng
        self.call = ""  # for the report of a difference

        self.sources = [rng.choice(["a", url])]
        self.scope = "job % 2 = 0"
        if kind != "tail" and rng.random() < 0.4:
            self.sources.append("b")
            self.scope = "1"
        text, self.where = conditions.expression(2)
        self.options = {"filter": text + " logger=shop"}
        if rng.random() < 0.3:
            self.options["job"], jobs = rng.choice([("last", "job >= 2"), ("previous", "job < 2")])
            self.scope += " and " + jobs
        self.where += " and " + self.scope

        since = conditions.time()
        until = since + 40000
        if rng.random() < 0.3:
            self.options["since"] = conditions.format_time(since)
            self.where += f" and time >= {since}"
        if kind != "read" and rng.random() < 0.3:
            self.options["until"] = conditions.format_time(until)
            self.where += f" and time < {until}"

    def run(self, *args: str) -> bytes:
        command = ["logbraid", *args, "--json"]
        command += [f"--dir={source}" for source in self.sources]
        command += [f"--{name}={value}" for name, value in self.options.items()]
        self.call = shlex.join(command)
        result = subprocess.run(command, capture_output=True)
        if result.returncode != 0:
            sys.exit(f"{self.call}: exit code {result.returncode}\n{result.stderr.decode()}")
        return result.stdout

    def logs(self, *args: str) -> List[Any]:
        return [json.loads(line) for line in self.run("logs", *args).splitlines()]

    def ids(self, records: Iterable[Any]) -> List[int]:
        """One source keeps the order of logging. SQL cannot express the order of a merge."""
        ids = [record["n"] for record in records]
        return ids if len(self.sources) == 1 else sorted(ids)

    def select_ids(self, where: str) -> List[int]:
        return [n for n, in self.db.execute(f"select n from log where {where} order by n")]

    def ask_logs(self) -> Answers:
        return self.ids(self.logs()), self.select_ids(self.where)

    def ask_tail(self) -> Answers:
        return self.ids(self.logs("--tail=700")), self.select_ids(self.where)[-700:]

    def ask_read(self) -> Answers:
        options = dict(self.options, columns=self.rng.choice([None, ["n", "req.city"]]))
        self.call = f"logbraid.read({self.sources}, **{options})"
        return self.ids(logbraid.read(self.sources, **options)), self.select_ids(self.where)

    def ask_sort(self) -> Answers:
        name = self.rng.choice([name for name in NUMBER_FIELDS if "." not in name])
        sql = f"select [{name}] from log where {self.where} and [{name}] not null order by 1 desc limit 20"
        return [record[name] for record in self.logs("--sort", name)], [value for value, in self.db.execute(sql)]

    def ask_related(self) -> Answers:
        name = self.rng.choice(NUMBER_FIELDS + TEXT_FIELDS)
        where = f"{self.scope} and [{name}] in (select [{name}] from log where {self.where})"
        return self.ids(self.logs("--related", name)), self.select_ids(where)

    def ask_every(self) -> Answers:
        zone = self.rng.choice(["Europe/Berlin", "Asia/Kathmandu", "America/St_Johns"])
        every = self.rng.choice(["1h", "1d"])
        text, sql = self.conditions.expression(1)
        rows = json.loads(self.run("query", "count", f"count_if({text})", "--tz", zone, "--every", every))
        got = [(datetime.fromisoformat(row.pop("time")).timestamp(), *row.values()) for row in rows]
        columns = f"bucket_start(time, '{zone}', '{every}'), count(*), sum({sql})"
        return got, self.db.execute(f"select {columns} from log where {self.where} group by 1 order by 1").fetchall()

    def ask_by(self) -> Answers:
        name = self.rng.choice(NUMBER_FIELDS)
        by = self.rng.choice(["status", "oid", "ok", "gain"] + TEXT_FIELDS)
        groups: Dict[Any, List[Any]] = {}
        for key, value in self.db.execute(f"select [{by}], [{name}] from log where {self.where} order by time, n"):
            groups.setdefault(key, []).extend([] if value is None else [value])

        got, want = [], []
        for row in json.loads(self.run("query", *[f"{function}({name})" for function in FUNCTIONS], "--by", by)):
            key = row[by]
            values = groups.pop(key, None)
            if values is None:
                return [row], []
            for function in FUNCTIONS:
                result = row[f"{function}({name})"]
                exact = aggregate(function, values)
                if is_close(result, exact, function, len(values)):
                    result = exact
                got.append((key, function, result))
                want.append((key, function, exact))
        return got, want + [(key, "group") for key in groups]


def main(seed: int, count: int, url: str) -> None:
    db = load(seed)
    conditions = Conditions(random.Random(seed), db)
    with_rows = dict.fromkeys(KINDS, 0)
    differences = 0
    for number in range(count):
        kind = KINDS[number % len(KINDS)]
        question = Question(kind, db, conditions, url)
        got, want = getattr(question, "ask_" + kind)()
        with_rows[kind] += bool(want)
        if got != want:
            differences += 1
            ours, theirs = next(pair for pair in zip_longest(got, want) if pair[0] != pair[1])
            print(f"question {number}: {question.call}\n  where {question.where}")
            print(f"  got {len(got)} rows, want {len(want)}; first difference: got {ours}, want {theirs}")
    print(f"{differences} of {count} answers differ; answers with rows: {with_rows}")
    if differences:
        sys.exit(1)
    if not all(with_rows.values()):
        sys.exit("a kind of question never selected a record")


if __name__ == "__main__":
    main(int(sys.argv[1]), int(sys.argv[2]), sys.argv[3])
