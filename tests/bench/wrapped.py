"""The job of design.py with the logbraid module, or many short children.

python3 wrapped.py pool RECORDS | children COUNT
At its end it writes the file "relay": the relay's private memory in kB, and how many descriptors it has gained.
"""
import logging
import multiprocessing
import os
import socket
import struct
import sys
import time

with open(os.environ["BENCH_TEXTS"]) as texts:
    TEXTS = texts.read().splitlines()


def work(worker: int, records: int) -> None:
    log = logging.getLogger("etl.load")
    for i in range(records):
        message = "rec w%d#%d; %s" % (worker, i, TEXTS[(1000 * worker + i) % len(TEXTS)])
        level = logging.INFO if i % 100 else logging.WARNING
        log.log(level, message, extra={"rows": i, "table": "orders", "took": 0.25})


def relay() -> str:
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(os.environ["_LOGBRAID_RELAY"] + "/socket")
        pid = struct.unpack("3i", connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]
    return f"/proc/{pid}"


def main() -> None:
    __import__("logbraid").setup_logging()
    proc, count = relay(), int(sys.argv[2])
    before = len(os.listdir(proc + "/fd"))
    rounds, records = (1, count) if sys.argv[1] == "pool" else (count // 4, 1)
    for n in range(rounds):
        processes = [multiprocessing.Process(target=work, args=(4 * n + w, records)) for w in range(4)]
        for p in processes:
            p.start()
        for p in processes:
            p.join()
    if rounds > 1:
        time.sleep(0.5)  # for the relay to see the last ones end
    with open(proc + "/status") as status, open("relay", "w") as out:
        memory = next(line.split()[1] for line in status if line.startswith("RssAnon:"))
        print(memory, max(0, len(os.listdir(proc + "/fd")) - before), file=out)


if __name__ == "__main__":
    main()
