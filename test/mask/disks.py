"""What the scenarios send, and how they look for it."""

import json
from pathlib import Path

from kit import rollway, same

SECRET = "hunter2xyz"
MASKS = {
    "rollway.mask.fields": "password,api_key",
    "rollway.mask.patterns": "\\w+@\\w+\\.org\nkey-\\w+",
}
LINES = [
    json.dumps({"msg": "kept", "user": {"PassWord": SECRET}}),
    json.dumps({"log": json.dumps({"msg": "kept", "apiKey": SECRET}) + "\n", "stream": "stdout"}),
    f"level=info msg=kept password={SECRET} to={SECRET}@example.org",
    f"kept: GET /?to={SECRET}%40example.org",
]
MASKED = [
    '{"msg": "kept", "user": {"PassWord": "***"}}',
    LINES[1].replace(SECRET, "***"),
    "level=info msg=kept password=*** to=***",
    "kept: GET /?to=***",
]
TEXT = "".join(line + "\n" for line in LINES)
BINARY = b"\0\0\0\0\1\24" + SECRET.encode()


def places(*servers):
    """The files that have the secret, as it is or in compressed records, and the servers' logs."""
    found = [f"the log of {s}" for s in servers if SECRET in s.log()]
    for data in (Path(s.data) for s in servers):
        found += [str(f) for f in data.rglob("*") if SECRET.encode() in bytes_of(f)]
        for segment in data.glob("[a-z]*/*.log"):
            if SECRET in rollway("log", "dump", "--records", segment):
                found.append(f"the records of {segment}")
    return found


def bytes_of(path):
    try:
        return path.read_bytes() if path.is_file() else b""
    except FileNotFoundError:
        return b""


def is_nowhere(*servers):
    same([], places(*servers), "where the secret is")


def stored(b, topic, *more):
    lines = b.rollway("consume", topic, "-o", "start", "-e", "-f", "json", *more).splitlines()
    return [json.loads(line) for line in lines]


def lines_in(b, topic, *more):
    return [r["value"] for r in stored(b, topic, *more)]
