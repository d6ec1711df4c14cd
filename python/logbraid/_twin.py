"""Tells a mask from a layout: a mask shows less of a text than of its twin, a neutral text of the same shape.

No rule is exact, because a replacement can be a mask or an abbreviation. This one takes both for a mask.
"""
from __future__ import annotations

import collections
import itertools
import os
import re
from typing import Callable, Optional

Show = Callable[[str], Optional[str]]  # gives the output with a text in one place, or None if that fails

HIDDEN = "***"
WORD = "zqxj"  # twins consist of it
_MAX_PIECES = 64  # of a text that is cut; each costs a call
_WORDS = re.compile(r"[^\W_]+")
_COLOUR = re.compile(r"\x1b\[[0-9;]*m")
_ESCAPES = re.compile(r"""(?:\\u[0-9a-f]{4}|\\x[0-9a-f]{2}|\\[bfnrt"'\\])+""")  # of JSON and repr
_ALIKE = str.maketrans("123456789'", '000000000"')  # a clock moves between two calls, and repr chooses its quotes


def letters(text: str) -> str:
    """Return a text without its case, colours, spaces and punctuation."""
    return "".join(_words(text))


def shows(out: str, text: str) -> bool:
    """Report whether out has each word of text as often as text has."""
    if text in out:
        return True
    wanted = _words(text)
    joined = " ".join(wanted)
    for words in map(_words, (out, unescape(out))):
        found = " ".join(words)
        lacking = collections.Counter(wanted) - collections.Counter(words)
        if "".join(wanted) in "".join(words) or all(found.count(word) >= joined.count(word) for word in lacking):
            return True
    return False


def unescape(text: str) -> str:
    def decode(match: re.Match[str]) -> str:
        units = match[0].encode().decode("unicode_escape")
        return units.encode("utf-16", "surrogatepass").decode("utf-16", "surrogatepass")  # joins the pairs

    return _ESCAPES.sub(decode, text)


def has_twin(out: str | None) -> bool:
    return out is not None and WORD in out.lower()


def is_cut(text: str, show: Show) -> bool:
    """Report whether show keeps a part of any text that is as long as this one."""
    twin = _twin(text)
    return 0 < (show(twin) or "").lower().count(WORD) < twin.count(WORD)


def masked(text: str, show: Show, out: str | None = None) -> str | None:
    """Return text if show only lays it out or cuts it, None if show omits any text, and else what is in its place.

    out replaces show(text).
    """
    result = _compare(text, show, out)
    if result in (None, text) or text.isascii():
        return result
    # A letter that is dropped or escaped in a neutral text too is not masked, as by a formatter that prints only ASCII.
    spelled = text.translate(_spellings(sorted({each for each in text if each.isalnum() and not each.isascii()}), show))
    if spelled != text and _compare(spelled, show, show(text) if out is None else out) == spelled:
        return text
    return result


def _spellings(characters: list[str], show: Show) -> dict[int, str]:
    """Return what show puts in the place of each of the characters that it changes."""
    out = show(WORD.join(["", *characters, ""])) or ""
    parts = re.split(WORD, out, flags=re.IGNORECASE)[1:-1]
    if len(parts) >= len(characters):
        return {ord(each): part for each, part in zip(characters, parts) if not shows(part, each)}
    half = len(characters) // 2  # the text was cut
    return {**_spellings(characters[:half], show), **_spellings(characters[half:], show)} if half else {}


def _compare(text: str, show: Show, out: str | None) -> str | None:
    twin = _twin(text)
    other = show(twin) or ""
    places = [match.span() for match in re.finditer(WORD, other, re.IGNORECASE)]
    if not places:
        return None
    out = show(text) if out is None else out
    if out is None:
        return None
    first, last = places[0][0], places[-1][1]
    start = _shared(out, other[:first])
    end = len(out) - _shared(out[start:][::-1], other[last:][::-1])
    shown = out[start:end]
    if shows(shown, text):
        return text
    escapes = "\\\\" in (show(f"{WORD}\\{WORD}") or "").lower().partition(WORD)[2][:2]
    if len(places) < twin.count(WORD):
        kept = other[first:last].lower()
        kept = unescape(kept) if escapes else kept
        size = len(kept) if kept in twin else _shared(twin, kept)
        if _is_only_cut(text, shown, size, show):
            return text
    return (unescape(shown) if escapes else shown).rstrip(" ") or HIDDEN


def _is_only_cut(text: str, shown: str, size: int, show: Show) -> bool:
    """Report whether one end of a text is shown, and the rest would be too if it came in pieces that fit."""
    size = max(size - len(WORD) - 1, len(WORD))  # a twin's line is up to a word longer than the text's
    if not (shows(shown, text[:size].rpartition(" ")[0]) or shows(shown, text[-size:])):
        return False
    pieces = (line[at:at + size] for line in text.split("\n") for at in range(0, len(line), size // 2))
    for piece in itertools.islice(pieces, _MAX_PIECES):
        out = show(piece)
        if out is not None and not shows(out, piece):
            return False
    return True


def _twin(text: str) -> str:
    return "\n".join(" ".join([WORD] * (len(line) // (len(WORD) + 1) + 1)) for line in text.split("\n"))


def _shared(a: str, b: str) -> int:
    """Return the length of the start that two outputs have in common."""
    return len(os.path.commonprefix([a.translate(_ALIKE), b.translate(_ALIKE)]))


def _words(text: str) -> list[str]:
    return _WORDS.findall(_COLOUR.sub("", text).casefold())
