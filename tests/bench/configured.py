"""Four forked workers of a service that has filters and context, and logs into logs/app.jsonl.

usage: configured.py logbraid|file CASE RECORDS

small      three filters on the log's handler, and three fields; each request is a context of five records
large      the same with an order of 3 kB, as nested dicts and lists, in place of the fields
exception  as small, and the last record of each request has a traceback
console    as small, but the filters are on a console handler for warnings, which the log must obey too

With "file", the program has a FileHandler that writes JSON, and its own context variable.
"""
from __future__ import annotations

import contextlib
import contextvars
import json
import logging
import multiprocessing
import re
import sys
from typing import Any, Callable, ContextManager, Iterator

RECORDS_PER_REQUEST = 5
SECRET = re.compile(r"(token|password)=\S+")
STANDARD = {*vars(logging.makeLogRecord({})), "message", "asctime"}
fields: contextvars.ContextVar[dict[str, object]] = contextvars.ContextVar("fields", default={})


class AddService(logging.Filter):
    def filter(self, record: logging.LogRecord) -> bool:
        vars(record).update(service="shop", region="eu-west-1")
        return True


class Redact(logging.Filter):
    def filter(self, record: logging.LogRecord) -> bool:
        record.msg = SECRET.sub(r"\1=***", record.getMessage())
        record.args = ()
        return True


def skip_health_checks(record: logging.LogRecord) -> bool:
    return "/healthz" not in record.getMessage()


class JSONFormatter(logging.Formatter):
    def format(self, record: logging.LogRecord) -> str:
        line = {"time": self.formatTime(record), "level": record.levelname, "logger": record.name,
                "msg": record.getMessage(), "pid": record.process, **fields.get()}
        line.update((key, value) for key, value in vars(record).items() if key not in STANDARD)
        if record.exc_info:
            line["stack"] = self.formatException(record.exc_info)
        return json.dumps(line, default=str, separators=(",", ":"))


@contextlib.contextmanager
def own_context(**added: object) -> Iterator[None]:
    token = fields.set({**fields.get(), **added})
    try:
        yield
    finally:
        fields.reset(token)


def order(number: int) -> dict[str, Any]:
    items = [{"sku": f"SKU-{number + i:06}", "name": "Käsereibe, \"fein\"", "count": i, "price": 4.95 + i / 7,
              "gift": i % 3 == 0, "tags": ["kitchen", "steel"], "note": None} for i in range(20)]
    return {"id": number, "customer": {"id": 4711, "address": {"city": "Lyon", "zip": "69002"}}, "items": items}


def work(worker: int) -> None:
    log = logging.getLogger("shop.orders")
    orders = [order(number) for number in range(10)]
    for request in range(records // RECORDS_PER_REQUEST):
        with context(request_id=f"{worker}-{request:08x}", user=request % 1000):
            for step in range(RECORDS_PER_REQUEST):
                extra: dict[str, object] = {"status": 200, "path": "/orders", "took": request / 7}
                if case == "large":
                    extra = {"order": orders[request % len(orders)]}
                error = None
                if case == "exception" and step == RECORDS_PER_REQUEST - 1:
                    error = failure()
                log.info("rec w%d#%d; GET /orders?page=%d&token=%s", worker, request, step, "s3cret",
                         extra=extra, exc_info=error)


def failure() -> ValueError | None:
    try:
        json.loads("{")
    except ValueError as error:
        return error
    return None


system, case, records = sys.argv[1], sys.argv[2], int(sys.argv[3])
context: Callable[..., ContextManager[None]]
if system == "logbraid":
    import logbraid

    logbraid.setup_logging(dir="logs")
    context = logbraid.context
else:
    logging.basicConfig(level="INFO", filename="logs/app.jsonl")
    logging.root.handlers[0].setFormatter(JSONFormatter())
    context = own_context
filtered = logging.root.handlers[:]
if case == "console":
    console = logging.StreamHandler()
    console.setLevel(logging.WARNING)
    logging.root.addHandler(console)
    filtered = [console] if system == "logbraid" else [console, *filtered]
for handler in filtered:
    for each in AddService(), skip_health_checks, Redact():
        handler.addFilter(each)
for number in range(100):  # as its libraries make them
    logging.getLogger(f"library{number % 10}.module{number}")

workers = [multiprocessing.get_context("fork").Process(target=work, args=(number,)) for number in range(4)]
for process in workers:
    process.start()
for process in workers:
    process.join()
