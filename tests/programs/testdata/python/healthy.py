"""healthy.py NAME: runs one of PROGRAMS, in which nothing goes wrong."""
from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import logging
import multiprocessing
import os
import signal
import sys
import threading
import time
from typing import Any, Callable, Iterator

from deaths import tell, told, until
from logbraid import context, setup_logging

fork = multiprocessing.get_context("fork")
kept: list[Any] = []


def work(number: int) -> None:
    with context(trial=number):
        time.sleep(0.01)


def hang() -> None:
    with context(trial=17):
        tell("victim")
        time.sleep(600)


def rows() -> Iterator[int]:
    with context(trial=17):
        yield from range(9)


def in_child(target: Callable[[], None]) -> None:
    child = fork.Process(target=target)
    child.start()
    child.join()


def in_fork(target: Callable[[], None]) -> None:
    if not os.fork():
        target()
        os._exit(0)
    assert os.wait()[1] == 0


def in_pool(target: Callable[[], None]) -> None:
    with fork.Pool(1) as pool:
        pool.apply(target)


def finished_pool() -> None:
    with fork.Pool(2) as pool:
        pool.map(work, range(4))


def terminate(target: Callable[[], object] = lambda: (work(1), tell("victim"), time.sleep(600))) -> None:
    child = fork.Process(target=target)
    child.start()
    told()
    child.terminate()
    child.join()


def cancel_futures(executor: Any) -> None:
    futures = [executor.submit(work, number) for number in range(20)]
    futures[0].result()
    for future in futures:
        future.cancel()
    executor.shutdown()


def daemon() -> None:
    threading.Thread(target=hang, daemon=True).start()
    told()


def daemon_process(wait: Callable[[Any], object], method: str = "fork") -> None:
    made: Any = multiprocessing.get_context(method)
    child = made.Process(target=hang, daemon=True)
    child.start()
    told()
    wait(child)


def join_until_alarm(child: Any) -> None:
    def expire(_: int, frame: Any) -> None:
        if frame.f_code.co_name == "poll":
            raise LookupError
        signal.setitimer(signal.ITIMER_REAL, 0.01)

    signal.signal(signal.SIGALRM, expire)
    signal.setitimer(signal.ITIMER_REAL, 0.01)
    with contextlib.suppress(LookupError):
        child.join()


def suspended_generator() -> None:
    kept.append(rows())
    next(kept[-1])


def cancelled_tasks() -> None:
    async def fetch(page: int) -> None:
        with context(page=page):
            await asyncio.sleep(600)

    async def main() -> None:
        await asyncio.gather(*(asyncio.wait_for(fetch(page), 0.01) for page in range(100)), return_exceptions=True)
        asyncio.ensure_future(fetch(100))
        await asyncio.sleep(0)

    asyncio.run(main())


def leave(how: Callable[[], object] = lambda: sys.exit(0)) -> None:
    with context(trial=17):
        how()


def busy_pool(stop: Callable[[Any], None]) -> None:
    with fork.Pool(1) as pool:
        pool.apply_async(hang)
        told()
        stop(pool)


def pool_at_exit() -> None:
    kept.append(fork.Pool(1))
    kept[-1].apply_async(hang)
    told()


def handled_term() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    leave(lambda: (os.kill(os.getpid(), signal.SIGTERM), time.sleep(600)))


def queue_job() -> None:
    """RQ imports the job's module after its fork."""
    setup_logging(dir="logs")
    work(1)


def two_forks() -> None:
    if os.fork():
        os._exit(0)
    os.setsid()
    parent = os.getpid()
    if os.fork():
        os._exit(0)
    until(lambda: os.getppid() != parent)
    logging.info("detached")


PROGRAMS: dict[str, Callable[[], object]] = {
    "finished pool": finished_pool,
    "idle terminate": terminate,
    "cancelled threads": lambda: cancel_futures(concurrent.futures.ThreadPoolExecutor(2)),
    "cancelled forks": lambda: cancel_futures(concurrent.futures.ProcessPoolExecutor(2, fork)),
    "cancelled spawns": lambda: cancel_futures(
        concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("spawn"))),
    "daemon thread": daemon,
    "daemon thread in a child": lambda: in_child(daemon),
    "daemon thread at os._exit": lambda: (daemon(), os._exit(0)),
    "daemon process": lambda: daemon_process(lambda child: child.is_alive()),
    "closed generator": lambda: next(rows()),
    "suspended generator": suspended_generator,
    "suspended generator in a child": lambda: in_child(suspended_generator),
    "cancelled tasks": cancelled_tasks,
    "sys.exit": leave,
    "sys.exit in a child": lambda: in_child(leave),
    "sys.exit in a thread": lambda: threading.Thread(target=leave).start(),
    "os._exit in a fork": lambda: in_fork(lambda: leave(lambda: os._exit(0))),
    "queue": lambda: [in_fork(queue_job) for _ in range(2)],
    "two forks": two_forks,
    "leaving a busy pool": lambda: busy_pool(lambda pool: None),
    "terminating a busy pool": lambda: busy_pool(lambda pool: pool.terminate()),
    "busy pool at the exit": pool_at_exit,
    "daemon thread in a pool": lambda: in_pool(daemon),
    "suspended generator in a pool": lambda: in_pool(suspended_generator),
    "join with a timeout": lambda: daemon_process(lambda child: child.join(0.01)),
    "join with no time left": lambda: daemon_process(lambda child: child.join(0), "spawn"),
    "join under a fork server": lambda: daemon_process(lambda child: child.join(0.01), "forkserver"),
    "join until an alarm": lambda: daemon_process(join_until_alarm),
    "handled TERM": handled_term,
}

if __name__ == "__main__":
    if sys.argv[1] != "queue":
        setup_logging(dir="logs")
    PROGRAMS[sys.argv[1]]()
