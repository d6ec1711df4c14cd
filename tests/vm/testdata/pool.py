#!/usr/bin/python3
"""A pool that leaves its workers running when it gets TERM. Its one task allocates MEGABYTES."""
import concurrent.futures
import os
import signal

import logbraid


def trial(number: int) -> int:
    with logbraid.context(trial=number):
        return len(b"x" * (int(os.environ.get("MEGABYTES", 0)) << 20))


logbraid.setup_logging()
with concurrent.futures.ProcessPoolExecutor(2) as pool:
    error = pool.submit(trial, 1).exception()
    print("going on" if error else "working", flush=True)
    while True:
        signal.pause()
