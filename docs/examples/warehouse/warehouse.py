"""Copies a log into the SQLite database warehouse.db, each record once. It takes the arguments of main.go."""
from __future__ import annotations

import json
import os
import sqlite3
import sys
from typing import Any

import logbraid

# With since, the first start reads all that the stream holds.
stream = {"url": os.environ.get("LOGBRAID_NATS_URL", "nats://127.0.0.1:4222"), "since": "1970-01-01T00:00:00Z"}
sources: dict[str, dict[str, Any]] = {
    "": {"dir": "logs", "follow": True, "durable": "warehouse"},
    "stream": {**stream, "durable": "warehouse"},
    "group": {**stream, "group": "warehouses"},
}
source = sources.get(" ".join(sys.argv[1:]))
if source is None:
    sys.exit("usage: warehouse.py [stream|group]")

db = sqlite3.connect("warehouse.db", timeout=60)
db.execute("CREATE TABLE IF NOT EXISTS records (run TEXT, seq INTEGER, json TEXT, UNIQUE (run, seq))")
for batch in logbraid.read_batches(size=2000, wait=1, **source):
    rows = [(record.get("run"), record.get("seq"), json.dumps(record)) for record in batch]
    with db:  # one transaction; if it fails, the batch is delivered again
        db.executemany("INSERT INTO records VALUES (?, ?, ?) ON CONFLICT (run, seq) DO NOTHING", rows)
