import itertools
import logging
import signal
import sys
import time
from concurrent.futures import ProcessPoolExecutor

import logbraid


def price(trial):
    logging.info("trial %d priced", trial)


if __name__ == "__main__":
    logbraid.setup_logging()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # else "docker stop" ends in a kill
    with ProcessPoolExecutor(4) as pool:
        for trial in itertools.count():
            pool.submit(price, trial).result()
            time.sleep(0.1)
