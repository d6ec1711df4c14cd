"""Sums a field of the first COUNT records in ./logs, and prints their number and the sum: read.py WAY COUNT."""
import itertools
import json
import sys
import tempfile

import logbraid

way, count = sys.argv[1], int(sys.argv[2])
with tempfile.TemporaryDirectory() as state, open("logs/app.jsonl") as file:
    if way == "json":
        records = (json.loads(line) for line in file)
    else:
        records = logbraid.read(follow=way == "follow", durable="bench" if way == "durable" else "", state_dir=state)
    seen, total = 0, 0.0
    for record in itertools.islice(records, count):
        seen += 1
        total += record["gain"]
    records.close()
print(f"{seen},{total}")
