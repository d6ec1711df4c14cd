"""Search the best step size in four processes. One trial never ends.

    python3 hang.py

Then run "logbraid tasks" in another terminal.
"""
import multiprocessing
import time

import logbraid


def trial(number: int, step: int) -> int:
    with logbraid.context(trial=number, step=step):
        position = 0
        while position != 60:  # the bug: a step may jump over the goal
            position += step
            time.sleep(0.01)  # stands for the real work
        return position // step


if __name__ == "__main__":
    logbraid.setup_logging(dir="logs")
    with multiprocessing.Pool(4) as pool:
        print("fewest steps:", min(pool.starmap(trial, enumerate([3, 4, 5, 6, 7, 10, 12], 1))))
