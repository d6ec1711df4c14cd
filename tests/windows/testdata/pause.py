"""Logs, and waits for the test. It then logs again, and so does a new child."""
import logging
import multiprocessing

import gates
import logbraid

if __name__ == "__main__":
    logbraid.setup_logging(dir="logs", handlers=[logging.NullHandler()])
    logging.info("before")
    gates.tell("started", logbraid._listening._listener.address)
    gates.wait("go")
    logging.info("after")
    child = multiprocessing.Process(target=logging.info, args=("late child",))
    child.start()
    child.join()
