"""Logs in and around blocks of logbraid.context. Each message says which fields its record must have."""
import asyncio
import concurrent.futures
import gc
import json
import logging
import multiprocessing
import threading

import logbraid
from logbraid import context

log = logging.getLogger("library")


def want(extra=None, exc_info=None, **fields):
    log.info("want " + json.dumps(fields), extra=extra, exc_info=exc_info)


def mask(record):
    if hasattr(record, "token"):
        record.token = "***"
    return True


def nesting():
    with context(study="a", trial=1):
        with context(trial=2):
            want(study="a", trial=2)
            want({"trial": 3}, study="a", trial=3)
        want(study="a", trial=1)
    with context(token="s3cret"):
        want(token="***")
    shared = context(trial=4)
    with shared, context(study="b"), shared:
        want(study="b", trial=4)
    want()


def generators():
    def generate():
        with context(trial=1):
            yield

    generator = generate()
    next(generator)
    with context(study="a", trial=2):
        generator.close()
        want(study="a", trial=2)
    want()

    generator = generate()
    with context(study="a"):
        next(generator)
    want(trial=1)
    thread = threading.Thread(target=generator.close)
    thread.start()
    thread.join()
    want()


async def left_generator():
    """The event loop closes it in a task of its own."""
    async def generate():
        try:
            with context(trial=1):
                yield
        finally:
            closed.set()

    closed = asyncio.Event()
    async for _ in generate():
        break
    gc.collect()
    await closed.wait()
    want()


async def task(number):
    with context(trial=number):
        await asyncio.sleep(0)
        want(study="a", trial=number)


async def tasks():
    with context(study="a"):
        started = asyncio.gather(task(1), task(2))
    await started
    want()


def fail(number):
    want()
    with context(trial=number, unpicklable=threading.Lock()):
        raise KeyError(number)


def exceptions():
    try:
        with context(study="a", trial=0):
            with context(trial=1):
                raise KeyError
    except KeyError as error:
        want()
        with context(trial=2):
            want(None, error, study="a", trial=1)
        try:
            raise ValueError from error
        except ValueError:
            want(None, True, study="a", trial=1)


def pools():
    for method in "fork", "spawn":
        with context(study="a"), concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context(method)) as pool:
            for number in 1, 2:
                want(None, pool.submit(fail, number).exception(), study="a", trial=number)


if __name__ == "__main__":
    logbraid.setup_logging(dir="logs")
    log.addFilter(mask)
    nesting()
    generators()
    asyncio.run(left_generator())
    asyncio.run(tasks())
    exceptions()
    pools()
    try:
        context(name="x")
    except ValueError:
        pass
    else:
        raise AssertionError("a reserved name was accepted")
