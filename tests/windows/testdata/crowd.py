"""crowd.py CHILDREN: children that are all connected at once, and still log when the block ends."""
import logging
import multiprocessing
import sys
import time

import logbraid


class Counter(logging.Handler):
    seen = 0

    def emit(self, record):
        self.seen += record.msg == "hello"


def child(everyone, over):
    logging.info("hello")
    everyone.wait()
    while not over.is_set():
        logging.info("chatter")
        time.sleep(0.5)
    logging.info("goodbye")


if __name__ == "__main__":
    size, counter = int(sys.argv[1]), Counter()
    everyone, over = multiprocessing.Barrier(size + 1), multiprocessing.Event()
    with logbraid.setup_logging(dir="logs", handlers=[counter]):
        for _ in range(size):
            multiprocessing.Process(target=child, args=(everyone, over)).start()
        everyone.wait()
    print(counter.seen)
    over.set()
