"""What a process has used, as /proc tells it."""

import contextlib
import glob
import os
import re
import resource

from .process import text_of


def cpu_seconds(pid: int) -> float:
    """User and system time, in clock ticks. Threads that have ended count too."""
    fields = text_of(f"/proc/{pid}/stat").rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def exact_cpu_seconds(pid: int) -> float:
    """To the nanosecond, but only of the threads that still run."""
    total = 0
    for path in glob.glob(f"/proc/{pid}/task/*/schedstat"):
        with contextlib.suppress(OSError):
            total += int(text_of(path).split()[0])
    return total / 1e9


def children_cpu_seconds() -> float:
    """Of all our children that have ended."""
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def memory_kib(pid: int, fields: str = "VmRSS") -> int:
    """The sum of the fields of its status that match this pattern."""
    status = text_of(f"/proc/{pid}/status")
    return sum(map(int, re.findall(rf"^(?:{fields}):\s*(\d+)", status, re.M)))


def bytes_read(pid: int) -> int:
    """By read() and its kin, from the page cache too."""
    return int(re.findall(r"^rchar: (\d+)", text_of(f"/proc/{pid}/io"), re.M)[0])


def sleeps(pid: int) -> list[tuple[str, int]]:
    """The name of each thread, and how often it has waited."""
    statuses = map(text_of, sorted(glob.glob(f"/proc/{pid}/task/*/status")))
    found = (re.search(r"Name:\s*(\S+).*?\nvoluntary_ctxt_switches:\s*(\d+)", one, re.S)
             for one in statuses)
    return [(one[1], int(one[2])) for one in found if one]
