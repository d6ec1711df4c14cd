"""Writes CPU seconds to a file: of one call with dir= outside any block, and of entering and leaving a block.

usage: CALLS FILE. A release without logbraid.context has 0 for the second.
"""
import logging
import sys
import time

import logbraid

logbraid.setup_logging(dir="logs")
log, calls, block = logging.getLogger("etl.load"), int(sys.argv[1]), 0.0
if hasattr(logbraid, "context"):
    began = time.thread_time()
    for i in range(calls):
        with logbraid.context(trial=i, study="depth"):
            pass
    block = (time.thread_time() - began) / calls
began = time.thread_time()
for i in range(calls):
    log.info("rec w1#%d; loaded a batch of the orders table", i, extra={"rows": i, "table": "orders", "took": 0.25})
with open(sys.argv[2], "w") as result:
    print((time.thread_time() - began) / calls, block, file=result)
