#!/usr/bin/python3
"""Runs the command blocks of the manual as they are printed, page by page. See README.md."""

import concurrent.futures
import functools
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

import blocks
from kit import TOP, Skip, apache, options, parse, play, skip_all, step, text_of

PAGES_AT_ONCE = 5  # they wait most of the time
SKIPPED = 77
TIME_LIMIT = ["setpriv", "--pdeathsig", "KILL", "timeout", "--foreground", "-s", "KILL", "1200"]
APART = ["setpriv", "--pdeathsig", "KILL", "unshare", *(["-r"] if os.getuid() else [])]
APART += ["--net", "--uts", "--mount", "--pid", "--kill-child"]


def is_whole(command):
    parsed = subprocess.run(["bash", "-n"], input=command, text=True, capture_output=True)
    return not (parsed.returncode or parsed.stderr or command.endswith("\\\n"))


def commands_of(block):
    """(line, command), as a shell takes them from a reader who types the block."""
    command = ""
    for number, line in enumerate(block.text.splitlines(keepends=True), block.line):
        if command or line.partition("#")[0].strip():
            command += line
            if is_whole(command):
                yield number, command.rstrip()
                command = ""
    if command:
        yield number, command


def script_of(page):
    """The page as calls of machine.sh."""
    calls = []
    for block in procedures[page]:
        if not block.mark:
            calls += [("page_command", block.line, *one) for one in commands_of(block)]
            calls += [] if block.output is None else [("page_output", block.output)]
    return "\n".join(shlex.join(map(str, call)) for call in calls)


def follow(page):
    with tempfile.TemporaryDirectory(prefix="rollway-manual-") as root:
        program, fixture = os.path.realpath(options.program), blocks.fixture_of(page)
        command = [TOP + "/test/manual/machine.sh", root, program, page.partition("#")[0], fixture,
                   script_of(page)]
        return subprocess.run(
            [*TIME_LIMIT, *APART, *command], env=environment, text=True, errors="replace",
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def judge(following):
    done = following.result()
    told = done.stdout.splitlines()
    if done.returncode == SKIPPED:
        raise Skip(told[-1])
    for line in told if options.verbose else ():
        step(line)
    # A subshell can fail without ending the page.
    causes = [line for line in told if line.startswith("FAILED")]
    cause = causes[0] if causes else f"the page ends with status {done.returncode}"
    assert not causes and done.returncode == 0, "\n".join([cause, *told[-30:]])


def fixture_calls(page, function):
    return re.search(rf"(?m)^{function}\b", text_of(f"{TOP}/{blocks.fixture_of(page)}"))


def is_chosen(page):
    if not os.path.exists(f"{TOP}/{blocks.fixture_of(page)}"):
        return False
    if options.pattern:
        return re.search(options.pattern, page)
    if fixture_calls(page, "only_by"):
        return False
    if options.quick:
        return not fixture_calls(page, r"\A(#.*\n)*rest_is_long")  # all of it is long
    return not options.long or fixture_calls(page, "rest_is_long")


def kafka_jars():
    """Fetched here, since the pages have no network."""
    if options.quick or not any(fixture_calls(page, "install_kafka") for page in chosen):
        return ""
    try:
        return os.path.abspath(apache.jars())
    except Skip:
        return ""


parse("program")
if subprocess.run([*APART, "--mount-proc", "true"]).returncode:
    skip_all("this machine allows no namespaces")
procedures = dict(item for p in blocks.pages(TOP) for item in blocks.procedures(TOP, p).items())
chosen = list(filter(is_chosen, procedures))
if not chosen:
    sys.exit("no page with a fixture matches %r" % options.pattern)
environment = {
    "PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/opt/bin",
    "LANG": "C.UTF-8",
    "page_quick": "yes" if options.quick else "",
    "page_ccache": apache.CACHES + "/rollway/ccache-of-pages",
    "page_jars": kafka_jars(),
    "page_grpcurl": shutil.which("grpcurl") or "",
    "page_karapace": shutil.which("karapace") or "",
}
pool = concurrent.futures.ThreadPoolExecutor(PAGES_AT_ONCE)
try:
    play([(p, functools.partial(judge, pool.submit(follow, p))) for p in chosen], shared=True)
finally:
    pool.shutdown(wait=False, cancel_futures=True)
