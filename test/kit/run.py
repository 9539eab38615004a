"""How scenarios run: chosen by name, each in a folder of its own, with one line of TAP."""

import argparse
import contextlib
import functools
import glob
import os
import random
import re
import shutil
import sys
import tempfile
import time
import traceback
from collections.abc import Callable, Iterable
from typing import Any, NoReturn

from . import forks, places
from .checks import guards
from .ending import clean_up_at_signals, remove
from .process import here, options, scope, scopes, text_of

ALARMING = r"\b(WARN|ERROR|FATAL|warn|error|fatal)\b|Sanitizer"
USUAL = "gets in without a login"
REPORT = re.compile(r"^(==\d+==ERROR: |WARNING: Thread)\w*Sanitizer|^\S+: runtime error: ", re.M)

Play = Callable[[], object]

revivals: list[Play] = []  # bring shared brokers back after a scenario has failed
_scenarios: list[tuple[str, Play, bool]] = []
_steps: list[str] = []
_notes: list[str] = []


class Skip(Exception):
    """The scenario can not run here; the text says why."""


def skip_all(why: str) -> NoReturn:
    print("1..0 # SKIP " + why)
    sys.exit(0)


def step(text: str) -> None:
    """What the scenario does from now on. A failure lists the steps with their times."""
    _steps.append("%s %s" % (time.strftime("%H:%M:%S"), text))
    if options.verbose:
        print("# " + _steps[-1], flush=True)


def note(text: str) -> None:
    """A figure to show beside the result."""
    _notes.append(text)


def scenario(name: str, *args: object, long: bool = False) -> Callable[[Any], Any]:
    """Registers a function, to be called with `args`. long: it takes a while or needs Java, and is
    left out by --quick."""

    def register(function: Any) -> Any:
        _scenarios.append((name, functools.partial(function, *args), long))
        return function

    return register


def _say(lines: str) -> None:
    """In one write, since other scenarios have the same output."""
    print(lines + "\n", end="", flush=True)


def _logs(*folders: str) -> dict[str, str]:
    """The text of each file FOLDER/NAME/log, by NAME."""
    paths = [path for folder in folders for path in sorted(glob.glob(folder + "/*/log"))]
    return {path.split("/")[-2]: text_of(path) for path in paths if os.path.isfile(path)}


def _demand_no_report(folder: str) -> None:
    """Also a process that is killed, or may end, must not have had one."""
    for name, text in _logs(folder).items():
        assert not REPORT.search(text), f"a sanitizer has reported a fault of {name}"


def _explain(error: Exception, *folders: str) -> str:
    """The cause, the steps and what the nodes say stand first, since a summary shows only the first
    lines."""
    cause = f"{type(error).__name__}: {error}".splitlines()[0]
    lines = [cause] + _steps[-8:]
    for name, text in _logs(*folders).items():
        told = text.splitlines()
        alarming = [line for line in told if re.search(ALARMING, line) and USUAL not in line]
        shown = (alarming or told)[-6:]
        if report := REPORT.search(text):
            shown = text[report.start():].splitlines()[:60]
        lines += ["%s: %s" % (name, line) for line in shown]
    lines += traceback.format_exc().splitlines()[-40:]
    return "".join("\n# " + line[:400] for line in lines)


def _play(number: int, name: str, function: Play, folder: str) -> bool:
    """Returns whether it has passed."""
    began, failure, more = time.monotonic(), "", ""
    folders = (options.folder or folder, folder)
    del _steps[:], _notes[:]
    if seed := os.environ.get("ROLLWAY_SEED"):
        random.seed(f"{seed} {name}")
    try:
        with scope(folder):
            try:
                function()
                for guard in guards:
                    guard()
            except Exception as e:
                failure = _explain(e, *folders)  # before the end of one node alarms the others
                raise
            more = "\n# " + "; ".join(["%.1f s" % (time.monotonic() - began), *_notes])
        _demand_no_report(folder)
    except Skip as e:
        failure, more = "", " # SKIP %s" % e
    except Exception as e:  # whatever it is, it is this scenario's failure
        failure = failure or _explain(e, *folders)
    _say(f"{'not ok' if failure else 'ok'} {number} - {name}{failure or more}")
    return not failure


def _new_folder() -> str:
    return tempfile.mkdtemp(prefix="rollway-test-")


def _discard(folder: str, passed: bool = True) -> None:
    is_kept = options.keep or (options.keep_failed and not passed)
    _say("# kept: " + folder) if is_kept else remove(folder)


def _play_shared(scenarios: list[tuple[str, Play]]) -> int:
    """Returns how many have failed."""
    failures = 0
    for number, (name, function) in enumerate(scenarios, 1):
        folder, passed = _new_folder(), True
        try:
            passed = _play(number, name, function, folder)
            failures += not passed
            for revive in [] if passed else revivals:
                revive()
        finally:
            _discard(folder, passed)
    return failures


def _play_in_child(number: int, name: str, function: Play, folder: str) -> bool:
    os.chdir(folder)
    if not options.verbose:  # client libraries tell of every lost connection
        os.dup2(os.open("clients.log", os.O_CREAT | os.O_WRONLY), 2)
    return _play(number, name, function, folder)


def _play_apart(scenarios: list[tuple[str, Play]]) -> int:
    """Returns how many have failed."""
    offered = os.environ.pop(places.VARIABLE, "")  # not to the programs that scenarios start
    if options.verbose:
        offered = ""  # the steps of several scenarios would be mixed
    failures, folders = 0, {index: _new_folder() for index in range(len(scenarios))}
    plays = [functools.partial(_play_in_child, index + 1, name, function, folders[index])
             for index, (name, function) in enumerate(scenarios)]
    try:
        with contextlib.closing(forks.run_each(plays, offered)) as ends:
            for index, status in ends:
                if status < 0:
                    _say(f"not ok {index + 1} - {scenarios[index][0]}\n# ended by signal {-status}")
                failures += status != 0
                _discard(folders.pop(index), passed=status == 0)
    finally:
        for folder in folders.values():
            _discard(folder)
    return failures


def arguments() -> argparse.ArgumentParser:
    """The options that all programs with scenarios have."""
    parser = argparse.ArgumentParser(
        description=sys.modules["__main__"].__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--controller", choices=("rollway", "kafka"), default="rollway")
    parser.add_argument(
        "--brokers",
        choices=("rollway", "kafka"),
        default="rollway",
        help="kafka: to see whether a cluster's scenario asks for what Apache Kafka does",
    )
    parser.add_argument("--secured", action="store_true", help="clusters with TLS, logins and ACLs")
    parser.add_argument("--keep", action="store_true", help="keep settings, logs and data")
    parser.add_argument("-v", "--verbose", action="store_true", help="show steps as they begin")
    return parser


def parse(*names: str, parser: argparse.ArgumentParser | None = None) -> argparse.Namespace:
    """Reads the command line into `options`, unless that is done: first these operands ("name?"
    may be missing; paths become absolute), then a pattern for the names of scenarios."""
    if "quick" not in options:
        parser = parser or arguments()
        for name in names:
            how: dict[str, Any] = {"nargs": "?"} if name.endswith("?") else {}
            parser.add_argument(name.rstrip("?"), type=_absolute, **how)
        parser.add_argument("pattern", nargs="?", default="", help="of the names of scenarios")
        parser.add_argument("--quick", action="store_true", help="without the long scenarios")
        parser.add_argument("--long", action="store_true", help="only those")
        parser.parse_intermixed_args(namespace=options)
        clean_up_at_signals()
    return options


def _absolute(word: str) -> str:
    return os.path.abspath(word) if os.path.exists(word) else word


def play(scenarios: Iterable[tuple[str, Play]], shared: bool = False) -> NoReturn:
    """[(name, function)], each in a process of its own, several at a time if script/test offers
    places. shared: in turn and in this process, so that they can use brokers that run already."""
    chosen = [s for s in scenarios if re.search(options.pattern, s[0])]
    assert shared or not revivals, "a broker that is made outside of a scenario needs shared=True"
    if options.program:
        options.program = _absolute(shutil.which(options.program) or options.program)
    if options.brokers == "kafka":
        options.controller = "kafka"
    clean_up_at_signals()
    print("1..%d" % len(chosen), flush=True)
    failures = (_play_shared if shared else _play_apart)(chosen)
    options.keep = options.keep or (options.keep_failed and failures > 0)  # what they shared
    try:
        scopes[0].close()
        _demand_no_report(here())
    except Exception as e:
        print("Bail out! What the scenarios shared does not end in order." + _explain(e, here()))
        options.keep = options.keep or options.keep_failed
        sys.exit(1)
    sys.exit(1 if failures else 0)


def main(shared: bool = False) -> NoReturn:
    """Plays the scenarios of this file that the command line chooses."""
    parse("program")
    chosen = [s for s in _scenarios if re.search(options.pattern, s[0])]
    if not chosen:
        sys.exit("no scenario matches %r" % options.pattern)
    play([s[:2] for s in chosen if not (options.quick if s[2] else options.long)], shared)
