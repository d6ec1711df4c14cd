"""The job of design.py as a plain script, with one of several ways to log into logs/app.jsonl.

python3 script.py logbraid|handlers|listener|queue|loguru|concurrent_log_handler|logging RECORDS
python3 script.py reap COMMAND...    waits for orphans too, so that their CPU time counts as this process's (Linux)
"""
import logging
import multiprocessing
import os
import sys

with open(os.environ["BENCH_TEXTS"]) as texts:
    TEXTS = texts.read().splitlines()

LINE = ('{"time":"%(asctime)s","level":"%(levelname)s","logger":"%(name)s","msg":"%(message)s",'
        '"rows":%(rows)d,"table":"%(table)s","took":%(took)s,"pid":%(process)d}')
LOGURU_LINE = ('{{"time":"{time}","level":"{level}","logger":"{name}","msg":"{message}",'
               '"rows":{extra[rows]},"table":"{extra[table]}","took":{extra[took]},"pid":{process}}}')
PR_SET_CHILD_SUBREAPER = 36


def work(system: str, worker: int, records: int) -> None:
    log = sys.modules["loguru"].logger if system == "loguru" else logging.getLogger("etl.load")
    for i in range(records):
        message = "rec w%d#%d; %s" % (worker, i, TEXTS[(1000 * worker + i) % len(TEXTS)])
        if system == "loguru":
            log.log("INFO" if i % 100 else "WARNING", "{}", message, rows=i, table="orders", took=0.25)
        else:
            level = logging.INFO if i % 100 else logging.WARNING
            log.log(level, message, extra={"rows": i, "table": "orders", "took": 0.25})


def file_handler() -> logging.Handler:
    handler = logging.FileHandler("logs/app.jsonl")
    handler.setFormatter(logging.Formatter(LINE))
    return handler


def main(system: str, records: int) -> None:
    modules = {"handlers": "logbraid", "listener": "logbraid", "queue": "logging.handlers"}
    module = __import__(modules.get(system, system))
    if system == "logbraid":
        module.setup_logging(dir="logs")
        logging.lastResort = None  # the others show no warnings on the console either
    elif system == "handlers":
        module.setup_logging(dir="logs/braid", handlers=[file_handler()])
    elif system == "listener":
        module.setup_logging(handlers=[file_handler()])
    elif system == "queue":
        listener = module.handlers.QueueListener(multiprocessing.Queue(), file_handler())
        logging.basicConfig(level="INFO", format="%(message)s", handlers=[module.handlers.QueueHandler(listener.queue)])
        listener.start()
    elif system == "loguru":
        module.logger.remove()
        module.logger.add("logs/app.jsonl", enqueue=True, format=LOGURU_LINE)
    elif system == "logging":
        logging.basicConfig(level="INFO", format=LINE, filename="logs/app.jsonl")
    else:
        logging.basicConfig(level="INFO", format=LINE, handlers=[
            module.ConcurrentRotatingFileHandler(os.path.abspath("logs/app.jsonl"), maxBytes=1 << 30, backupCount=1)])
    processes = [multiprocessing.get_context("fork").Process(target=work, args=(system, w, records)) for w in range(4)]
    for p in processes:
        p.start()
    for p in processes:
        p.join()
    if system == "queue":
        listener.stop()


def reap(command: list) -> int:
    import ctypes

    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    code = os.spawnvp(os.P_WAIT, command[0], command)
    try:
        while True:
            os.wait()
    except ChildProcessError:
        return code


if __name__ == "__main__":
    sys.exit(reap(sys.argv[2:]) if sys.argv[1] == "reap" else main(sys.argv[1], int(sys.argv[2])))
