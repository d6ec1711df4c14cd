"""Makes logging calls, and writes the CPU seconds that one takes in the calling thread to a file.

usage: calls.py CASE CALLS FILE

logbraid  a call after setup_logging(dir=...)
console   the same, beside a console handler
file      a call to a plain FileHandler, without logbraid
context   entering and leaving logbraid.context; nothing is logged
loguru    a disabled loguru call, without logbraid
captured  the same with capture=["loguru"]
"""
import logging
import os
import sys
import time

case, calls, result = sys.argv[1], int(sys.argv[2]), sys.argv[3]
if case == "file":
    logging.basicConfig(level="INFO", filename="logs/app.jsonl", format=(
        '{"time":"%(asctime)s","level":"%(levelname)s","logger":"%(name)s","msg":"%(message)s",'
        '"rows":%(rows)d,"table":"%(table)s","took":%(took)s}'))
elif case == "loguru":
    open("logs/app.jsonl", "w").close()
else:
    import logbraid

    if case == "console":
        logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s: %(message)s rows=%(rows)d",
                            stream=open(os.devnull, "w"))
    logbraid.setup_logging(dir="logs", capture=["loguru"] if case == "captured" else None)
if case in ("loguru", "captured"):
    from loguru import logger

    logger.remove()
    logger.add(sys.stderr, level="INFO")

log, began = logging.getLogger("etl.load"), time.thread_time()
if case == "context":
    for i in range(calls):
        with logbraid.context(trial=i, study="depth"):
            pass
elif case in ("loguru", "captured"):
    for i in range(calls):
        logger.debug("loaded {} rows", i)
else:
    for i in range(calls):
        log.info("rec w1#%d; loaded a batch of the orders table", i, extra={"rows": i, "table": "orders", "took": 0.25})
seconds = time.thread_time() - began
with open(result, "w") as out:
    out.write(str(seconds / calls))
