"""Eight children emit records of 10 B to 100 kB and are killed at random. usage: SEED RECORDS print|logging|module

After each call that has returned, a child appends "LIFE NUMBER" to the file "ledger". The job stops at each quarter
until the test has made the file "quarterN", so that the master is killed during the job on any machine.
"""
import logging
import os
import random
import sys
import time

seed, total, how = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3]
ledger = os.open("ledger", os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
ENTRY = 14
if how == "module":
    import logbraid
    logbraid.setup_logging()
else:
    logging.basicConfig(level="INFO")


def done():
    return os.stat("ledger").st_size // ENTRY


def child(life):
    sizes = random.Random(seed * 100003 + life)
    for number in range(total):
        if done() >= total:
            return
        while not os.path.exists(f"quarter{min(3, done() * 4 // total)}"):
            time.sleep(0.005)
        size = int(100000 ** (sizes.random() ** 3))
        (print if how == "print" else logging.info)(f"<{life} {number} {size} {chr(97 + life % 26) * size}>")
        os.write(ledger, b"%6d %6d\n" % (life, number))


def start(life):
    pid = os.fork()
    if pid == 0:
        try:
            child(life)
        finally:
            os._exit(0)
    return pid


chance, lives, due = random.Random(seed), 8, 0
children = [start(life) for life in range(lives)]
while done() < total:
    time.sleep(0.001)
    if done() >= due:
        victim = chance.randrange(8)
        os.kill(children[victim], 9)
        os.waitpid(children[victim], 0)
        children[victim], lives, due = start(lives), lives + 1, due + chance.randrange(total // 25)
for pid in children:
    os.waitpid(pid, 0)
with open("finished", "w") as file:
    file.write(str(lives - 8))
