"""The console output that each thread is in the middle of. _console sets it."""
from __future__ import annotations

import threading


class _Thread(threading.local):
    muted: str | None = None  # the message of the call
    writing = ""  # the text that _console.write is giving to a replacement of sys.stderr


thread = _Thread()
