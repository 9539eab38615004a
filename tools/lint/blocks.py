"""Every command block of the manual is run by a test as it is printed, or says why it is not.

test/manual/README.md has the rules. The test there reads its blocks through this module.
"""
import dataclasses
import os
import re
import textwrap

import common

SHELLS = ("", "sh", "bash", "shell", "console")
PIECE = re.compile(
    r"(?m)^ *<!-- (?P<mark>not run|run by): (?P<why>.*?) *-->$"
    r"|^(?P<margin> *)```(?P<language>\S*).*\n(?P<fenced>(?:.*\n)*?)(?P=margin)```$"
    r"|(?<=\n\n)(?P<indented>(?: {4}(?! *```| *<!--).*\n|\n(?= {4}))+)"
)


@dataclasses.dataclass
class Block:
    line: int  # of its first command
    text: str
    mark: str = ""  # "not run" or "run by"
    why: str = ""  # the reason, or the test
    output: str | None = None  # what the page says that it prints


def pages(top: str) -> list[str]:
    return [p for p in common.files(top, (".md",)) if p == "README.md" or p.startswith("docs/")]


def fixture_of(page: str) -> str:
    name = "index" if page == "docs/README.md" else page.removeprefix("docs/").removesuffix(".md")
    return f"test/manual/pages/{name}.sh"


def command_blocks(text: str) -> list[Block]:
    blocks: list[Block] = []
    previous, after_commands = None, False
    for piece in PIECE.finditer(text):
        # A mark and an output belong to a block only with nothing but blank lines between them.
        above = previous if previous and not text[previous.end():piece.start()].strip() else None
        group = "indented" if piece["indented"] else "fenced"
        is_command = not piece["mark"] and (piece["language"] or "") in SHELLS
        if is_command:
            block = Block(common.line_of(text, piece.start(group)), textwrap.dedent(piece[group]))
            if above and above["mark"]:
                block.mark, block.why = above["mark"], above["why"]
            blocks.append(block)
        elif piece["language"] == "text" and above and after_commands:
            blocks[-1].output = textwrap.dedent(piece[group])
        previous, after_commands = piece, is_command
    return blocks


def check_page(found: common.Findings, top: str, page: str) -> None:
    def exists(path: str) -> bool:
        return os.path.isfile(os.path.join(top, path))

    for block in command_blocks(common.read(top, page)):
        if not block.mark and not exists(fixture_of(page)):
            found.add(page, block.line, f"no test runs this block: write {fixture_of(page)} "
                      "(see test/manual/README.md), or name its language if it holds no commands")
        elif block.mark == "not run" and len(block.why.split()) < 3:
            found.add(page, block.line, "say why this block cannot be run")
        elif block.mark == "run by" and not (
                exists(block.why) and os.path.basename(page) in common.read(top, block.why)):
            found.add(page, block.line, f"{block.why} is no test that reads this page")


def main() -> None:
    top = common.root()
    found = common.Findings()
    manual = pages(top)
    for page in manual:
        check_page(found, top, page)
    for fixture in common.files(top, (".sh",), ("test/manual/pages",)):
        if fixture not in map(fixture_of, manual):
            found.add(fixture, 1, "there is no such page")
    found.exit()


if __name__ == "__main__":
    main()
