"""The places in which scenarios run at the same time, shared by all jobs of one script/test.

A place is a file in a directory, and is taken by locking it, so the kernel frees the places of a
process that is killed. The runner takes one for each job. A job takes more for its other scenarios.
"""

import fcntl
import os
from pathlib import Path
from typing import BinaryIO

VARIABLE = "RW_TEST_PLACES"  # names the directory to a job
RETRY_SECONDS = 0.5  # between attempts to take a place


def create(directory: str, count: int) -> None:
    for number in range(count):
        Path(directory, str(number)).touch()


def take(directory: str) -> BinaryIO | None:
    """None if all are taken."""
    for name in os.listdir(directory):
        place = open(os.path.join(directory, name), "rb")
        try:
            fcntl.flock(place, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return place
        except BlockingIOError:
            place.close()
    return None


def free(place: BinaryIO) -> None:
    """Closing alone would leave the lock with the children that were forked meanwhile."""
    fcntl.flock(place, fcntl.LOCK_UN)
    place.close()
