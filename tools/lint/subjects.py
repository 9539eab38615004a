"""Every command, setting and metric has a subject, which is a heading of the manual's index.

Reads the lists that the built program prints. They have a row without a subject under a heading
that the index lacks.
"""
import os
import re
import subprocess

import common

INDEX = "docs/README.md"
# Where the rows are, the arguments that list them, and what a heading and a row look like there.
LISTS = [
    ("src/cli/command_table.c", "--help", r"([A-Z].*)", r"  (\S.*?)  "),
    ("src/config/table.c", "__config markdown", common.HEADING, r"\| `(.*?)`"),
    ("src/broker/metrics/table.c", "__config metrics", common.HEADING, r"\| `(.*?)`"),
]


def main() -> None:
    top = common.root()
    program = os.path.join(top, os.environ.get("ROLLWAY_BUILD", "build"), "rollway")
    subjects = re.findall(r"(?m)^###? (.*)", common.read(top, INDEX))
    found = common.Findings()
    for table, arguments, heading, row in LISTS:
        text = subprocess.check_output([program, *arguments.split(), "--color=never"], text=True)
        rows = [(name[1], subject) for subject, line in common.lines_under_headings(text, heading)
                if (name := re.match(row, line))]
        if not rows:
            found.add(table, 1, f"rollway {arguments} lists nothing")
        for listed, subject in rows:
            if subject not in subjects:
                found.add(table, 1, f'{listed} is listed under "{subject}": give its row a subject '
                                    f"(RW_ABOUT_...) whose title is a heading of {INDEX}")
    found.exit()


if __name__ == "__main__":
    main()
