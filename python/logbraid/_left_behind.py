"""Notices about what a set-up leaves behind."""
from __future__ import annotations

from . import _notice, _processes

_LOKY = "joblib.externals.loky"
_RESTART = f"from {_LOKY} import get_reusable_executor; get_reusable_executor().shutdown()"


def children() -> None:
    """Call this when the destination has changed. A child gets the set-up only when it starts."""
    # A plain Manager runs no code of the program, and a queue-based program starts one first.
    living = [each for each in _processes.living_children() if not each.name.startswith("SyncManager-")]
    if not living:
        return
    text = "child processes that are already running do not follow this call of setup_logging. Start them after it"
    if any(type(each).__module__.startswith(_LOKY) for each in living):
        text += "; restart joblib's workers with: " + _RESTART
    _notice.once(text)
