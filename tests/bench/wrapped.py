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

FILLER = " row loaded from the staging table and handed on to the next step of the job...."


def work(worker: int, records: int) -> None:
    log = logging.getLogger("etl.load")
    for i in range(records):
        head = "rec w%d#%d;" % (worker, i)
        log.info(head + FILLER[: 80 - len(head)], extra={"rows": i, "table": "orders", "took": 0.25})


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
