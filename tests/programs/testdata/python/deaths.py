"""deaths.py SETUP POOL ENDING: the second of two trials ends its process, while a third waits in a sibling.

SETUP is dir, nodir, or alone for no logbraid at all. POOL is script, joblib, or KIND-METHOD such as executor-spawn.
The file "victim" gets the pid.
"""
import concurrent.futures
import contextlib
import ctypes
import logging
import multiprocessing
import os
import resource
import signal
import sys
import threading
import time


def context(setup, **fields):
    return contextlib.nullcontext() if setup == "alone" else __import__("logbraid").context(**fields)


def until(condition):
    while not condition():
        time.sleep(0.005)


def tell(name):
    with open(name + ".new", "w") as file:
        file.write(str(os.getpid()))
    os.rename(name + ".new", name)


def end(ending):
    if ending == "segfault":
        ctypes.string_at(0)  # the crashing line
    elif ending == "abort":
        os.abort()
    elif ending in ("SIGKILL", "SIGTERM"):
        os.kill(os.getpid(), getattr(signal, ending))
        time.sleep(600)
    elif ending == "oom":
        with open("/proc/self/oom_score_adj", "w") as file:
            file.write("1000")
        return b"x" * (1 << 30)
    elif ending == "os._exit":
        os._exit(7)
    elif ending == "sys.exit":
        sys.exit(7)
    elif ending == "raise":
        raise KeyError(7)
    elif ending in ("terminate", "kill"):
        time.sleep(600)


def trial(setup, ending, victim):
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    if not victim:
        with context(setup, trial=18):
            tell("sibling")
            return until(lambda: os.path.exists("victim") if ending == "clean" else False)
    until(lambda: os.path.exists("sibling"))
    with context(setup, study="a", token="s3cret"):
        with context(setup, trial=16):
            logging.getLogger("search").info("trial done")
        with context(setup, trial=17):
            tell("victim")
            end(ending)


def mask(record):
    if hasattr(record, "token"):
        record.token = "***"
    return True


def told():
    until(lambda: os.path.exists("victim"))


def by_process(made, tasks, ending):
    sibling, victim = children = [made.Process(target=trial, args=task) for task in tasks]
    for child in children:
        child.start()
    if ending in ("terminate", "kill"):
        told()
        getattr(victim, ending)()
    victim.join()
    sibling.terminate() if ending != "clean" else None
    sibling.join()
    print(victim.exitcode, sibling.exitcode)


def by_pool(made, tasks, ending):
    with made.Pool(2) as pool:
        first = multiprocessing.active_children()
        result = pool.starmap_async(trial, tasks, 1)
        told()
        if ending == "clean":
            print(result.get())
        elif ending != "terminate":  # the pool would wait for ever
            until(lambda: any(child.exitcode for child in first))


def by_executor(made, tasks, ending):
    with concurrent.futures.ProcessPoolExecutor(2, made) as pool:
        futures = [pool.submit(trial, *task) for task in tasks]
        pool.submit(int)  # before Python 3.12, the pool may not watch the worker that it started last until this
        if ending == "terminate":
            told()
            multiprocessing.active_children()[0].terminate()
        print([type(future.exception()).__name__ for future in futures])


def by_joblib(tasks, ending):
    import joblib
    from deaths import trial  # by its name, not by value

    try:
        if ending == "terminate":  # joblib kills its workers when a task raises
            tasks = [None, *tasks]  # it waits for the results in order
        print(joblib.Parallel(len(tasks), batch_size=1)(
            joblib.delayed(trial)(*task) if task else joblib.delayed(fail)() for task in tasks))
    except Exception as error:
        print(type(error).__name__)
    if ending != "clean":
        # The broken pool's daemon thread frees its semaphores. If the exit interrupts that, loky warns about a leak.
        until(lambda: all(thread.name != "QueueFeederThread" for thread in threading.enumerate()))


def fail():
    told()
    raise KeyError


def main(setup, pool, ending):
    logging.getLogger("search").addFilter(mask)
    if setup != "alone":
        import logbraid

        logbraid.setup_logging(dir="logs" if setup == "dir" else None, level="WARNING")
    tasks = [(setup, ending, False), (setup, ending, True)]
    kind, _, method = pool.partition("-")
    if pool == "script":
        tell("sibling")
        trial(*tasks[1])
    elif pool == "joblib":
        by_joblib(tasks, ending)
    else:
        globals()["by_" + kind](multiprocessing.get_context(method), tasks, ending)


if __name__ == "__main__":
    main(*sys.argv[1:])
