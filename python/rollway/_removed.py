"""Which words a formatter has taken out of a text, whatever it has added, coloured or escaped."""

from __future__ import annotations

import json
import re
from collections import Counter

# With any number of backslashes, so that a text reads the same before and after it is escaped.
ESCAPE = re.compile(r"\\+(?:u([0-9a-fA-F]{4})|x([0-9a-fA-F]{2})|([nrt]))?")
NO_WORD = re.compile(r"\x1b\[[\d;]*m|(?<=\d)t(?=\d)")  # colours, and the T of a date
WORD, SIGNS = re.compile(r"[^\W_]+"), re.compile(r"[^\w\s]{3,}")
PART_MIN = 4  # a shorter word is inside another one by chance


def _unescape(escape: re.Match[str]) -> str:
    digits = escape[1] or escape[2]
    return chr(int(digits, 16)) if digits else " " if escape[3] else ""


class Text:
    def __init__(self, text: str) -> None:
        self._written = text
        self._plain: str | None = None

    @property
    def plain(self) -> str:
        if self._plain is None:
            self._plain = NO_WORD.sub(" ", ESCAPE.sub(_unescape, self._written).casefold())
        return self._plain

    def has(self, part: str) -> bool:
        """As it is, or escaped for JSON."""
        return part in self._written or json.dumps(part)[1:-1] in self._written

    def words(self) -> list[str]:
        return WORD.findall(self.plain)

    def lacks(self, original: str) -> set[str]:
        """The words of the original that are not here, or have lost both their neighbours: a
        masked password may equal a name that is written elsewhere."""
        if self.has(original):
            return set()
        wanted = Text(original)
        if wanted.plain in self.plain:
            return set()
        words, own = wanted.words(), self.words()
        gone = {signs for signs in SIGNS.findall(wanted.plain) if signs not in self.plain}
        if not words or f" {' '.join(words)} " in f" {' '.join(own)} ":
            return gone
        pairs = set(zip(own, own[1:]))
        is_kept = [False, *(pair in pairs for pair in zip(words, words[1:])), False]
        gone.update(word for i, word in enumerate(words) if not is_kept[i] and not is_kept[i + 1])
        return gone.union(Counter(words) - Counter(own))

    def adds(self, original: str, other: Text) -> bool:
        """Whether it has all of the original, in any order, on top of what the other has."""
        wanted = Text(original)
        if not wanted.words():
            return wanted.plain in self.plain
        return not Counter(wanted.words()) - (Counter(self.words()) - Counter(other.words()))

    def repeats(self, gone: set[str]) -> bool:
        long_words = [word for word in self.words() if len(word) >= PART_MIN]
        return not gone.isdisjoint(self.words()) or any(
            (part in self.plain and (len(part) >= PART_MIN or not part.isalnum()))
            or any(word in part for word in long_words)
            for part in gone
        )
