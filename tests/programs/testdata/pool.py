"""Four children each print half a line, wait for the others, finish it and fail. usage: METHOD [module]"""
import concurrent.futures
import logging
import multiprocessing
import os
import sys
import time


def work(n):
    print("child", n, "x" * 70000, end=" ", flush=True)
    open(f"half{n}", "w").close()
    while not all(os.path.exists(f"half{other}") for other in range(4)):
        os.getcwd()  # fails when the test is over
        time.sleep(0.005)
    print(os.getpid())
    logging.getLogger("orders").info("placed %d", n, extra={"id": n})
    try:
        raise KeyError(os.getpid())
    except KeyError:
        logging.exception("failed %d", n)


if __name__ == "__main__":
    method = sys.argv[1]
    if method == "forkserver":
        import multiprocessing.forkserver
        multiprocessing.forkserver.ensure_running()  # before logging is set up
    if sys.argv[2:]:
        import logbraid
        logbraid.setup_logging(level=logging.INFO)
    if method == "joblib":
        import joblib
        joblib.Parallel(4, batch_size=1)(joblib.delayed(work)(n) for n in range(4))
    elif method == "futures":
        with concurrent.futures.ProcessPoolExecutor(4) as pool:
            list(pool.map(work, range(4)))
    else:
        with multiprocessing.get_context(method).Pool(4) as pool:
            pool.map(work, range(4), chunksize=1)
