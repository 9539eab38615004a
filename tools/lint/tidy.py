"""clang-tidy (.clang-tidy) on every C file that c_unchecked.txt does not name, and on such headers.

The static analyzer takes four fifths of the time. With --since=COMMIT it runs only on the source
files that differ from that commit, and the other checks on all.

Needs a build, for the compiler's options and the generated headers (ROLLWAY_BUILD names another
folder). ROLLWAY_TIDY="FILE..." looks at these only. A clean file is not analysed again until it,
a file that it includes, an option or the tool changes. ROLLWAY_TIDY_NODES limits how far the
analyzer follows the paths of one function.
"""
import json
import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import common
import remembered

UNCHECKED = "tools/lint/c_unchecked.txt"
FINDING = re.compile(r"(?m)^(.+?):(\d+):\d+: (warning|error): (.*)")
# For programs that tests compile themselves.
OWN_OPTIONS = ("-std=gnu17", "-D_GNU_SOURCE", "-I../include", "-I../src")
# gcc has judged the warnings, and some of them are unknown to clang. The rest is about output.
NOT_FOR_ANALYSIS = re.compile(r"-W|-g|-c$|-MD$|-fdiagnostics-color|-fdebug-prefix-map")
# A third of the analyzer's own limit, at which it takes longer than all builds together.
NODES = os.environ.get("ROLLWAY_TIDY_NODES", "75000")
DEPTH = ("-Xclang", "-analyzer-config", "-Xclang", f"max-nodes={NODES}")
WITHOUT_ANALYZER = "--checks=-clang-analyzer-*"
TIDY, CLANG = common.llvm_tool("clang-tidy"), common.llvm_tool("clang")

Options = tuple[str, ...]
Finding = tuple[str, int, str]


def options_of(entry: dict[str, str]) -> Options:
    """Those of a compiler's command that decide what the code means."""
    words = shlex.split(entry["command"])
    rest = iter(words[next(i for i, word in enumerate(words) if word.startswith("-")):])
    kept = []
    for word in rest:
        if word in ("-o", "-MQ", "-MF"):
            next(rest)
        elif word != entry["file"] and not NOT_FOR_ANALYSIS.match(word):
            kept.append(word)
    return tuple(kept)


def unchanged_since(top: str, commit: str) -> set[str]:
    """None is known to be unchanged in a clone that lacks the commit."""
    def paths(*words: str) -> set[str]:
        listing = subprocess.run(["git", "-C", top, *words, "--name-only", "-z", commit],
                                 check=True, capture_output=True, text=True)
        return set(listing.stdout.split("\0"))

    if subprocess.run(["git", "-C", top, "cat-file", "-e", commit], capture_output=True).returncode:
        return set()
    return paths("ls-tree", "-r") - paths("diff", "--no-renames")


class Tree:
    def __init__(self, top: str, without_analyzer: set[str]):
        self.top, self.without_analyzer = top, without_analyzer
        self.build = os.path.join(top, os.environ.get("ROLLWAY_BUILD", "build"))
        unchecked = set(common.read(top, UNCHECKED).splitlines())
        self.checked = set(common.files(top, (".c", ".h"))) - unchecked
        self.settings = common.files(top, (".clang-tidy",))
        self.compilations: dict[str, set[Options]] = {}
        for entry in json.loads(common.read(self.build, "compile_commands.json")):
            self.compilations.setdefault(self.name(entry["file"]), set()).add(options_of(entry))

    def name(self, path: str) -> str:
        """Relative to the top, if it lies below it."""
        return os.path.normpath(os.path.join(self.build, path)).removeprefix(self.top + "/")

    def run(self, *command: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run(command, cwd=self.build, capture_output=True, text=True)

    def result_of(self, command: list[str], read: list[str]) -> remembered.Result:
        words = [remembered.version_of(TIDY), *command, *sorted(self.checked.intersection(read))]
        return remembered.Result(self.top, words, read + self.settings)

    def findings(self, source: str, options: Options) -> set[Finding]:
        path = os.path.join(self.top, source)
        checks = [WITHOUT_ANALYZER] if source in self.without_analyzer else []
        command = [TIDY, "--quiet", *checks, path, "--", "-w", *DEPTH, *options]
        # While none of the files that it has read changes, it reads the same ones.
        listing = remembered.Result(self.top, ["what it reads", *command], [source])
        if listing.has_passed():
            if self.result_of(command, listing.path.read_text().splitlines()).has_passed():
                return set()
        rule = self.run(CLANG, "-M", "-w", *options, path)
        if rule.returncode:
            return {(source, 1, rule.stderr[-300:])}
        names = re.findall(r"(?:\\ |[^\s\\])+", rule.stdout)[1:]
        read = [self.name(name.replace("\\ ", " ")) for name in names]
        listing.remember_pass("\n".join(read))
        result = self.result_of(command, read)
        if result.has_passed():
            return set()
        done = self.run(*command)
        rows = {
            (self.name(file), int(line), text)
            for file, line, kind, text in FINDING.findall(done.stdout)
            if kind == "error" or self.name(file) in self.checked
        }
        if rows or done.returncode:
            return rows or {(source, 1, done.stderr[-300:])}
        result.remember_pass()
        return set()


def main() -> None:
    top = common.root()
    since = [word.removeprefix("--since=") for word in sys.argv if word.startswith("--since=")]
    tree = Tree(top, unchanged_since(top, since[0]) if since else set())
    named = os.environ.get("ROLLWAY_TIDY", "").split()
    sources = sorted(named or [path for path in tree.checked if path.endswith(".c")])
    work = [(source, options) for source in sources
            for options in sorted(tree.compilations.get(source, {OWN_OPTIONS}))]
    found, told = common.Findings(), set[Finding]()
    with ThreadPoolExecutor(int(os.environ.get("ROLLWAY_JOBS", os.cpu_count() or 1))) as pool:
        for rows in pool.map(lambda pair: tree.findings(*pair), work):
            for row in sorted(rows - told):
                found.add(*row)
            told |= rows  # a header's come again with each file that includes it
    found.exit()


if __name__ == "__main__":
    main()
