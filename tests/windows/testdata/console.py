"""Logs to its console, and runs itself again with the output captured."""
import logging
import subprocess
import sys

import logbraid

logging.basicConfig(level=logging.INFO, format="%(levelname)s %(message)s")
logbraid.setup_logging(keep_handlers=True)
if sys.argv[1:]:
    logging.info("inner")
else:
    logging.info("outer", extra={"rows": 120})
    print("captured", subprocess.run([sys.executable, __file__, "inner"], capture_output=True).stderr)
