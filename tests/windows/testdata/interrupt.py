"""Presses Ctrl-C in its console, and logs afterwards."""
import logging
import os
import signal
import time

import logbraid

logbraid.setup_logging(dir="logs")
try:
    os.kill(0, signal.CTRL_C_EVENT)
    time.sleep(600)
finally:
    logging.info("cleaning up")
