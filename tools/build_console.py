#!/usr/bin/env python3
"""Builds the console: build_console.py SOURCE OUTPUT full|plain.

Writes index.html, app.js and app.css into OUTPUT. Without npm or a registry they are the plain
page, so that building the broker needs neither. OUTPUT/console.d lists the sources for ninja.
The result is kept in the user's cache folder, so further build folders do not run npm again.
A release's tarball has it in SOURCE/built.
"""
import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

FILES = ("index.html", "app.js", "app.css")
IGNORED = ("node_modules", "dist", "built", "test", "README.md")
STEPS = (
    ["npm", "ci", "--omit=dev", "--prefer-offline", "--fetch-retries=0", "--fetch-timeout=20000"],
    ["npm", "run", "build"],
)


def sources_of(source: Path) -> list[Path]:
    paths = [*source.iterdir(), *source.glob("src/**/*")]
    return sorted(p for p in paths if p.is_file() and p.name not in IGNORED)


def cache_of(source: Path) -> Path:
    digest = hashlib.sha256(b"".join(p.name.encode() + p.read_bytes() for p in sources_of(source)))
    caches = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    return Path(caches, "rollway", "console-" + digest.hexdigest()[:24])


def build_into(source: Path, cache: Path) -> None:
    cache.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=cache) as scratch:
        work = Path(scratch, "console")
        shutil.copytree(source, work, ignore=shutil.ignore_patterns(*IGNORED))
        for step in STEPS:
            subprocess.run(step, cwd=work, check=True, timeout=180, stdout=subprocess.DEVNULL)
        for name in FILES:
            (work / "dist" / name).replace(cache / name)


def write_full(source: Path, output: Path) -> None:
    cache = source / "built" if (source / "built").is_dir() else cache_of(source)
    if not all((cache / name).exists() for name in FILES):
        build_into(source, cache)
    for name in FILES:
        shutil.copyfile(cache / name, output / name)


def write_plain(source: Path, output: Path) -> None:
    shutil.copyfile(source / "plain.html", output / "index.html")
    shutil.copyfile(source / "src" / "style.css", output / "app.css")
    (output / "app.js").write_text("")


def list_sources(source: Path, output: Path) -> None:
    names = " ".join(str(p).replace(" ", "\\ ") for p in sources_of(source))
    (output / "console.d").write_text(f"{output / FILES[0]}: {names}\n")


def main() -> None:
    source, output = Path(sys.argv[1]), Path(sys.argv[2])
    list_sources(source, output)
    if sys.argv[3] == "full":
        try:
            write_full(source, output)
            return
        except (OSError, subprocess.SubprocessError) as error:
            print(f"console: embedding the plain page, because the full one failed: {error}")
    write_plain(source, output)


main()
