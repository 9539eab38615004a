"""Builds BUILD/tuned/simulate: the simulator, optimised as a whole by a profile of its own seeds.

It needs gcc, and a build that has sim/simulate, whose commands it repeats with more flags. The
profile is kept: it serves for changed code too, if less well, until BUILD/tuned is removed.
"""
import concurrent.futures
import json
import os
import pathlib
import platform
import re
import shlex
import subprocess
import sys

TRAINING = "1-300"
FLAGS = ["-O2", "-g1", "-w", "-fno-pic", "-no-pie"]
if platform.machine() == "x86_64":  # else short copies become slow string instructions
    FLAGS.append("-mstringop-strategy=libcall")
OPTIMISED = ["-fprofile-use", "-fprofile-correction", "-Wno-coverage-mismatch"]


def output_of(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def objects_of(link: list[str]) -> list[str]:
    """Those that the linker takes. The archives are thin, so it names the files themselves."""
    taken = output_of(*link, "-Wl,-t,-t,--strip-all", "-o", "tuned/plain").split()
    return sorted({name for name in taken if name.endswith(".c.o")})


def is_wrapped(name: str, wrapped: set[str]) -> bool:
    """Link-time optimisation would bypass --wrap for these objects, and the checks with it."""
    defined = output_of("nm", "--defined-only", "--extern-only", "-j", name).split()
    return any(symbol.removeprefix("__wrap_") in wrapped for symbol in defined)


def build(program: str, link: list[str], flags: list[str], lto: list[str], jobs: int) -> None:
    entries = json.loads(pathlib.Path("compile_commands.json").read_text())
    commands = {e["output"]: (shlex.split(e["command"]), e["file"]) for e in entries}
    wrapped = set(re.findall(r"--wrap=(\w+)", " ".join(link)))

    def compile_again(name: str) -> str:
        command, source = commands[name]
        made = "tuned/" + name.replace("/", "_")
        output_of(*command[:command.index("-MD")], *FLAGS, *flags,
                  *([] if is_wrapped(name, wrapped) else lto), "-c", source, "-o", made)
        return made

    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        objects = list(pool.map(compile_again, objects_of(link)))
    rest = [word for word in link[link.index("-o") + 2:] if not word.endswith(".c.o")]
    output_of(*link[:link.index("-o")], "-o", program, *objects, *rest, *FLAGS, *flags, *lto)


def main() -> None:
    os.chdir(sys.argv[1])
    jobs = int(sys.argv[2])
    os.makedirs("tuned", exist_ok=True)
    link = shlex.split(output_of("ninja", "-t", "commands", "-s", "sim/simulate"))
    if not any(pathlib.Path("tuned").glob("*.gcda")):
        build("tuned/train", link, ["-fprofile-generate"], [], jobs)
        subprocess.run(["tuned/train", "--jobs", str(jobs), TRAINING], stdout=subprocess.DEVNULL)
    build("tuned/simulate", link, OPTIMISED, ["-flto=auto"], jobs)


if __name__ == "__main__":
    main()
