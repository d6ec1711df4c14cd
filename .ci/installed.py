"""Checks an installed logbraid package: a pool logs through it, and its program calls the log complete.

The release workflow runs this with each wheel on its system, and with the source distribution.
"""
from __future__ import annotations

import logging
import multiprocessing
import os
import subprocess
import sys
import sysconfig
import tempfile

import logbraid

ITEMS = 200


def work(item: int) -> None:
    logging.getLogger("pool").info("done", extra={"item": item})


def job(directory: str) -> None:
    logbraid.setup_logging(dir=directory)
    with multiprocessing.Pool(4) as pool:
        pool.map(work, range(ITEMS))


def check(directory: str) -> None:
    if os.path.normcase(sysconfig.get_path("platlib")) not in os.path.normcase(logbraid.__file__):
        sys.exit(f"{logbraid.__file__} is not the installed module")
    os.environ["PATH"] = ""  # the package must bring the program
    subprocess.run([sys.executable, __file__, directory], check=True)
    subprocess.run([os.path.join(sysconfig.get_path("scripts"), "logbraid"), "verify", directory], check=True)
    items = sorted(record["item"] for record in logbraid.read(directory) if record.get("logger") == "pool")
    if items != list(range(ITEMS)):
        sys.exit(f"the log should have each of {ITEMS} items once, and has {items}")


if __name__ == "__main__":
    if len(sys.argv) > 1:
        job(sys.argv[1])
    else:
        scratch = tempfile.mkdtemp()
        print(f"the log is in {scratch}", flush=True)
        check(scratch)
