#!/usr/bin/env python3
"""Packs the Python package with its parts in C: make_wheel.py BUILD VERSION OUTPUT_FOLDER.

The codecs that manylinux does not promise go along, with their licences, under names that cannot
meet another copy in the same process. Needs patchelf and Debian's dpkg-query.
pip_backend.py makes a wheel for the machine that it runs on, without those codecs and tools.
The tag names no ABI, because the logging handler also runs where the extension module does not.
"""
import base64
import hashlib
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile
from importlib.machinery import EXTENSION_SUFFIXES
from pathlib import Path

TOP = Path(__file__).resolve().parent.parent
LIBRARIES = ("src/lib/librollway.so", "src/logger/librollway-logger.so")
MODULE = "src/lib/_native.abi3.so"
NOT_BUNDLED = re.compile(r"lib(c|m|z|pthread|rollway)\.so|ld-linux")
SNAPPY = "libsnappy.so.1"  # both libraries load it by this name, and look in their own folder
SUMMARY = "An append-only log in Apache Kafka's format, and a logging handler"
MACHINES = {62: "x86_64", 183: "aarch64"}  # by e_machine of the ELF header


def output_of(*words: object) -> str:
    return subprocess.check_output([str(word) for word in words], text=True)


def machine_of(library: Path) -> str:
    """The processor that it was built for, which need not be this machine's."""
    return MACHINES[int.from_bytes(library.read_bytes()[18:20], "little")]


def copy_library(name: str, triplet: str, copy: Path, licences: Path) -> None:
    shutil.copy(Path("/usr/lib", triplet, name), copy)
    debian = output_of("dpkg-query", "-S", "*/" + name).partition(":")[0]
    shutil.copy(Path("/usr/share/doc", debian, "copyright"), licences / debian)


def bundle(own: Path, package: Path, licences: Path) -> None:
    triplet = f"{machine_of(own)}-linux-gnu"
    output_of(f"{triplet}-strip", "--strip-unneeded", own)
    for name in output_of("patchelf", "--print-needed", own).split():
        if NOT_BUNDLED.match(name):
            continue
        copy = package / name.replace(".so", "-rollway.so")
        copy_library(name, triplet, copy, licences)
        output_of("patchelf", "--set-soname", copy.name, copy)
        output_of("patchelf", "--replace-needed", name, copy.name, own)
    copy_library(SNAPPY, triplet, package / SNAPPY, licences)
    output_of("patchelf", "--set-rpath", "$ORIGIN", own)


def tag_of(libraries: list[Path]) -> str:
    needs = re.findall(r"GLIBC_2\.(\d+)", output_of("readelf", "-V", *libraries))
    return f"py3-none-manylinux_2_{max(map(int, needs))}_{machine_of(libraries[0])}"


def metadata(version: str, name: str = "rollway", summary: str = SUMMARY,
             home: Path = TOP / "python") -> str:
    return (
        f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\nSummary: {summary}\n"
        "License: Apache-2.0\nRequires-Python: >=3.9\nDescription-Content-Type: text/markdown\n\n"
        + (home / "README.md").read_text()
    )


def lay_out(root: Path, source: Path, version: str) -> tuple[Path, Path]:
    """Copies a Python package and the licence. Returns the copy and its dist-info directory."""
    package, info = root / source.name, root / f"{source.name}-{version}.dist-info"
    shutil.copytree(source, package, ignore=shutil.ignore_patterns("__pyc*"))
    (info / "licenses").mkdir(parents=True)
    shutil.copy(TOP / "LICENSE", info / "licenses")
    return package, info


def describe(info: Path, description: str, tag: str) -> None:
    (info / "WHEEL").write_text(
        f"Wheel-Version: 1.0\nGenerator: rollway\nRoot-Is-Purelib: false\nTag: {tag}\n"
    )
    (info / "METADATA").write_text(description)


def pack(root: Path, info: Path, wheel: Path) -> None:
    paths = sorted(root.rglob("*"), key=lambda p: (info in p.parents, p))
    files, rows = {str(p.relative_to(root)): p.read_bytes() for p in paths if p.is_file()}, ""
    for name, data in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode().rstrip("=")
        rows += f"{name},sha256={digest},{len(data)}\n"
    files[f"{info.name}/RECORD"] = f"{rows}{info.name}/RECORD,,\n".encode()
    with zipfile.ZipFile(wheel, "w") as archive:
        for name, data in files.items():
            entry = zipfile.ZipInfo(name)  # without a time, so that it can be made again
            entry.external_attr = (0o100755 if "/bin/" in name else 0o100644) << 16
            archive.writestr(entry, data, zipfile.ZIP_DEFLATED)


def binaries(version: str, portable: bool) -> dict[str, str]:
    """Their paths in a build, and their names in the package."""
    # pip compiles against the running Python's headers, which may not have the stable ABI.
    has_stable_abi = portable or (sys.implementation.name == "cpython" and "t" not in sys.abiflags)
    module = "_native" + (".abi3.so" if has_stable_abi else EXTENSION_SUFFIXES[0])
    return {MODULE: module, **{f"{path}.{version}": f"{Path(path).name}.0" for path in LIBRARIES}}


def make(build: Path, version: str, output: Path, portable: bool = True) -> str:
    """Returns the name of the wheel."""
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)
        package, info = lay_out(root, TOP / "python/rollway", version)
        for built, own in binaries(version, portable).items():
            shutil.copy(build / built, package / own)
            if portable:
                bundle(package / own, package, info / "licenses")
        libraries = list(package.glob("*.so*"))
        tag = tag_of(libraries) if portable else f"py3-none-linux_{platform.machine()}"
        describe(info, metadata(version), tag)
        name = f"rollway-{version}-{tag}.whl"
        pack(root, info, output / name)
    return name


if __name__ == "__main__":
    make(Path(sys.argv[1]), sys.argv[2], Path(sys.argv[3]))
