"""A program as users wrote it against 0.12.0. It prints the new output in a log: durable.py PATH [JOB]."""
import sys

import logbraid

job = sys.argv[2] if len(sys.argv) > 2 else None
for record in logbraid.read(sys.argv[1], filter="logger=stdout", durable="next", job=job):
    print(record["msg"])
