"""Waits for the test, and then starts a child that logs."""
import logging
import multiprocessing

import gates
import logbraid

if __name__ == "__main__":
    logbraid.setup_logging(dir="logs")
    gates.tell("started")
    gates.wait("go")
    multiprocessing.Process(target=logging.info, args=("late child",)).start()
