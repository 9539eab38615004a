"""The program that this package contains."""
import os
import signal
import sys
from pathlib import Path

PROGRAM = Path(__file__).parent / "bin/rollway"


class Error(Exception):
    """A node or a command has failed. The message includes its output."""


def environment() -> dict[str, str]:
    """Without the developer's own settings and addresses, which must not affect a test."""
    prefixes = ("ROLLWAY_", "KAFKA_")
    return {key: value for key, value in os.environ.items() if not key.startswith(prefixes)}


def main() -> None:
    """The `rollway` command."""
    for ignored_by_python in signal.SIGPIPE, signal.SIGXFSZ:
        signal.signal(ignored_by_python, signal.SIG_DFL)
    os.execv(PROGRAM, sys.argv)
