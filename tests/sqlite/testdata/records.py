"""Random records. `records.py SEED` logs them in four jobs, which alternate between the directories a and b."""

import json
import logging
import random
import re
import sqlite3
import subprocess
import sys
from datetime import datetime
from typing import Any, Dict, Iterator, NamedTuple
from zoneinfo import ZoneInfo

import logbraid

JOBS = 4
RECORDS_PER_JOB = 5000
START = 1792800000  # of two days that include the end of daylight saving time in Europe
STEP = 8  # seconds between records

NAMES = [
    "Zoë", "ZOË", "Łukasz", "Ольга", "ольга", "東京", "O'Neil", 'say "hi"', "C:\\users\\new", "a\tb", "two\nlines",
    "R&D <x>", "😀 ok", "", " pad ", "a,b", "50%", "x*y", "\x1b[31mred", "line\u2028sep", "Straße", "ΟΔΟΣ", "οδος",
    "nb\u00a0sp", "del\x7f",
]
ROUTES = ["/api/pay", "/api/cart", "/health", "/v1/a.b", "/v2/q?x=1&y=2", "/API/Pay"]
MESSAGES = [
    "payment Timeout", "Ошибка связи", "cannot open C:\\temp\\x", 'key "qty" absent', "first\nsecond half",
    "größe ÜBER limit", "fuzzy Zebra",
]
LEVELS = ["debug", "info", "warn", "error"]
NUMBER_FIELDS = ["status", "gain", "oid", "took_ms", "req.size", "größe"]
TEXT_FIELDS = ["user", "route", "req.city"]
FIELDS = NUMBER_FIELDS + TEXT_FIELDS + ["ok", "n", "qty", "due"]


class Record(NamedTuple):
    time: float
    level: int  # an index of LEVELS
    message: str
    fields: Dict[str, Any]  # n identifies the record


def random_fields(rng: random.Random) -> Dict[str, Any]:
    """Return fields in a random order. Some are missing or null."""
    fields = [
        ("status", rng.choice([200, 200.0, 404, 500, 20, 2000])),
        ("took_ms", round(rng.lognormvariate(4, 2), rng.choice([0, 1, 3]))),
        ("gain", rng.choice([0.0, -0.0, 0, 1e-7, -2.5e-5, 0.1, 0.3, -17, 1e6, rng.gauss(0, 3)])),
        ("größe", rng.randrange(-5, 5)),
        ("oid", rng.choice([2**53, 2**63 - 9, -2**63, 10**18]) + rng.randrange(8)),
        ("user", rng.choice(NAMES)),
        ("route", rng.choice(ROUTES)),
        ("tags", rng.sample(NAMES, rng.randrange(3))),
        ("qty", rng.choice([str, int])(rng.randrange(-5, 120))),
        ("due", f"2027-03-1{rng.randrange(3)}{rng.choice('T ')}{rng.randrange(24):02}:00:00"),
        ("ok", rng.random() < 0.5),
        ("req", {"size": rng.randrange(50), "city": rng.choice(NAMES), "status": 1}),
    ]
    rng.shuffle(fields)
    return {key: None if rng.random() < 0.04 else value for key, value in fields if rng.random() < 0.8}


def generate(seed: int, job: int) -> Iterator[Record]:
    rng = random.Random(seed * JOBS + job)
    for n in range(job * RECORDS_PER_JOB, (job + 1) * RECORDS_PER_JOB):
        time: float = START + n * STEP
        if rng.random() < 0.002:  # out of order, and at no other job's time
            time += rng.randrange(-9000, 9000) * STEP + 0.5 + job / 16
        yield Record(time, rng.randrange(len(LEVELS)), rng.choice(MESSAGES), dict(random_fields(rng), n=n))


def bucket_start(time: float, zone: str, every: str) -> float:
    start = datetime.fromtimestamp(time, ZoneInfo(zone)).replace(minute=0, second=0, microsecond=0)
    if every == "1d":
        start = start.replace(hour=0, fold=0)
    return start.timestamp()


def load(seed: int) -> sqlite3.Connection:
    """Return a database with the records in its table log. They have not passed through logbraid."""
    db = sqlite3.connect(":memory:")
    db.create_function("regexp", 2, lambda pattern, text: None if text is None else bool(re.search(pattern, text)))
    db.create_function("bucket_start", 3, bucket_start)
    db.create_function("number", 1, json.loads, deterministic=True)  # SQLite rounds some literals differently
    columns = ", ".join(f"[{name}]" for name in FIELDS)
    db.execute(f"create table log(time, level, job, tags, words, {columns})")
    for job in range(JOBS):
        for time, level, message, fields in generate(seed, job):
            fields.update({"req." + key: value for key, value in (fields.get("req") or {}).items()})
            tags = fields.get("tags") or []
            words = "\1".join([message] + [fields.get(name) or "" for name in TEXT_FIELDS] + tags)
            row = [time, level, job, json.dumps(tags), words] + [fields.get(name) for name in FIELDS]
            db.execute(f"insert into log values({','.join('?' * len(row))})", row)
    return db


def log_job(seed: int, job: int) -> None:
    directory = "ab"[job % 2]
    handler = f"json://{directory}/app.jsonl?rotate=1MiB&compress=zstd"
    logbraid.setup_logging("DEBUG", dir=directory, handlers=[handler])
    logger = logging.getLogger("shop")
    for time, level, message, fields in generate(seed, job):
        record = logger.makeRecord("shop", logging.DEBUG + 10 * level, "x.py", 1, message, (), None, extra=fields)
        record.created = time
        logger.handle(record)


if __name__ == "__main__":
    if len(sys.argv) > 2:
        log_job(int(sys.argv[1]), int(sys.argv[2]))
    else:
        for number in range(JOBS):
            subprocess.run([sys.executable, "-B", *sys.argv, str(number)], check=True)
