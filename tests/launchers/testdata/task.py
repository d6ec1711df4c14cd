#!/usr/bin/python3
"""One trial of a search. task/main.go does the same in Go, and describes the ledger and the faults."""
import ctypes
import itertools
import json
import logging
import os
import signal
import socket

import logbraid


def claim_trial():
    for trial in itertools.count(1):
        try:
            return trial, open(os.path.expanduser(f"~/ledger/{trial}"), "x", buffering=1)
        except FileExistsError:
            pass


def run():
    host = socket.gethostname()
    trial, ledger = claim_trial()
    steps = itertools.count()

    def log(msg):
        step = next(steps)
        logging.getLogger("task").info(msg, extra={"step": step})
        entry = {"trial": trial, "step": step, "msg": msg, "host": host, "pid": os.getpid(), "parent": os.getppid()}
        ledger.write(json.dumps(entry) + "\n")

    with ledger, logbraid.context(trial=trial):
        for _ in range(100):
            log("step done")
        fault = os.environ.get("FAULT_" + host)
        if fault == "crash":
            ctypes.string_at(0)
        elif fault == "hang":
            log("waiting")
            while signal.sigwait(SIGNALS) == signal.SIGUSR1:
                log("checkpoint saved")


SIGNALS = {signal.SIGUSR1, signal.SIGUSR2}
signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
logbraid.setup_logging(level="INFO")
if __name__ == "__main__":
    run()
