"""Processes and files that end with the scenario, or, outside of one, with the program."""

import argparse
import atexit
import contextlib
import os
import subprocess
import tempfile
import threading
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from .checks import PATIENCE, guards
from .ending import kill_children, remove

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
Environment = Mapping[str, str] | None

options = argparse.Namespace(
    program="", folder="", pattern="", controller="rollway", brokers="rollway", secured=False,
    verbose=False, keep=False, keep_failed="ROLLWAY_KEEP_FAILED" in os.environ,
)
# Brokers and nodes count their threads for so many cores, unless a test has its own number.
CORES = os.environ.get("RW_TEST_CORES")
scopes = [contextlib.ExitStack()]  # what is started now ends with the last one


@contextlib.contextmanager
def scope(folder: str) -> Iterator[None]:
    """What the block starts ends with it, and here() is this folder."""
    outer, count = options.folder, len(guards)
    options.folder = folder
    scopes.append(contextlib.ExitStack())
    try:
        with scopes[-1]:
            yield
    finally:
        scopes.pop()
        options.folder = outer
        del guards[count:]


def end_processes() -> None:
    """Kills all that was started so far, as a failure does."""
    scopes[-1].__exit__(SystemExit, SystemExit(), None)


def _end_all(folders: list[str]) -> None:
    end_processes()
    kill_children()
    for folder in folders:
        print("# kept: " + folder) if options.keep else remove(folder)


_temporary: list[str] = []
atexit.register(_end_all, _temporary)


def here(name: str = "") -> str:
    """A path in the folder of the scenario, or in that of the program."""
    if not options.folder:
        options.folder = tempfile.mkdtemp(prefix="rollway-test-")
        _temporary.append(options.folder)
    return os.path.abspath(os.path.join(options.folder, name))


def in_memory() -> str:
    """A new folder, for a scenario that no slow sync of the machine's disk may decide."""
    return scopes[-1].enter_context(tempfile.TemporaryDirectory(dir="/dev/shm"))


def text_of(path: str) -> str:
    with open(path, encoding="utf-8", errors="replace") as f:
        return f.read()


def write_file(path: str, text: str) -> str:
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)
    return path


def environment(more: Environment = None) -> dict[str, str]:
    """Ours without the variables that would configure a broker or a command, and these."""
    kept = {k: v for k, v in os.environ.items() if not k.startswith(("ROLLWAY", "KAFKA"))}
    return {**kept, **(more or {})}


def launch(
    command: Iterable[object], output: str, env: Environment = None, **how: Any
) -> subprocess.Popen:
    """As spawn(), for a caller that ends the process itself. `how` is for Popen."""
    words = list(map(str, command))
    if threading.current_thread() is threading.main_thread():  # the signal comes when it ends
        words = ["setpriv", "--pdeathsig", "KILL", *words]
    with open(output, "ab") as f:
        streams: dict[str, Any] = {"stdin": subprocess.DEVNULL, "stdout": f, "stderr": f}
        return subprocess.Popen(words, env=environment(env), **{**streams, **how})


def spawn(
    command: Iterable[object], output: str, env: Environment = None, **how: Any
) -> subprocess.Popen:
    """Starts a program that appends to the file `output`, and is killed with the scenario."""
    return adopt(launch(command, output, env, **how))


def adopt(process: subprocess.Popen) -> subprocess.Popen:
    scopes[-1].callback(process.wait)
    scopes[-1].callback(process.kill)
    return process


def try_rollway(
    *words: object, stdin: str | bytes = "", env: Environment = None, program: str = ""
) -> subprocess.CompletedProcess:
    """One of our commands, whatever its status. Its output is of the type of `stdin`."""
    return subprocess.run(
        [program or options.program, *map(str, words)],
        env=environment(env),
        input=stdin,
        capture_output=True,
        text=isinstance(stdin, str),
        timeout=2 * PATIENCE,
    )


def output_of(done: subprocess.CompletedProcess, status: int = 0) -> Any:
    """Demands this status. Returns the output, or the complaint of a command that had to fail."""
    assert done.returncode == status, (
        f"{done.args[1:]}: status {done.returncode}, not {status}: {done.stderr[-3000:]}"
    )
    return done.stderr if status else done.stdout


def rollway(*words: object, status: int = 0, **how: Any) -> Any:
    """One of our commands: see output_of()."""
    return output_of(try_rollway(*words, **how), status)
