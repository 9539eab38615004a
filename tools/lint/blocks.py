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
    r"|^## (?P<section>.*)"
    r"|^(?P<margin> *)```(?P<language>\S*).*\n(?P<fenced>(?:.*\n)*?)(?P=margin)```$"
    r"|(?<=\n\n)(?P<indented>(?: {4}(?! *```| *<!--).*\n|\n(?= {4}))+)"
)


@dataclasses.dataclass
class Block:
    line: int  # of its first command
    text: str
    section: str  # the anchor of the second-level heading above it
    mark: str = ""  # "not run" or "run by"
    why: str = ""  # the reason, or the test
    output: str | None = None  # what the page says that it prints


def pages(top: str) -> list[str]:
    return [p for p in common.files(top, (".md",)) if p == "README.md" or p.startswith("docs/")]


def fixture_of(page: str) -> str:
    """Of PAGE or PAGE#SECTION."""
    name = "index" if page == "docs/README.md" else page.removeprefix("docs/").removesuffix(".md")
    return f"test/manual/pages/{name.replace('.md#', '/')}.sh"


def command_blocks(text: str) -> list[Block]:
    blocks: list[Block] = []
    previous, after_commands, section = None, False, ""
    for piece in PIECE.finditer(text):
        if piece["section"]:
            section = common.anchor(piece["section"])
            continue
        # A mark and an output belong to a block only with nothing but blank lines between them.
        above = previous if previous and not text[previous.end():piece.start()].strip() else None
        group = "indented" if piece["indented"] else "fenced"
        is_command = not piece["mark"] and (piece["language"] or "") in SHELLS
        if is_command:
            line = common.line_of(text, piece.start(group))
            block = Block(line, textwrap.dedent(piece[group]), section)
            if above and above["mark"]:
                block.mark, block.why = above["mark"], above["why"]
            blocks.append(block)
        elif piece["language"] == "text" and above and after_commands:
            blocks[-1].output = textwrap.dedent(piece[group])
        previous, after_commands = piece, is_command
    return blocks


def procedures(top: str, page: str) -> dict[str, list[Block]]:
    """The blocks that run together: each section that has a fixture, and the rest of the page."""
    result: dict[str, list[Block]] = {page: []}
    for block in command_blocks(common.read(top, page)):
        section = f"{page}#{block.section}"
        has_fixture = os.path.isfile(os.path.join(top, fixture_of(section)))
        result.setdefault(section if has_fixture else page, []).append(block)
    return result


def check_procedure(found: common.Findings, top: str, name: str, blocks: list[Block]) -> None:
    def exists(path: str) -> bool:
        return os.path.isfile(os.path.join(top, path))

    page = name.partition("#")[0]
    for block in blocks:
        if not block.mark and not exists(fixture_of(name)):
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
    manual = {name: blocks for page in pages(top) for name, blocks in procedures(top, page).items()}
    for name, blocks in manual.items():
        check_procedure(found, top, name, blocks)
    for fixture in common.files(top, (".sh",), ("test/manual/pages",)):
        if fixture not in map(fixture_of, manual):
            found.add(fixture, 1, "there is no such page, or no such section with commands")
    found.exit()


if __name__ == "__main__":
    main()
