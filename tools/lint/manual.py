"""The shape of the manual: each page is in an index, and a link to a heading finds it."""
import os
import re

import common

INDEX = "docs/README.md"
# The README of such a folder is the index of its pages.
OWN_INDEX = ("docs/formats", "docs/internals/choices", "docs/internals/design")
LINK = re.compile(r"\]\(([^)#:\s]*)(?:#([^)]*))?\)")
FENCED = re.compile(r"(?ms)^ *```.*?^ *```")


def prose(text: str) -> str:
    """It has as many lines as the text."""
    return FENCED.sub(lambda block: "\n" * block[0].count("\n"), text)


def anchors(text: str) -> set[str]:
    return set(map(common.anchor, re.findall(r"(?m)^#+ (.*)", prose(text))))


def links(page: str, text: str) -> list[tuple[int, str, str]]:
    """The line, the file and the anchor of each."""
    text, here = prose(text), os.path.dirname(page)
    return [(common.line_of(text, link.start()),
             os.path.normpath(os.path.join(here, link[1])) if link[1] else page, link[2] or "")
            for link in LINK.finditer(text)]


def index_of(page: str) -> str | None:
    folder, name = os.path.split(page)
    if page == INDEX or not page.startswith("docs/"):
        return None
    if name == "README.md":
        return INDEX
    return f"{folder}/README.md" if folder in OWN_INDEX else INDEX


def main() -> None:
    top = common.root()
    found = common.Findings()
    texts = {page: common.read(top, page) for page in common.files(top, (".md",))}
    for page, text in texts.items():
        index = index_of(page)
        if index and page not in (target for _, target, _ in links(index, texts.get(index, ""))):
            found.add(page, 1, f"{index} has no link to this page")
        for line, target, anchor in links(page, text):
            if anchor and target in texts and anchor not in anchors(texts[target]):
                found.add(page, line, f"{target} has no heading #{anchor}")
    found.exit()


if __name__ == "__main__":
    main()
