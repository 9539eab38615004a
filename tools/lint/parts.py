"""Each folder is in one part, no part may include a later one, and ARCHITECTURE.md says the same.

This judges what layers.txt allows; layers.py holds the includes to that.
"""
import os
import re

import common
import layers

TABLE = "tools/lint/layers.txt"
MAP = "ARCHITECTURE.md"


def read_parts(found: common.Findings, top: str) -> dict[str, str]:
    """{folder: its part}, in the order of the table"""
    part, part_of = "", dict[str, str]()
    for number, line in enumerate(common.read(top, TABLE).splitlines(), 1):
        if line.startswith("part "):
            part = line.removeprefix("part ")
        elif layer := re.match(r"layer (\w+)", line):
            if not part or layer[1] in part_of:
                found.add(TABLE, number, f"{layer[1]} must stand under exactly one part")
            part_of[layer[1]] = part
    return part_of


def check_order(found: common.Findings, top: str, part_of: dict[str, str]) -> None:
    allowed, _, _ = layers.table(os.path.join(top, TABLE))
    order = list(part_of.values())
    for folder, part in part_of.items():
        of_rooms = {other[:-1] for room in allowed if room.startswith(folder + "/")
                    for other in allowed[room] if other.endswith("/")}
        for other in sorted((allowed[folder] | of_rooms) & part_of.keys()):
            if order.index(part_of[other]) > order.index(part):
                found.add(TABLE, 1, f"{folder} ({part}) may not include {other}, "
                                    f"which is in a later part ({part_of[other]})")


def check_map(found: common.Findings, top: str, part_of: dict[str, str]) -> None:
    listed = [(item[1], heading.lower())
              for heading, line in common.lines_under_headings(common.read(top, MAP))
              if (item := re.match(r"- `(?:src/)?(\w+)/", line)) and item[1] in part_of]
    for folder, part in part_of.items():
        if [heading for name, heading in listed if name == folder] != [part]:
            found.add(MAP, 1, f'list {folder}/ once, under the heading "{part.capitalize()}"')
    order = list(dict.fromkeys(part_of.values()))
    if list(dict.fromkeys(heading for _, heading in listed)) != order:
        found.add(MAP, 1, f"the parts must stand in this order: {', '.join(order)}")


def main() -> None:
    top = common.root()
    found = common.Findings()
    part_of = read_parts(found, top)
    check_order(found, top, part_of)
    check_map(found, top, part_of)
    found.exit()


if __name__ == "__main__":
    main()
