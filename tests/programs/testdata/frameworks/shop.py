"""A WSGI and ASGI application. Its own handler writes the path of each request to handler.txt.

SETUP is "alone" for no logbraid at all, "handlers" to pass that handler to setup_logging,
or else it stays on the root logger.
"""
import contextlib
import logging
import os
import time

SETUP = os.environ["SETUP"]
handler = logging.FileHandler("handler.txt")
handler.addFilter(logging.Filter("shop"))
if SETUP != "handlers":
    logging.basicConfig(level="INFO", format="%(message)s", handlers=[handler])
if SETUP == "alone":
    def context(**fields):
        return contextlib.nullcontext()
else:
    from logbraid import context, setup_logging

    setup_logging(dir="logs", handlers=[handler] if SETUP == "handlers" else None)


def serve(path):
    """Return the pid. A request for /hold... creates a file of that name, and waits for the file "go"."""
    with context(path=path):
        logging.getLogger("shop").info(path)
        for row in range(10):
            with context(row=row):
                os.sched_yield()  # so that the workers' blocks overlap
        if path.startswith("/hold"):
            open(path[1:], "w").close()
            while not os.path.exists("go") and os.getcwd():
                time.sleep(0.02)
    return str(os.getpid()).encode()


def wsgi(environ, respond):
    body = serve(environ["PATH_INFO"])
    respond("200 OK", [("Content-Length", str(len(body)))])
    return [body]


async def asgi(scope, receive, send):
    body = serve(scope["path"])
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": body})
