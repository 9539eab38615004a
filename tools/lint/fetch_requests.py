"""Outside the broker, only the fetcher builds a Fetch request."""
import re

import common

REQUEST = re.compile(r"\bstruct rw_fetch_request\b")
ALLOWED = ("src/broker/", "src/client/fetcher_requests.c")


def main() -> None:
    top = common.root()
    found = common.Findings()
    for path in common.files(top, (".c", ".h"), ("src",)):
        text = "" if path.startswith(ALLOWED) else common.read(top, path)
        for m in REQUEST.finditer(text):
            found.add(path, common.line_of(text, m.start()),
                      "read through client/fetcher.h instead of building a Fetch request")
    found.exit()


if __name__ == "__main__":
    main()
