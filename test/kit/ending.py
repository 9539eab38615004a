"""Scripts that start servers, mount disks and the like: a signal that ends them lets them clean up
first."""

import contextlib
import os
import shutil
import signal
import sys
import time
from types import FrameType


def clean_up_at_signals() -> None:
    """SIGINT, SIGTERM and SIGHUP (the terminal is gone) raise SystemExit, so that finally-clauses
    run. Only the first of them: the others, which often come along with it, would disturb the
    clean-up."""
    signals = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)

    def end(number: int, _frame: FrameType | None) -> None:
        for s in signals:
            signal.signal(
                s, lambda *_: None
            )  # not SIG_IGN, which programs that the clean-up starts would inherit
        sys.exit(128 + number)

    for s in signals:
        signal.signal(s, end)


def kill_children() -> None:
    """Kills and awaits all children of this process. A signal that arrives inside Popen() leaves
    one that no clean-up knows of, and that would recreate its files after their removal."""
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(ChildProcessError):  # not a child
            if os.waitpid(pid, os.WNOHANG) == (0, 0):
                os.kill(pid, signal.SIGKILL)
                os.waitpid(pid, 0)


def remove(folder: str) -> None:
    """With all that is in it, also when a process that was killed a moment ago still makes files
    there."""
    for _ in range(50):
        shutil.rmtree(folder, ignore_errors=True)
        if not os.path.exists(folder):
            return
        time.sleep(0.1)
