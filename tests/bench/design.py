"""The design that logbraid replaces: a queue, a QueueHandler in each worker, one QueueListener in the master.

python3 design.py PATH WORKERS RECORDS
Says "ready", waits for a line, and ends when every record is in the file.
"""
import json
import logging
import logging.handlers
import multiprocessing
import os
import sys
import time


class JSONFormatter(logging.Formatter):
    """The fields that a logbraid record has."""

    def format(self, record):
        out = {
            "time": time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(record.created)) + ".%06dZ" % (record.msecs * 1000),
            "level": record.levelname.lower(),
            "logger": record.name,
            "msg": record.getMessage(),
            "rows": record.rows,
            "table": record.table,
            "took": record.took,
            "worker": record.processName,
        }
        return json.dumps(out, separators=(",", ":"))


with open(os.environ["BENCH_TEXTS"]) as texts:
    TEXTS = texts.read().splitlines()


def work(queue, worker, records, go):
    root = logging.getLogger()
    root.addHandler(logging.handlers.QueueHandler(queue))
    root.setLevel(logging.INFO)
    log = logging.getLogger("etl.load")
    go.wait()
    for i in range(records):
        message = "rec w%d#%d; %s" % (worker, i, TEXTS[(1000 * worker + i) % len(TEXTS)])
        level = logging.INFO if i % 100 else logging.WARNING
        log.log(level, message, extra={"rows": i, "table": "orders", "took": 0.25})


def main():
    path, workers, records = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
    queue = multiprocessing.Queue(-1)
    handler = logging.FileHandler(path)
    handler.setFormatter(JSONFormatter())
    listener = logging.handlers.QueueListener(queue, handler)
    go = multiprocessing.Event()
    processes = [multiprocessing.Process(target=work, args=(queue, w, records, go), name="w%d" % w) for w in range(workers)]
    for p in processes:
        p.start()
    listener.start()
    print("ready", flush=True)
    sys.stdin.readline()
    go.set()
    for p in processes:
        p.join()
    listener.stop()
    handler.close()
    print("done", flush=True)


if __name__ == "__main__":
    main()
