"""Damage to the metadata log of a node."""

import glob
import os
from typing import Any


def folder(node: Any) -> str:
    return str(node.data) + "/__cluster_metadata-0"


def snapshots(node: Any) -> list[str]:
    return sorted(glob.glob(folder(node) + "/*.checkpoint"))


def contents(node: Any) -> dict[str, bytes]:
    """Of the segments and snapshots, by path."""
    found = {}
    for path in snapshots(node) + sorted(glob.glob(folder(node) + "/*.log")):
        with open(path, "rb") as f:
            found[path] = f.read()
    return found


def overwrite(node: Any, text: str, other: str) -> None:
    """The first place that has the text gets other bytes."""
    path, content = next((p, c) for p, c in contents(node).items() if text.encode() in c)
    with open(path, "r+b") as f:
        f.seek(content.index(text.encode()))
        f.write(other.encode())


def flip_bit(node: Any, text: str) -> None:
    overwrite(node, text, text[0].swapcase())


def scramble(node: Any, text: str) -> None:
    """More than one bit, and an even number of them, which no checksum takes for one."""
    overwrite(node, text, text[:2].swapcase())


def cut_at(node: Any, text: str) -> None:
    path, content = next((p, c) for p, c in contents(node).items() if text.encode() in c)
    os.truncate(path, content.index(text.encode()))


def is_intact(node: Any, text: str) -> bool:
    """Some file has the text, and none has it as flip_bit() or scramble() leave it."""
    try:
        everything = b"".join(contents(node).values())
    except FileNotFoundError:  # the node has replaced it just now
        return False
    wrong = [text[:n].swapcase() + text[n:] for n in (1, 2)]
    return text.encode() in everything and not any(w.encode() in everything for w in wrong)
