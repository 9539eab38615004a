"""Plants each mistake of mistakes.txt in a copy of the simulator or of a test, which must find it.

A changed copy of a source file is compiled as the build compiles the original, and linked before
the libraries, so that the linker leaves the original in its archive.
"""
import argparse
import dataclasses
import functools
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parent.parent
HINTS = HERE / "seeds.txt"
TESTED_SEEDS = "test/simulation/seeds.txt"
PYTHON = "/usr/bin/python3"  # has the Kafka clients that the scenarios import
PATIENCE_S = "30"  # of a scenario, for what the mistake keeps from happening


class Missed(Exception):
    """The mistake could not be planted, or was not found."""


@dataclasses.dataclass
class Change:
    path: str
    old: str = ""
    new: str = ""


@dataclasses.dataclass
class Mistake:
    name: str
    changes: list[Change] = dataclasses.field(default_factory=list)
    options: list[str] = dataclasses.field(default_factory=list)  # of the simulator
    words: str = ""  # only a failure that has them counts
    test: str = ""  # finds it in the simulator's place: a program of the build, or a Python file
    scenario: str = ""  # of that file

    @property
    def target(self) -> str:
        """The program to plant it in. Of the simulators, the cheaper one that runs the code."""
        if self.test:
            return "rollway" if self.scenario else self.test
        is_quorums = all(c.path.startswith("src/quorum/") for c in self.changes)
        return "sim/simulate-quorum" if is_quorums else "sim/simulate"


def read_mistakes() -> list[Mistake]:
    mistakes: list[Mistake] = []
    for number, line in enumerate((HERE / "mistakes.txt").read_text().splitlines(), 1):
        word, _, rest = line.partition(" ")
        if word == "mistake":
            mistakes.append(Mistake(rest))
        elif word == "with":
            mistakes[-1].options = ["--with", rest]
        elif word == "finds":
            mistakes[-1].words = rest
        elif word == "by":
            mistakes[-1].test, _, mistakes[-1].scenario = rest.partition(" ")
        elif word == "in":
            mistakes[-1].changes.append(Change(rest))
        elif word == "-":
            mistakes[-1].changes[-1].old += rest + "\n"
        elif word == "+":
            mistakes[-1].changes[-1].new += rest + "\n"
        elif word not in ("", "#"):
            sys.exit(f"mistakes.txt:{number}: a line begins with "
                     "mistake, with, finds, by, in, -, + or #")
    return mistakes


def changed_sources(mistake: Mistake) -> dict[str, str]:
    sources: dict[str, str] = {}
    for change in mistake.changes:
        if not (TOP / change.path).exists():
            raise Missed(f"there is no {change.path}")
        text = sources.get(change.path) or (TOP / change.path).read_text()
        places = list(re.finditer(r"\s+".join(map(re.escape, change.old.split())), text))
        if len(places) != 1:
            raise Missed(f"{change.path} has this {len(places)} times: {change.old.strip()}")
        sources[change.path] = text[:places[0].start()] + change.new + text[places[0].end():]
    return sources


def run_tool(command: list[str], build: pathlib.Path) -> str:
    done = subprocess.run(command, cwd=build, capture_output=True, text=True)
    if done.returncode:
        raise Missed(f"it does not build: {done.stderr}")
    return done.stdout


@functools.cache
def compile_commands(build: pathlib.Path) -> dict[pathlib.Path, str]:
    entries = json.loads((build / "compile_commands.json").read_text())
    return {(build / e["file"]).resolve(): e["command"] for e in reversed(entries)}


@functools.cache
def link_command(target: str, build: pathlib.Path) -> str:
    """Builds the target too. Gold links faster than the default linker."""
    run_tool(["ninja", target], build)
    command = run_tool(["ninja", "-t", "commands", "-s", target], build)
    return command + " -fuse-ld=gold" if shutil.which("ld.gold") else command


def compile_copy(path: str, text: str, build: pathlib.Path, folder: pathlib.Path) -> str:
    command = shlex.split(compile_commands(build)[TOP / path])
    copy = folder / path.replace("/", "_")
    copy.write_text(text)
    flags = command[:command.index("-MD")] + ["-w", "-g0", "-Og"]
    run_tool([*flags, "-c", str(copy), "-o", f"{copy}.o"], build)
    return f"{copy}.o"


def build_planted(mistake: Mistake, build: pathlib.Path, folder: pathlib.Path) -> str:
    link = shlex.split(link_command(mistake.target, build))
    objects = [compile_copy(path, text, build, folder)
               for path, text in changed_sources(mistake).items()]
    at = link.index("-o")
    program = str(folder / pathlib.Path(mistake.target).name)
    link[at + 1:at + 2] = [program, "-Wl,--strip-debug", *objects]
    run_tool(link, build)
    return program


def run_seeds(program: str | pathlib.Path, mistake: Mistake, first: int,
              last: int, jobs: str = "1", most: int = 1) -> tuple[dict[int, str], int]:
    """The failures by seed, and how many seeds were run."""
    run = subprocess.run([program, *mistake.options, "--jobs", jobs, "--failures", str(most),
                          f"{first}-{last}"], capture_output=True, text=True)
    failures = {int(m[1]): " ".join(m[0].split())
                for m in re.finditer(r"^seed (\d+) failed.*", run.stdout, re.M)}
    if first == last:  # it runs without a worker, so nobody tells of a crash
        return (failures or {first: f"seed {first} failed"} if run.returncode else {}), 1
    count = re.search(r"^(\d+) seeds", run.stdout, re.M)
    if not count:
        raise Missed(f"it does not run: {run.stderr}")
    return failures, int(count[1])


def caused_by(mistake: Mistake, failures: dict[int, str], build: pathlib.Path) -> dict[int, str]:
    return {seed: line for seed, line in failures.items() if mistake.words in line
            and not run_seeds(build / mistake.target, mistake, seed, seed)[0]}


def find_mistake(mistake: Mistake, hint: int | None, args: argparse.Namespace) -> tuple[int, str]:
    """A seed that fails with it and passes without, and words about that."""
    with tempfile.TemporaryDirectory() as folder:
        program = build_planted(mistake, args.build, pathlib.Path(folder))
        if hint is not None and args.failures == 1:
            found = caused_by(mistake, run_seeds(program, mistake, hint, hint)[0], args.build)
            if found:
                return hint, found[hint]
        found, n_seeds = {}, 0
        while len(found) < args.failures and n_seeds < args.seeds:
            failures, n = run_seeds(program, mistake, n_seeds, args.seeds - 1, args.jobs,
                                    args.failures - len(found))
            found |= caused_by(mistake, failures, args.build)
            n_seeds += n
    if not found:
        raise Missed(f"not found in {n_seeds} seeds")
    return min(found), f"{len(found)} of {n_seeds} seeds; {found[min(found)]}"


@functools.cache
def run_test(program: str, test: str, scenario: str) -> str:
    """Words about its failure; none if it passes."""
    command = [PYTHON, str(TOP / test), program, scenario] if scenario else [program]
    run = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                         errors="replace", env={**os.environ, "ROLLWAY_PATIENCE": PATIENCE_S})
    failure = re.search(r"^(?:\[  FAILED  \]|not ok \d+ -) (.*)", run.stdout, re.M)
    return "" if run.returncode == 0 else failure[1] if failure else f"status {run.returncode}"


def find_by_test(mistake: Mistake, build: pathlib.Path) -> str:
    with tempfile.TemporaryDirectory() as folder:
        program = build_planted(mistake, build, pathlib.Path(folder))
        failure = run_test(program, mistake.test, mistake.scenario)
    if not failure:
        raise Missed(f"{mistake.test} passes")
    if run_test(str(build / mistake.target), mistake.test, mistake.scenario):
        raise Missed(f"{mistake.test} fails without it too")
    return f"{mistake.test}: {failure}"


def count_outdated(mistakes: list[Mistake]) -> int:
    outdated = 0
    for mistake in mistakes:
        try:
            changed_sources(mistake)
        except Missed as why:
            print(f"sim/planted/mistakes.txt: write {mistake.name} for today's code: {why}")
            outdated += 1
    return outdated


def count_unkept_seeds() -> int:
    """Single or commented seeds of the tests' list that name no mistake."""
    names, unkept = {m.name for m in read_mistakes()}, 0
    for number, line in enumerate((TOP / TESTED_SEEDS).read_text().splitlines(), 1):
        run, _, comment = map(str.strip, line.partition("#"))
        if run and (comment or run.split()[-1].isdigit()) and comment.split(":")[0] not in names:
            print(f"{TESTED_SEEDS}:{number}: a seed ages; write '# NAME: what happened' behind it, "
                  "with a mistake of sim/planted/mistakes.txt")
            unkept += 1
    return unkept


def read_hints() -> dict[str, int]:
    return {name: int(seed) for name, seed in map(str.split, HINTS.read_text().splitlines())}


def write_hints(hints: dict[str, int]) -> None:
    HINTS.write_text("".join(f"{m.name} {hints[m.name]}\n"
                             for m in read_mistakes() if m.name in hints and not m.test))


def main() -> int:
    parser = argparse.ArgumentParser(prog="script/simulate --planted")
    parser.add_argument("--build", type=lambda p: pathlib.Path(p).resolve(),
                        default=TOP / "build")
    parser.add_argument("--check", action="store_true", help="only see that they can be planted")
    parser.add_argument("--jobs", default="1")
    parser.add_argument("--seeds", type=int, default=30000, help="at most, for each mistake")
    parser.add_argument("--failures", type=int, default=1, help="more tell how rare a find is")
    parser.add_argument("--remember", action="store_true", help="write the finds to seeds.txt")
    parser.add_argument("--quorum", action="store_true", help="only those in src/quorum")
    parser.add_argument("names", nargs="*", help="of mistakes; none: all")
    args = parser.parse_args()
    mistakes = [m for m in read_mistakes() if m.name in args.names or not args.names]
    if args.quorum:
        mistakes = [m for m in mistakes if m.target == "sim/simulate-quorum"]
    for name in set(args.names) - {m.name for m in mistakes}:
        parser.error(f"sim/planted/mistakes.txt has no mistake {name}")
    if args.check:
        return count_outdated(mistakes) + count_unkept_seeds() != 0
    missed, hints = 0, read_hints()
    for mistake in mistakes:
        try:
            if mistake.test:
                words = find_by_test(mistake, args.build)
            else:
                hints[mistake.name], words = find_mistake(mistake, hints.get(mistake.name), args)
            print(f"ok - {mistake.name}: {words}", flush=True)
            if args.remember:
                write_hints(hints)
        except Missed as why:
            print(f"not ok - {mistake.name}: {str(why).strip()}", flush=True)
            missed += 1
    print(f"{len(mistakes) - missed} found, {missed} missed")
    return missed != 0


if __name__ == "__main__":
    sys.exit(main())
