"""Includes against layers.txt: who may include whom, and which outside headers each folder may use."""
import os
import re
import sys

import common


def table(path):
    """-> (folder -> set of folders, set of pure folders, folder -> set of outside headers)"""
    allowed, pure, headers = {}, set(), {}
    with open(path, encoding="utf-8") as f:
        for number, line in enumerate(f, 1):
            line = line.split("#")[0].strip()
            if not line:
                continue
            head, _, rest = line.partition(":")
            words = head.split()
            if words[0] == "layer" and len(words) in (2, 3):
                allowed[words[1]] = set(rest.split())
                if words[2:] == ["pure"]:
                    pure.add(words[1])
            elif words[0] == "room" and len(words) == 2:
                allowed[words[1]] = set(rest.split())
            elif words[0] == "headers" and len(words) == 2:
                headers[words[1]] = set(rest.split())
            elif words[0] not in ("core", "strict", "part"):
                sys.exit("%s:%d: not a part, layer, room, core, strict or headers line" % (path, number))
    return allowed, pure, headers


def room_of(name):
    """broker/api for broker/api/api.h; None for a file at the top of its folder."""
    parts = name.split("/")
    return "/".join(parts[:2]) if len(parts) > 2 else None


def main():
    top = common.root()
    allowed, _, headers = table(os.path.join(top, "tools/lint/layers.txt"))
    found = common.Findings()
    for path in common.files(top, (".c", ".h"), ("src", "include")):
        folder = path.split("/")[1] if path.startswith("src/") else "include"
        if folder not in allowed:
            found.add(path, 1, "folder %s has no line in tools/lint/layers.txt" % folder)
            continue
        room = room_of(path.partition("/")[2])
        if room and room not in allowed:
            found.add(path, 1, "room %s has no line in tools/lint/layers.txt" % room)
            continue
        for number, line in enumerate(common.read(top, path).splitlines(), 1):
            m = re.match(r'\s*#\s*include\s*([<"])([^>"]+)[>"]', line)
            if not m:
                continue
            name = m.group(2)
            first = name.split("/")[0]
            if m.group(1) == "<":
                own = headers.get(folder, set()) | headers.get(room, set())
                if "*" not in own and name not in own | headers.get("*", set()):
                    found.add(path, number, "%s may not include <%s>" % (folder, name))
            elif "/" not in name:
                # A generated header lies in the build folder; one of ours is named in full.
                if not os.path.exists(os.path.join(top, os.path.dirname(path), name)):
                    continue
                found.add(path, number, 'write "%s/%s": includes start at src/' % (folder, name))
            elif first + "/" in allowed.get(room, ()):
                continue
            elif first != folder and first not in allowed[folder] and first != "rollway":
                found.add(path, number, "%s may not include %s/ (layers.txt)" % (folder, first))
            elif room and first == folder and room_of(name) not in (None, room):
                if name.split("/")[1] not in allowed[room]:
                    found.add(path, number,
                              "%s may not include %s/ (layers.txt)" % (room, room_of(name)))
    found.exit()


if __name__ == "__main__":
    main()
