"""The block ends while a handler is busy, and the records of a dead and of a live child are still in their pipes."""
import logging
import multiprocessing
import threading

import logbraid


class Slow(logging.Handler):
    seen = 0

    def emit(self, record):
        if record.msg == "row":
            released.wait()
            self.seen += 1


def child(everyone, over):
    logging.info("connected")
    everyone.wait()
    for _ in range(20):
        logging.info("row")
    everyone.wait()
    if over:
        over.wait()


if __name__ == "__main__":
    slow, released = Slow(), threading.Event()
    everyone, over = multiprocessing.Barrier(3), multiprocessing.Event()
    with logbraid.setup_logging(dir="logs", handlers=[slow]):
        dead, live = [multiprocessing.Process(target=child, args=(everyone, each)) for each in (None, over)]
        dead.start()
        live.start()
        everyone.wait()
        everyone.wait()
        dead.join()
        threading.Timer(0.2, released.set).start()  # any order must give the same result
    print(slow.seen)
    over.set()
