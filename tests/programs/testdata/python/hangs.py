"""hangs.py SETUP START ENDING: trial 16 finishes, and trial 17 hangs until ENDING.

SETUP is dir, nodir, or alone for no logbraid at all. START is script, osfork, subprocess, joblib, celery or a start
method of multiprocessing. The file "victim" gets the pid. Signals go to the process group, which is the test's job.
"""
import asyncio
import contextlib
import ctypes
import faulthandler
import multiprocessing
import os
import resource
import signal
import subprocess
import sys
import threading
import time

from deaths import context, tell, told, until


def hang(ending):
    tell("victim")
    if ending in ("SIGINT", "caught"):
        os.killpg(0, signal.SIGINT)
    elif ending in ("SIGTERM", "SIGKILL"):
        os.killpg(0, getattr(signal, ending))
    elif ending == "handled":
        os.kill(os.getpid(), signal.SIGTERM)
    elif ending == "vanish":
        os.kill(os.getpid(), signal.SIGKILL)
    elif ending == "crash":
        ctypes.string_at(0)
    elif ending == "exit":
        sys.exit(0)
    time.sleep(600)


def trials(setup, ending):
    with context(setup, study="a"):
        with context(setup, trial=16):
            pass
        with context(setup, trial=17):
            hang(ending)


async def async_trials(setup):
    async def trial(number, seconds):
        with context(setup, trial=number):
            await asyncio.sleep(seconds)

    with context(setup, study="a"):
        hung = asyncio.ensure_future(trial(17, 600))
        await trial(16, 0)
        tell("victim")
        asyncio.get_running_loop().call_soon(os.killpg, 0, signal.SIGINT)
        await hung


def work(setup, ending):
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    signal.signal(signal.SIGINT, signal.default_int_handler)
    if ending == "handled":
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    if ending == "asyncio":
        asyncio.run(async_trials(setup))
    if ending in ("daemon", "thread"):
        threading.Thread(target=trials, args=(setup, ending), daemon=True).start()
        told()
        if ending == "thread":
            raise TimeoutError
        return
    with contextlib.suppress(KeyboardInterrupt if ending == "caught" else ()):
        trials(setup, ending)


def hang_until_logged(setup, ending):
    """Keep the parent from reaping its child until the test has seen the record."""
    if setup != "alone" and ending in ("vanish", "crash", "unreaped"):
        until(lambda: os.path.exists("go"))


def by_method(setup, ending, made):
    if ending == "limit":
        with made.Pool(1) as pool, contextlib.suppress(multiprocessing.TimeoutError):
            result = pool.apply_async(work, (setup, ending))
            told()
            result.get(0.01)
        return
    child = made.Process(target=work, args=(setup, ending))
    child.start()
    told()
    if ending in ("terminate", "unreaped"):
        child.terminate()
    hang_until_logged(setup, ending)
    child.join()
    print(child.exitcode)


def by_osfork(setup, ending):
    if not os.fork():
        work(setup, ending)
        os._exit(0)
    hang_until_logged(setup, ending)
    print(os.wait()[1])


def by_subprocess(setup, ending):
    child = subprocess.Popen([sys.executable, "-B", __file__, setup, "child", ending])
    hang_until_logged(setup, ending)
    print(child.wait())


def in_joblib(setup, ending):
    if not faulthandler.is_enabled():  # as joblib does since 1.5
        faulthandler.enable()
    work(setup, ending)


def by_joblib(setup, ending):
    import joblib
    from hangs import in_joblib, told  # by their names, not by value

    def time_limit():
        told()
        raise multiprocessing.TimeoutError

    limit = [joblib.delayed(time_limit)()] if ending == "limit" else []
    try:
        joblib.Parallel(2, batch_size=1)(limit + [joblib.delayed(in_joblib)(setup, ending)])
    except Exception as error:
        print(type(error).__name__)
    until(lambda: all(thread.name != "QueueFeederThread" for thread in threading.enumerate()))  # see deaths.py


def by_celery(setup, ending):
    import logging
    import celery.signals

    os.makedirs(setup)
    app = celery.Celery("hangs", broker="filesystem://", broker_transport_options={
        "data_folder_in": setup, "data_folder_out": setup, "polling_interval": 0.05})
    app.conf.update(worker_enable_remote_control=False)
    logging.disable()  # its reports have random ids

    def stop():
        told()
        with open("victim") as file:
            victim = file.read()
        until(lambda: not os.path.exists("/proc/" + victim))
        hang_until_logged(setup, ending)
        os.killpg(0, signal.SIGKILL)  # its own shutdown may hang while it replaces a worker

    celery.signals.worker_ready.connect(lambda **_: threading.Thread(target=stop, daemon=True).start(), weak=False)
    app.task(name="work", time_limit=3 if ending == "limit" else None)(work).delay(setup, ending)
    app.worker_main(["--quiet", "worker", "-c1", "--without-gossip", "--without-mingle", "--without-heartbeat"])


def start_tracker_ignoring_sigint():
    """Python 3.7's semaphore tracker prints a traceback if Ctrl-C arrives while it starts."""
    from multiprocessing import semaphore_tracker

    signal.signal(signal.SIGINT, signal.SIG_IGN)
    semaphore_tracker.ensure_running()


def main(setup, start, ending):
    if setup != "alone" and start != "child":
        import logbraid

        logbraid.setup_logging(dir="logs" if setup == "dir" else None, level="WARNING")
    if sys.version_info < (3, 8) and start in ("spawn", "forkserver"):
        start_tracker_ignoring_sigint()
    signal.signal(signal.SIGINT, lambda *_: None)  # two tracebacks would mix
    if start in ("script", "child"):
        work(setup, ending)
    elif "by_" + start in globals():
        globals()["by_" + start](setup, ending)
    else:
        by_method(setup, ending, multiprocessing.get_context(start))


if __name__ == "__main__":
    main(*sys.argv[1:])
