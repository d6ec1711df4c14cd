"""What a spawned child inherits from its parent, and the formats in which that travels.

The two may have different releases of the module, so the formats are fixed. A pickle names only logbraid._inherit and
logbraid._master.Job: the classes of this file travel as plain lists and tuples.
"""
from __future__ import annotations

from typing import Any, NamedTuple

from .._masking._spawned_child import Packed
from .._transport._master import Job


class Destination(NamedTuple):
    """Where records go. This part is also passed in the environment, as JSON."""

    job: Job | None
    relay_directory: str
    failed: bool  # the parent has given up on the job's relay
    listener_address: str | None  # None without handlers=
    handler_keys: list[str]  # identify those of handlers= that are on a logger too

    def pack(self) -> list[Any]:
        return list(self)

    def pack_for_json(self) -> list[Any]:
        return [self.job and self.job.fields(), *self[1:]]

    @classmethod
    def unpack(cls, packed: list[Any]) -> Destination:
        destination = cls(*packed)
        if not destination.job:
            return destination
        job = Job(*destination.job)  # JSON has turned it and its URLs into lists
        return destination._replace(job=job._replace(urls=tuple(job.urls)))


class Inheritance(NamedTuple):
    """The parent's set-up at the moment when it starts the child. The order of the fields is part of the format."""

    root_level: int
    logger_levels: dict[str, int]
    keep_handlers: bool
    destination: Destination
    filters: Packed
    handler_level: int  # of logbraid's own handler
    names: bool
    root_handler: bool
    kept_level: int  # the root logger's level, if a call that it refuses causes a notice; else 0
    capture: list[str] | None

    def pack(self) -> tuple[Any, ...]:
        """Return the arguments of logbraid._inherit."""
        root_level, logger_levels, keep_handlers, destination, *rest = self
        return root_level, logger_levels, keep_handlers, (destination.pack(), *rest)

    @classmethod
    def unpack(cls, packed: tuple[Any, ...]) -> Inheritance:
        root_level, logger_levels, keep_handlers, (destination, *rest) = packed
        return cls(root_level, logger_levels, keep_handlers, Destination.unpack(destination), *rest)
