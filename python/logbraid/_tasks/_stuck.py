"""Passes setup_logging's stuck_after to the relay, which watches the tasks; see internal/worker/bridge."""
from __future__ import annotations

import os
import re

from .._transport import _notice, _pipe, _relay

_SECONDS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86400, "w": 604800}
_PART = r"(\d+(?:\.\d+)?)(ms|[smhdw])"
_MAX = 9e9  # seconds; Go's durations end at 292 years


def checked(limit: object) -> float:
    """Return the limit in seconds, or raise TypeError or ValueError."""
    import datetime
    import numbers

    if isinstance(limit, datetime.timedelta):
        seconds = limit.total_seconds()
    elif isinstance(limit, str):
        parts = re.findall(_PART, limit) if re.fullmatch(f"(?:{_PART})+", limit.strip()) else []
        seconds = sum(float(number) * _SECONDS[unit] for number, unit in parts)
    elif isinstance(limit, numbers.Real) and not isinstance(limit, bool):
        seconds = float(limit)
    else:
        raise TypeError('stuck_after takes seconds, a timedelta or a duration such as "10m"')
    if not 0 < seconds < _MAX:
        raise ValueError(f'stuck_after is {limit!r}; give a positive duration, such as 600 or "10m"')
    return seconds


def apply(seconds: float) -> None:
    """Set the limit for every process of this process's relay."""
    if not (_pipe.connect() and _relay.trusted()):
        return _notice.once('stuck_after has no effect without a log, such as dir="logs"')
    try:
        with open(os.path.join(_relay.directory, "stuck-after"), "w", encoding="ascii") as file:
            file.write(f"{seconds:.9f}s")  # a part of it has no unit, so the relay ignores it
    except OSError as error:
        _notice.once(f"stuck_after has no effect: {error}")
