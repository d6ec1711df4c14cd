"""The WSGI application of the guide's server."""
from typing import Any, Callable, List


def app(environ: Any, start: Callable[..., Any]) -> List[bytes]:
    start("200 OK", [])
    return [b"ok\n"]


print("working", flush=True)
