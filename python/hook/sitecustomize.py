"""Runs when a Python under logbraid starts: gives the process its own output pipes, then steps aside.

The relay installs this file as sitecustomize and as usercustomize, in case a launcher puts its own sitecustomize
ahead of ours. Every Python on the machine may read it, so it keeps to syntax that 2.7 accepts.
"""
import os
import sys


def _import_shadowed():
    # type: () -> None
    """Import the module of the same name that Python would have found without us."""
    here = os.path.dirname(__file__)
    place = sys.path.index(here) if here in sys.path else 0
    sys.path[:] = [entry for entry in sys.path if entry != here]
    ours = sys.modules.pop(__name__)
    try:
        __import__(__name__)  # if there is none, site ignores the ImportError as it always does
    finally:
        sys.path.insert(place, here)
        sys.modules.setdefault(__name__, ours)


try:
    _relay = __import__("_logbraid_relay")
    if _relay.install_hook():
        __import__("_logbraid_calls").install(_relay)
except Exception:
    pass  # the program keeps the pipes that it inherited
_import_shadowed()
