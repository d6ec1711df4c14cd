"""Makes logging calls, and writes the CPU seconds that one takes in the calling thread to a file.

usage: calls.py CASE CALLS FILE

logbraid  a call after setup_logging(dir=...)
file      a call to a plain FileHandler, without logbraid
context   entering and leaving logbraid.context; nothing is logged
"""
import logging
import sys
import time

case, calls, result = sys.argv[1], int(sys.argv[2]), sys.argv[3]
if case == "file":
    logging.basicConfig(level="INFO", filename="logs/app.jsonl", format=(
        '{"time":"%(asctime)s","level":"%(levelname)s","logger":"%(name)s","msg":"%(message)s",'
        '"rows":%(rows)d,"table":"%(table)s","took":%(took)s}'))
else:
    import logbraid

    logbraid.setup_logging(dir="logs")

log, began = logging.getLogger("etl.load"), time.thread_time()
if case == "context":
    for i in range(calls):
        with logbraid.context(trial=i, study="depth"):
            pass
else:
    for i in range(calls):
        log.info("rec w1#%d; loaded a batch of the orders table", i, extra={"rows": i, "table": "orders", "took": 0.25})
seconds = time.thread_time() - began
with open(result, "w") as out:
    out.write(str(seconds / calls))
