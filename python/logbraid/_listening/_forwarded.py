"""A LogRecord as the line that a child sends to the handlers of handlers=.

The line holds a dict of all attributes, as values that JSON has. It is written with marshal and base64, which is
several times as fast as JSON. Only the program's own user can reach the socket.
"""
from __future__ import annotations

import binascii
import json
import logging
import marshal
import math
from typing import Any

from .._records import _text
from .._records._encode import BUILT_IN, safe_str, whole_value, without_methods

SOCKET_NAME = "lines2"  # names the format and its version, which a child of another release checks
NO_PATH = "(unknown file)"  # for a record factory, as in logging; os.path.relpath refuses an empty path
_MARSHAL_VERSION = 4  # a child may run another Python
_PLAIN = frozenset([str, int, bool, type(None)])


def encode(record: logging.LogRecord) -> bytes:
    """Encode a record for the main process, as a QueueHandler would prepare it."""
    attributes = record.__dict__.copy()
    if "getMessage" in attributes:
        attributes = without_methods(attributes)
    attributes["args"] = attributes["exc_info"] = None
    attributes["msg"] = _text.message(record)
    if record.exc_info:
        attributes["exc_text"] = _text.exception(record) or None
    for key, value in attributes.items():
        if type(value) not in _PLAIN and not (type(value) is float and math.isfinite(value)):
            attributes[key] = json.loads(whole_value(value))
    if set(map(type, attributes)) != {str}:
        attributes = {safe_str(key): value for key, value in attributes.items()}
    return binascii.b2a_base64(marshal.dumps(attributes, _MARSHAL_VERSION))


def decode(line: bytes) -> logging.LogRecord:
    """Raise ValueError or EOFError for a line that was cut."""
    attributes = marshal.loads(binascii.a2b_base64(line))
    if logging.getLogRecordFactory() is not logging.LogRecord or not attributes.keys() >= BUILT_IN:
        return _from_factory(attributes)
    record = object.__new__(logging.LogRecord)  # all that __init__ computes would be overwritten
    record.__dict__ = attributes
    return record


def _from_factory(attributes: dict[str, Any]) -> logging.LogRecord:
    """Like makeLogRecord, which would give the program's record factory None for a name and "" for a path."""
    get = attributes.get
    try:
        record = logging.getLogRecordFactory()(get("name"), get("levelno"), get("pathname") or NO_PATH, get("lineno"),
                                               get("msg"), (), None, get("funcName"), get("stack_info"))
    except BaseException:  # it may need the state of the logging call, and must not end the listener's thread
        record = logging.LogRecord("", logging.NOTSET, "", 0, "", (), None)
    vars(record).update(attributes)
    return record
