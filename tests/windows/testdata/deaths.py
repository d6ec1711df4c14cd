"""Children that wait in a block, after another has ended. The test terminates two of them."""
import concurrent.futures
import ctypes
import multiprocessing
import os

import gates
import logbraid


def wait(trial):
    with logbraid.context(trial=trial - 1):
        pass
    with logbraid.context(trial=trial):
        gates.tell(f"pid-{trial}", os.getpid())
        gates.wait("never")


def handle_exception(trial):
    """faulthandler reports an access violation also if it is handled, as ctypes does."""
    try:
        ctypes.string_at(1)
    except OSError:
        wait(trial)


if __name__ == "__main__":
    logbraid.setup_logging(dir="logs")
    with logbraid.context(trial=0):
        child = multiprocessing.Process(target=handle_exception, args=(17,))
        child.start()
        child.join()
        print(child.exitcode)

        child = multiprocessing.Process(target=wait, args=(27,))
        child.start()
        gates.wait("pid-27")
        child.terminate()
        child.join()
        print(child.exitcode)

        with concurrent.futures.ProcessPoolExecutor(2) as pool:
            futures = [pool.submit(wait, trial) for trial in (37, 47)]
            pool.submit(int)  # the pool watches a new worker only from its next wake-up on
            for future in futures:
                print(type(future.exception()).__name__)
