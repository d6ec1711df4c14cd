"""Writes the CPU seconds of one logging call with dir= beside a console handler to a file. usage: CALLS FILE"""
import logging
import os
import sys
import time

import logbraid

logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s: %(message)s rows=%(rows)d",
                    stream=open(os.devnull, "w"))
logbraid.setup_logging(dir="logs")
log = logging.getLogger("etl.load")
calls, began = int(sys.argv[1]), time.thread_time()
for i in range(calls):
    log.info("rec w1#%d; loaded a batch of the orders table", i, extra={"rows": i, "table": "orders", "took": 0.25})
with open(sys.argv[2], "w") as result:
    result.write(str((time.thread_time() - began) / calls))
