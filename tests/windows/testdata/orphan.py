"""A child that logs before and after its parent is killed."""
import logging
import multiprocessing

import gates
import logbraid


def child():
    logging.info("child before")
    gates.tell("started")
    gates.wait("go")
    logging.info("child after")


if __name__ == "__main__":
    logbraid.setup_logging(dir="logs", handlers=[logging.NullHandler()])
    logging.info("parent")
    multiprocessing.Process(target=child).start()
