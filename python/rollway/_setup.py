"""A handler's arguments, and what follows from them."""

from __future__ import annotations

import os
import sys
from enum import IntEnum
from typing import NamedTuple

ONLY_OF_THE_LOGGER = ("limit.", "sample.", "metrics.", "reload")
STREAMS = ("/dev/std", "/dev/fd/", "/proc/self/fd/")


class Need(IntEnum):
    """Why a handler wants the process's one logger. The greatest need gets it."""

    NONE = 0  # no next start could add its last lines to what a console has shown
    SPEED = 1
    BATCHES = 2
    SETTINGS = 3


def script_name() -> str:
    script = os.path.basename(sys.argv[0]) if sys.argv else ""
    return script if script and not script.startswith("-") else "python"


class Setup(NamedTuple):
    application: str
    service: str
    settings: dict[str, str]

    def _value(self, key: str) -> str:
        return self.settings.get(key, "").strip(" '\"")

    def _appenders(self, kind: str = "") -> list[str]:
        """As "appender.NAME."."""
        types = [key for key in self.settings if key.endswith(".type")]
        return [key[: -len("type")] for key in types if kind in ("", self._value(key).lower())]

    def spools(self) -> dict[tuple[str, str, str], str]:
        """The brokers of each."""
        return {
            (self._value(a + "spool.dir"), self.application, a): self._value(a + "brokers")
            for a in self._appenders("broker")
        }

    def need(self) -> Need:
        if os.environ.get("ROLLWAY_LOG") or self != self.for_output():
            return Need.SETTINGS
        if self._appenders("broker"):
            return Need.BATCHES
        return Need.NONE if self._is_plain_console() else Need.SPEED

    def _is_plain_console(self) -> bool:
        streams = self._appenders("console")
        streams += [a for a in self._appenders() if self._value(a + "path").startswith(STREAMS)]
        has_policy = any(key == "mode" or "overflow" in key for key in self.settings)
        return not has_policy and len(streams) == len(self._appenders())

    def for_output(self) -> Setup:
        rest = {k: v for k, v in self.settings.items() if not k.startswith(ONLY_OF_THE_LOGGER)}
        return self._replace(settings=rest)

    def with_defaults(self) -> dict[str, str]:
        """Python chooses by level. It fills a ring too slowly for the library's usual polling to be
        worth its cost."""
        defaults = {"level": "trace", "poll": "5ms"}
        if self._is_plain_console() and ".type" not in os.environ.get("ROLLWAY_LOG", ""):
            defaults["mode"] = "sync"  # in case its settings need the logger
        if not self._appenders("broker"):  # for which each error would become a request
            defaults["write.level"] = "error"
        if self.service != self.application:
            for appender in self._appenders("broker"):
                defaults[appender + "service"] = f'"{self.service}"'
        return {**defaults, **self.settings}
