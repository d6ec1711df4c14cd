"""The module's own messages. They avoid the warnings module, which programs silence or turn into exceptions."""
from __future__ import annotations

import os
import sys
import zlib

from . import _console_turn, _relay

_said: set[str] = set()


def first(text: str) -> bool:
    """Report whether no process of this job has asked with this text before."""
    if text in _said:
        return False
    _said.add(text)
    if _relay.directory:
        marker = f"{_relay.directory}/said-{zlib.crc32(ascii(text).encode())}"
        try:
            _relay.system.close(_relay.system.open(marker, os.O_CREAT | os.O_EXCL, 0o600))
        except FileExistsError:
            return False
        except OSError:
            pass
    return True


def once(text: str) -> None:
    """Write a line to stderr, unless a process of this job has."""
    if first(text):
        write(text)


def write(text: str) -> None:
    """Write a line to stderr."""
    try:
        _console_turn.write(sys.stderr, f"logbraid: {text}\n")
    except (AttributeError, OSError, ValueError):  # there is no stderr
        pass
