"""What a scenario needs of the machine. Where that is missing, the scenario is skipped."""

import os
import shutil
import subprocess

from .run import Skip


def need(*programs: str) -> None:
    for program in programs:
        if not shutil.which(program):
            raise Skip(f"{program} is not installed")


def need_root() -> None:
    if os.geteuid() != 0:
        raise Skip("needs root")


def need_mount_over(path: str) -> None:
    """A bind mount over this path in a mount namespace. Many containers forbid it even to root."""
    need("unshare")
    if subprocess.run(["unshare", "-m", "mount", "--bind", path, path],
                      capture_output=True).returncode:
        raise Skip(f"no mount namespace in which {path} can be replaced")


def sanitizers(program: str) -> list[str]:
    """Which of "asan" and "tsan" it was built with."""
    with open(program, "rb") as f:
        code = f.read()
    return [name for name in ("asan", "tsan") if f"__{name}_init".encode() in code]
