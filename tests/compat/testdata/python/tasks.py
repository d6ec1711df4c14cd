"""A program as users wrote it against 0.5.0. It is killed in a task."""
import logging
import os
import signal

import logbraid

logbraid.setup_logging(dir="logs")
with logbraid.context(trial=16):
    logging.info("trial done")
with logbraid.context(trial=17):
    print(os.path.realpath(logbraid.__file__), flush=True)
    os.kill(os.getpid(), signal.SIGKILL)
