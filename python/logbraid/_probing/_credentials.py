"""Recognizes a credential by its key, as IsCredentialKey in internal/codec/encode does.

The rule is narrow, because it hides values of ordinary data: max_tokens, author, session_id and cache_key do not match.
"""
from __future__ import annotations

import re
from typing import Any

_WORDS = (r"(?i:password|passwd|passphrase|secret|token|credential|(api|secret|private)[_. -]*key)"
          r"|(?i:(?<![a-z])dsn)|D(?i:sn)")  # a word of its own, unlike in boardSN
_KEY = re.compile(rf"({_WORDS})\Z")
_KEY_IN_JSON = re.compile(rf'({_WORDS})": ')


def may_hold(key: object, text: str) -> bool:
    """Report cheaply whether a member may be a credential or contain one. text is what the log would store."""
    return bool(_KEY.search(f"{key}") or text.startswith(("{", "[")) and _KEY_IN_JSON.search(text))


def replace(key: object, value: Any, new: str) -> Any:
    """Return plain data with new in place of each credential."""
    if type(value) is dict:
        return {name: replace(name, member, new) for name, member in value.items()}
    if type(value) is list:
        return [replace(key, element, new) for element in value]
    return new if type(value) is str and value and _KEY.search(f"{key}") else value
