"""pool.py WORKERS RECORDS [DIR]: a pool, a handler object, and a child that is terminated while it logs.

Each process notes a record in its ledger once the call has returned.
"""
import itertools
import logging
import multiprocessing
import os
import sys

import logbraid

counter = itertools.count(1)


def log(name, records):
    with open(f"{name}-{os.getpid()}.ledger", "ab", buffering=0) as ledger:
        for n in itertools.islice(counter, records):
            message = f"row {name}-{os.getpid()} {n}"
            padding = "\u2713" * (40000 if n % 50 == 7 else 1)  # some fill more than the pipe
            logging.getLogger("pool").info(message, extra={"padding": padding})
            ledger.write(message.encode() + b"\n")


def log_for_ever(records, enough):
    log("victim", records)
    enough.send(True)
    log("victim", None)


def start(everyone):
    everyone.wait()


if __name__ == "__main__":
    workers, records = map(int, sys.argv[1:3])
    own = logging.FileHandler("own.log")
    with logbraid.setup_logging(dir=sys.argv[3] if sys.argv[3:] else None, handlers=[own]):
        log("main", records)
        ours, theirs = multiprocessing.Pipe()
        victim = multiprocessing.Process(target=log_for_ever, args=(records, theirs))
        with multiprocessing.Pool(workers, start, (multiprocessing.Barrier(workers),)) as pool:
            victim.start()
            theirs.close()
            ours.recv()
            victim.terminate()
            victim.join()
            pool.starmap(log, [("worker", records)] * workers, chunksize=1)
    own.close()
    print("done")
