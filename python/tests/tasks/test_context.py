import asyncio
import contextlib
import copy
import gc
import inspect
import json
import logging
import pickle
import threading
import weakref
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, Callable

import pytest

from logbraid import context
from logbraid._records import _encode
from logbraid._tasks import _context, _state

log = logging.getLogger("test")


def fields(records):
    return [{key: value for key, value in vars(each).items() if key not in _encode.NOT_EXTRA} for each in records]


@contextlib.contextmanager
def logged():
    try:
        yield
    except Exception:
        log.exception("failed")


def fail(**own):
    with context(**own):
        raise KeyError


def failed_future(source):
    """Return a future with an exception, and the fields that it has from its worker."""
    with ThreadPoolExecutor(1) as pool:
        error = pool.submit(fail, shard=7).exception()
    future = Future()
    future.set_exception({"broken": KeyError(), "thread": error, "process": pickle.loads(pickle.dumps(error))}[source])
    return future, {} if source == "broken" else {"shard": 7}


@pytest.mark.parametrize("source", ["broken", "thread", "process"])
def test_one_exception_in_successive_blocks(records, source):
    future, inherited = failed_future(source)
    blocks = [{"trial": 0, "seed": 5}, {"trial": 1}, {"other": 2}]
    with context(study="a"):
        for own in blocks:
            with logged(), context(**own), context(step="wait"):
                future.result()
        with context(trial=3, step="wait"), logged():
            future.result()
    assert fields(records) == [dict(own, study="a", step="wait", **inherited) for own in blocks + [{"trial": 3}]]


def test_one_exception_in_several_tasks(records):
    async def load():
        await asyncio.sleep(0)
        fail(shard=7)

    async def request(number, shared):
        try:
            with context(request=number):
                try:
                    await shared
                finally:
                    log.exception("inside")
        except KeyError:
            await asyncio.sleep(0)  # the others leave their blocks
            log.exception("outside")

    async def main():
        shared = asyncio.ensure_future(load())
        await asyncio.gather(*[request(number, shared) for number in range(3)])

    asyncio.run(main())
    assert fields(records) == [{"request": number, "shard": 7} for number in range(3)] * 2


def test_one_exception_in_several_threads(records):
    future, _ = failed_future("thread")
    barrier = threading.Barrier(3)

    def request(number):
        try:
            with context(request=number), context(step="wait"):
                future.result()
        except KeyError:
            barrier.wait()
            log.exception(number)

    with ThreadPoolExecutor(3) as pool:
        list(pool.map(request, range(3)))
    records.sort(key=lambda each: each.msg)
    assert fields(records) == [{"request": number, "step": "wait", "shard": 7} for number in range(3)]


def test_inner_block_wins_in_a_thread_pool(records):
    with logged(), context(study="a", step="search"), ThreadPoolExecutor(1) as pool:
        pool.submit(fail, step="fit", trial=3).result()
    assert fields(records) == [{"study": "a", "step": "fit", "trial": 3}]


def test_exception_keeps_its_fields_through_a_cleanup_block(records):
    with logged():
        try:
            fail(trial=1)
        except KeyError:
            with context(trial=2, step="cleanup"):
                raise
    assert fields(records) == [{"trial": 1, "step": "cleanup"}]


def test_values_are_freed_with_the_exception():
    model = threading.Event()
    alive = weakref.ref(model)
    gc.disable()
    try:
        fail(model=model)
    except KeyError:
        del model
    assert alive() is None


def test_context_replaces_the_placeholder_of_a_record_factory(records):
    def factory(*args):
        record = logging.LogRecord(*args)
        record.request = "-"
        return record

    logging.setLogRecordFactory(factory)
    with context(request=1, user="a"):
        log.error("inside", extra={"user": "b"})
    log.error("outside")
    assert fields(records) == [{"request": 1, "user": "b"}, {"request": "-"}]


def test_chain_of_tasks_keeps_few_blocks(records):
    depths = []

    async def page(number, done):
        with context(page=number), context(step="fetch"):
            depths.append(len(_context._current.get()))
            if number < 200:
                asyncio.ensure_future(page(number + 1, done))
            else:
                done.set()
        log.error("after its own block")

    async def main():
        done = asyncio.Event()
        with context(site="a"):
            await page(0, done)
        await done.wait()

    asyncio.run(main())
    assert max(depths) < 10
    assert fields(records[1:]) == [{"site": "a", "page": number, "step": "fetch"} for number in range(200)]


def test_block_encodes_no_large_value(tmp_path):
    encoded = []

    class Spy:
        def __str__(self):
            encoded.append(type(self))
            return "x" * 2000

    class Blob(Spy, bytes):
        pass

    class Frame(Spy):
        shape = 500, 20

    _state._path = str(tmp_path / "1")
    with context(trial=1, blob=Blob(2000), frame=Frame(), nested={"rows": [Spy()] * 2000}, small=[{"a": b"b"}]):
        assert b"""{"trial":1,"small":[{"a":"b'b'"}]}""" in (tmp_path / "1.context").read_bytes()
    assert not encoded


def test_decorator(records):
    @context(step="fit")
    def fit(depth):
        """Documented."""
        log.error("fit")
        return fit(depth - 1) if depth else "done"

    assert (fit(depth=1), fit.__doc__, str(inspect.signature(fit))) == ("done", "Documented.", "(depth)")
    log.error("after")
    assert fields(records) == [{"step": "fit"}, {"step": "fit"}, {}]


def test_async_decorator_and_async_with(records):
    @context(step="fetch")
    async def fetch(number):
        with logged():
            async with context(page=number):
                await asyncio.sleep(0)
                raise KeyError
        return number

    async def main():
        assert await asyncio.gather(fetch(1), fetch(2)) == [1, 2]
        log.error("after")

    asyncio.run(main())
    assert inspect.iscoroutinefunction(fetch)
    assert fields(records) == [{"step": "fetch", "page": 1}, {"step": "fetch", "page": 2}, {}]


def test_decorator_refuses_what_would_run_outside_its_block():
    async def rows():
        yield

    for each in rows, lambda: (yield), dict, None:
        with pytest.raises(TypeError, match="use a with statement"):
            context(step="read")(each)


@pytest.mark.parametrize("pickler", ["dill", "joblib.externals.cloudpickle"])
def test_decorated_functions_of_a_script_are_pickled_by_value(script, pickler):
    pytest.importorskip(pickler)
    done = script(f"""
        import asyncio, logging, sys, logbraid, {pickler} as pickler
        logging.basicConfig(stream=sys.stdout, format="%(stage)s %(message)s")

        @logbraid.context(stage="plain")
        def plain(n):
            logging.warning(n)

        @logbraid.context(stage="async")
        async def waiting(n):
            logging.warning(n)

        with logbraid.context(stage="pickling"):
            data = pickler.dumps((plain, waiting))
        del plain, waiting
        plain, waiting = pickler.loads(data)
        plain(1)
        asyncio.run(waiting(n=2))
    """)
    assert done.stdout == "plain 1\nasync 2\n"


def test_postponed_annotations_find_any_and_callable_in_the_wrapper():
    """FastAPI evaluates them in the globals of the wrapper, not of the wrapped function."""
    wrapper = context(route="orders")(lambda: None)
    assert eval("Callable[..., Any]", wrapper.__globals__) == Callable[..., Any]


def test_attributes_of_an_exception_do_not_show_its_fields(records):
    with pytest.raises(KeyError) as raised:
        fail(account="internal")
    error = raised.value
    assert "internal" not in json.dumps(vars(error), indent=1) + repr(copy.deepcopy(vars(error)))
    rebuilt = {name: type(value)(value) for name, value in vars(error).items()}  # as dataclasses.asdict does
    assert json.loads(json.dumps(rebuilt, indent=1)) == {"_logbraid_context": {}}
    received = pickle.loads(pickle.dumps(error))
    assert "internal" not in json.dumps(vars(received)) + repr(vars(received))
    for each in error, copy.deepcopy(error), received, pickle.loads(pickle.dumps(received)):
        log.error("failed", exc_info=each)
    assert fields(records) == [{"account": "internal"}] * 4
