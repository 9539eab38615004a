#!/usr/bin/env python3
"""Builds the wheel that contains the program.

For a release: server_wheel.py UNPACKED_ARCHIVE OUTPUT_DIRECTORY.
It is also pip's build backend (PEP 517), and then compiles against this machine's libraries.
"""
import os
import platform
import shlex
import shutil
import sys
import tempfile
from pathlib import Path

import make_wheel
import pip_backend
from make_wheel import TOP
from pip_backend import VERSION

HERE = TOP / "python/server"
SUMMARY = "A Kafka-compatible broker for test suites, with pytest fixtures"
ENTRY_POINTS = """[console_scripts]
rollway = rollway_server._program:main

[pytest11]
rollway_server = rollway_server.pytest_plugin
"""
# Besides those of the libraries, each with its Debian package.
PROGRAMS = {"c++": "g++", "protoc": "protobuf-compiler", "protoc-gen-c": "protobuf-c-compiler"}
MODULES = {
    "libuv": "libuv1-dev",
    "libpcre2-8": "libpcre2-dev",
    "libutf8proc": "libutf8proc-dev",
    "hiredis": "libhiredis-dev",
    "yaml-0.1": "libyaml-dev",
    "libnghttp2": "libnghttp2-dev",
    "libprotobuf-c": "libprotobuf-c-dev",
    "protobuf": "libprotobuf-dev libprotoc-dev",
}


def make(program: Path, modules: list[Path], tag: str, output: Path, notices: list[Path]) -> str:
    """Returns the name of the wheel. notices: directories with third-party licences."""
    with tempfile.TemporaryDirectory() as directory:
        root = Path(directory)
        package, info = make_wheel.lay_out(root, HERE / "rollway_server", VERSION)
        for place, files in ("bin", [program]), ("lib/rollway", modules):
            (package / place).mkdir(parents=True)
            for file in files:
                shutil.copy(file, package / place)
        for source in notices:
            shutil.copytree(source, info / "licenses", dirs_exist_ok=True)
        description = make_wheel.metadata(VERSION, "rollway-server", SUMMARY, HERE)
        make_wheel.describe(info, description, tag)
        (info / "entry_points.txt").write_text(ENTRY_POINTS)
        name = f"rollway_server-{VERSION}-{tag}.whl"
        make_wheel.pack(root, info, output / name)
    return name


def from_archive(top: Path, output: Path) -> str:
    program, modules = top / "bin/rollway", list((top / "lib/rollway").iterdir())
    tag = make_wheel.tag_of([program, *modules])
    return make(program, modules, tag, output, [top / "share/doc/rollway/licenses"])


def from_build(build: Path, output: Path) -> str:
    tag = f"py3-none-linux_{platform.machine()}"
    return make(build / "rollway", list(build.glob("rollway-protobuf.so")), tag, output, [])


def llhttp_module() -> dict[str, str]:
    """Debian 12 and Ubuntu 24.04 have only the sources of llhttp."""
    if Path("/usr/share/llhttp/llhttp.c").exists():
        return {}
    release = Path("/etc/os-release")
    text = release.read_text() if release.exists() else ""
    is_older = "bookworm" in text or "noble" in text
    return {"libllhttp": "node-llhttp" if is_older else "libllhttp-dev"}


def get_requires_for_build_wheel(config_settings: object = None) -> list[str]:
    pip_backend.demand_tools({**pip_backend.PROGRAMS, **PROGRAMS},
                             {**pip_backend.MODULES, **MODULES, **llhttp_module()})
    return []


def build_wheel(
    wheel_directory: str, config_settings: object = None, metadata_directory: object = None
) -> str:
    get_requires_for_build_wheel()
    more = shlex.split(os.environ.get("ROLLWAY_SETUP", ""))
    with tempfile.TemporaryDirectory() as build:
        pip_backend.run("meson", "setup", build, TOP, "-Ddebug=false", *more)
        pip_backend.run("ninja", "-C", build, "rollway")
        return from_build(Path(build), Path(wheel_directory))


class UnsupportedOperation(Exception):
    """PEP 517 prescribes this name."""


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    raise UnsupportedOperation("rollway-server needs the whole source tree: build a wheel instead")


if __name__ == "__main__":
    from_archive(Path(sys.argv[1]), Path(sys.argv[2]))
