"""The build backend (PEP 517) that pyproject.toml names: has Meson compile the parts in C, and
packs them with the Python package. ROLLWAY_SETUP has more options for `meson setup`."""
import io
import os
import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
import tarfile
import tempfile
from pathlib import Path

import make_wheel
from make_wheel import TOP

# Each with the Debian package that has it.
PROGRAMS = {"meson": "meson", "ninja": "ninja-build", "pkg-config": "pkg-config", "cc": "gcc"}
MODULES = {
    "libzstd": "libzstd-dev",
    "liblz4": "liblz4-dev",
    "zlib": "zlib1g-dev",
    "libdeflate": "libdeflate-dev",
    "snappy": "libsnappy-dev",
    "libmd": "libmd-dev",
    "libcurl": "libcurl4-openssl-dev",
    "openssl >= 3.0": "libssl-dev",
}
SOURCES = ["LICENSE", "meson.build", "meson_options.txt", "pyproject.toml"]
SOURCES += ["cmake", "include", "schema", "src", "tools"]
SOURCES += ["python/README.md", "python/native", "python/rollway"]
HEADERS = Path(sysconfig.get_path("include"))
VERSION = re.findall(r"\bversion: '([\d.]+)'", (TOP / "meson.build").read_text())[0]


def missing_packages(programs: dict[str, str], modules: dict[str, str]) -> list[str]:
    missing = [
        package
        for program, package in programs.items()
        if not shutil.which(program) and not (program == "cc" and os.environ.get("CC"))
    ]
    if "gcc" in missing:
        missing.append("libc6-dev")
    for module, package in modules.items():
        if "pkg-config" in missing or subprocess.call(["pkg-config", "--exists", module]):
            missing.append(package)
    if not (HEADERS / "Python.h").exists():
        missing.append("python3-dev")
    return missing


def demand_tools(programs: dict[str, str] = PROGRAMS, modules: dict[str, str] = MODULES) -> None:
    if sys.platform != "linux":
        sys.exit("rollway runs on Linux only")
    if missing := missing_packages(programs, modules):
        sys.exit(
            "rollway compiles its C sources, and lacks packages for that. On Debian and Ubuntu:\n\n"
            f"    sudo apt-get install {' '.join(missing)}\n\n"
            "On other systems, install their counterparts. The wheel of a release needs none."
        )


def run(*words: object) -> None:
    # pip hides the installed Python packages from a build by these, and Meson is one of them.
    env = {k: v for k, v in os.environ.items() if k not in ("PYTHONPATH", "PYTHONNOUSERSITE")}
    if subprocess.call([str(word) for word in words], env=env):
        sys.exit(f"rollway: {words[0]} has failed; the lines above say why")


def get_requires_for_build_wheel(config_settings: object = None) -> list[str]:
    demand_tools()
    return []


def build_wheel(
    wheel_directory: str, config_settings: object = None, metadata_directory: object = None
) -> str:
    demand_tools()
    more = [f"-Dpython_include={HEADERS}", *shlex.split(os.environ.get("ROLLWAY_SETUP", ""))]
    with tempfile.TemporaryDirectory() as build:
        run("meson", "setup", build, TOP, "-Dparts=libraries", "-Ddebug=false", *more)
        run("ninja", "-C", build, *make_wheel.binaries(VERSION, portable=False))
        return make_wheel.make(Path(build), VERSION, Path(wheel_directory), portable=False)


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    name, metadata = f"rollway-{VERSION}", make_wheel.metadata(VERSION).encode()
    with tarfile.open(Path(sdist_directory, f"{name}.tar.gz"), "w:gz") as archive:
        for source in SOURCES:
            archive.add(
                TOP / source, f"{name}/{source}", filter=lambda f: None if "__pyc" in f.name else f
            )
        entry = tarfile.TarInfo(f"{name}/PKG-INFO")
        entry.size = len(metadata)
        archive.addfile(entry, io.BytesIO(metadata))
    return f"{name}.tar.gz"
