"""Names in src/: files that comments mention exist, and static functions say what they do."""
import re

import common

# Alone, these tell nothing in a profile or a back trace.
GENERIC = set("""add again answer arrive ask back begin check done due ended fail failed fill find
    finish finished give is look make next note of one opened pass pump put ready run self settle
    start step stop take tell turn work worker""".split())
STATIC = re.compile(r"^static [^(=;{]*?\b(\w+)\([^;{]*\{", re.M)
# Not <system.h>, a pattern such as cmd_*.c, or a source position in an example (main.c:12).
FILE = re.compile(r"(?<![\w/.*<>-])((?:[\w-]+/)*[a-z]\w+\.[ch])(?![\w(>]|\.\w|:\d)")
GENERATED = ["src/wire/" + name for name in
             ("messages.h", "messages.c", "error_codes.h", "error_table.c")]


def path_endings(paths: list[str]) -> set[str]:
    """Each way to name these files: log/open.c and open.c for src/log/open.c."""
    return {path.split("/", n)[-1] for path in paths for n in range(path.count("/") + 1)}


def main() -> None:
    top = common.root()
    found = common.Findings()
    known = path_endings(common.files(top, (".c", ".h")) + GENERATED)
    for path in common.files(top, (".c", ".h"), ("src", "sim")):
        text = common.read(top, path)
        for comment in common.comments(text):
            for m in FILE.finditer(text, comment.start(), comment.end()):
                if m[1] not in known:
                    found.add(path, common.line_of(text, m.start()),
                              f"a comment names {m[1]}, which does not exist")
        for m in STATIC.finditer(text):
            if m[1] in GENERIC:
                found.add(path, common.line_of(text, m.start()),
                          f"{m[1]}(): name a static function after its step and its subject")
    found.exit()


if __name__ == "__main__":
    main()
